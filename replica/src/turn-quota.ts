/**
 * Limits how many tasks begin in one turn of the event loop. Node.js reads all ready sockets before it runs a timer, so a
 * burst of cheap tasks could delay heartbeats until the leader is replaced. Tasks begin in the order of their arrival.
 */
export class TurnQuota {
  readonly #turnMaxTasks: number;
  readonly #waiting: (() => void)[] = [];
  #begun = 0;

  constructor(turnMaxTasks: number) {
    this.#turnMaxTasks = turnMaxTasks;
  }

  /** Runs the task at once if this turn has room for it, and otherwise in a later turn. */
  run(task: () => void): void {
    if (this.#begun >= this.#turnMaxTasks) {
      this.#waiting.push(task);
      return;
    }
    if (this.#begun++ === 0) setImmediate(this.#nextTurn);
    task();
  }

  /** Counts each item as a task. Only one item of a stream waits at a time, so a long stream does not block the others. */
  async *pace<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
    for await (const item of items) {
      await new Promise<void>((resolve) => this.run(resolve));
      yield item;
    }
  }

  readonly #nextTurn = (): void => {
    const tasks = this.#waiting.splice(0, this.#turnMaxTasks);
    this.#begun = tasks.length;
    if (tasks.length > 0) setImmediate(this.#nextTurn);
    for (const task of tasks) task();
  };
}
