import { localCommand, type SlotAddress, tlsFiles } from "@rstore/operator/local";
import { shellWord } from "@rstore/proto/program/shell-word";
import { type CliIo, defaultEndpoint } from "../context.ts";
import { plural } from "../plural.ts";
import { typedCommand } from "../typed-commands.ts";

const colours = [36, 33, 35, 32, 34, 96, 93, 95, 92];
const red = 31;
const bold = 1;

/** Prints the events of a local cluster and the output of its replicas, with a prefix for each replica. */
export class LocalOutput {
  readonly #io: CliIo;
  readonly #colour: boolean;

  constructor(io: CliIo) {
    this.#io = io;
    this.#colour = io.stdout.isTTY === true && io.env.NO_COLOR === undefined;
  }

  printAddresses(addresses: readonly SlotAddress[], folder: string): void {
    const { length } = addresses;
    this.#write(`rstore: ${length} ${plural(length, "replica")}, data in ${folder}`);
    for (const slot of addresses) {
      const etcd = slot.etcdPort === undefined ? "" : `  etcd 127.0.0.1:${slot.etcdPort}`;
      this.#write(
        `${this.#prefix(slot)} clients ${slot.clientUrl}  members ${slot.peerUrl}  metrics ${slot.metricsUrl}/metrics${etcd}`,
      );
    }
  }

  printReady({ clientUrl, metricsUrl, tls }: SlotAddress, members: number, folder: string): void {
    const typed = (command: string) => typedCommand(command, this.#io.env);
    const { ca, admin, adminKey } = tlsFiles(folder);
    // The certificate and the endpoints are in variables then.
    const isDefault = tls === true || clientUrl === defaultEndpoint;
    const endpoints = isDefault ? "" : ` --endpoints ${clientUrl}`;
    const variables = { CA_FILE: ca, CERT_FILE: admin, KEY_FILE: adminKey, ENDPOINTS: clientUrl };
    const exported = Object.entries(variables).map(
      ([name, value]) => `  export RSTORE_${name}=${shellWord(value)}`,
    );
    const lines = [
      "",
      this.#paint(bold, `rstore is ready: ${members} ${plural(members, "member")}. Try in another terminal:`),
      ...(tls === true ? exported : []),
      `  curl${tls === true ? ' --cacert "$RSTORE_CA_FILE"' : ""} -X PUT -d '"hello"' ${clientUrl}/key/greeting`,
      `  ${typed(`rstore${endpoints} put greeting hello`)}`,
      `  ${typed(`rstore${endpoints} get greeting`)}`,
      `Console in a browser: ${metricsUrl}/console`,
      `Ctrl-C stops the cluster and keeps its data. To change its size: ${typed(localCommand("scale 5", folder))}`,
      "",
    ];
    this.#write(lines.join("\n"));
  }

  printReplicaLine(slot: SlotAddress, line: string): void {
    this.#write(`${this.#prefix(slot)} ${line}`);
  }

  print(text: string): void {
    this.#write(`rstore | ${text}`);
  }

  printAlert(text: string): void {
    this.#write(this.#paint(red, `rstore | ${text}`));
  }

  #prefix({ slot, name }: SlotAddress): string {
    return this.#paint(colours[slot % colours.length]!, `${name.padEnd(6)} |`);
  }

  #paint(code: number, text: string): string {
    return this.#colour ? `\u001b[${code}m${text}\u001b[0m` : text;
  }

  #write(text: string): void {
    this.#io.stdout.write(`${text}\n`);
  }
}
