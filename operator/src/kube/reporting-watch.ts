import { type KubeConfig, type KubernetesObject, Watch } from "@kubernetes/client-node";

export interface WatchReports {
  /** The API server answered, even with an error. */
  readonly answered: () => void;
  /** A watch reported an object, or was closed in the regular way. */
  readonly worked: () => void;
  /** Reduces an object to what is passed on. */
  readonly outline: <T extends KubernetesObject>(object: T) => T;
}

/**
 * A watch that reports contact with the API server. ListWatch alone reports a connection before each attempt, even
 * without a server. A quiet watch reports nothing for hours, but each new request of it is answered.
 */
export class ReportingWatch extends Watch {
  readonly #reports: WatchReports;

  constructor(config: KubeConfig, reports: WatchReports) {
    super(config);
    this.#reports = reports;
  }

  override async watch(
    ...[path, query, callback, done]: Parameters<Watch["watch"]>
  ): ReturnType<Watch["watch"]> {
    const { answered, worked, outline } = this.#reports;
    let isOpen = false;
    let isDone = false;
    const end = (error: unknown): void => {
      isDone = true;
      const status = (error as { statusCode?: number } | null | undefined)?.statusCode;
      if (status !== undefined) answered();
      // The server may return with a restored etcd, and a watch from a future version is silent. This event causes a new list.
      if (!isOpen && (status === undefined || status >= 500)) callback("ERROR", { code: 410 });
      if (isOpen && isRegularEnd(error)) worked();
      done(error);
    };
    try {
      const controller = await super.watch(
        path,
        query,
        (phase, object: KubernetesObject, event) => {
          answered();
          worked();
          callback(phase, phase === "ERROR" ? object : outline(object), event);
        },
        end,
      );
      // A refused watch is done already. This one was answered with 200.
      isOpen = !isDone;
      if (isOpen) answered();
      return controller;
    } catch (error) {
      // An error before the request, such as missing credentials. ListWatch would ignore it when it renews the watch.
      end(error);
      return new AbortController();
    }
  }
}

/** The server closed the watch, or its timeout passed without an event. */
function isRegularEnd(error: unknown): boolean {
  return error === null || error === undefined || (error as Error).name === "TimeoutError";
}
