import { execFileSync } from "node:child_process";
import { watchNamespace } from "../cluster/reaper.ts";

function run(command: string, args: readonly string[], input?: string): string {
  return execFileSync(command, args, {
    encoding: "utf8",
    stdio: ["pipe", "pipe", "pipe"],
    input: input ?? "",
  });
}

/** Why namespaces can't be used on this machine. Undefined if they can. */
export function whyNoNamespaces(): string | undefined {
  if (process.platform !== "linux") return "network namespaces need Linux";
  if (process.getuid?.() !== 0) return "network namespaces need root";
  const probe = `rsp${process.pid}`;
  try {
    run("ip", ["netns", "add", probe]);
  } catch {
    return "`ip netns add` does not work here (iproute2 missing, or no CAP_SYS_ADMIN)";
  }
  try {
    run("ip", ["netns", "exec", probe, "nft", "add", "table", "inet", "probe"]);
    return undefined;
  } catch {
    return "`nft` does not work here (nftables missing, or no support in the kernel)";
  } finally {
    run("ip", ["netns", "del", probe]);
  }
}

/** The IP version of the hosts. A host has addresses of only one version. IPv6 is disabled on IPv4 hosts. */
export type Family = "ipv4" | "ipv6";

/**
 * Hosts in network namespaces with a common bridge. The bridge is in its own namespace, so nothing is visible outside.
 * Packets are dropped with nftables at the sending or the receiving host.
 */
export class Network {
  readonly #prefix = `rs${process.pid.toString(36)}${Math.floor(Math.random() * 1296).toString(36)}`;
  readonly #hosts: string[] = [];
  readonly #switch: string;
  readonly #family: Family;

  constructor(family: Family = "ipv4") {
    this.#family = family;
    this.#switch = this.#add("sw");
    this.#in(this.#switch, "ip link add bridge0 type bridge");
    this.#in(this.#switch, "ip link set bridge0 up");
  }

  /** Adds a host with its own address. */
  addHost(name: string): void {
    const namespace = this.#add(name);
    const port = `port${this.#hosts.push(name)}`;
    this.#in(this.#switch, `ip link add ${port} type veth peer name eth0 netns ${namespace}`);
    this.#in(this.#switch, `ip link set ${port} master bridge0 up`);
    if (this.#family === "ipv4") {
      this.#in(namespace, "sysctl -q net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1");
      this.#in(namespace, `ip address add ${this.address(name)}/24 dev eth0`);
    } else this.#in(namespace, `ip address add ${this.address(name)}/64 dev eth0 nodad`);
    this.#in(namespace, "ip link set eth0 up");
    this.#in(namespace, "ip link set lo up");
    if (this.#family === "ipv6") this.#in(namespace, "ip address del 127.0.0.1/8 dev lo");
  }

  address(name: string): string {
    const number = this.#hosts.indexOf(name) + 1;
    return this.#family === "ipv4" ? `10.99.0.${number}` : `fd99::${number}`;
  }

  /** The address in the form for URLs. */
  urlHost(name: string): string {
    return this.#family === "ipv4" ? this.address(name) : `[${this.address(name)}]`;
  }

  namespaceOf(name: string): string {
    return `${this.#prefix}${name}`;
  }

  /** Drops the packets from `from` to `to`, at the receiver. */
  drop(from: string, to: string): void {
    const namespace = this.namespaceOf(to);
    this.#nft(
      namespace,
      `add table inet cut
       add chain inet cut input { type filter hook input priority 0; policy accept; }
       add rule inet cut input ip saddr ${this.address(from)} drop`,
    );
  }

  /**
   * Drops the packets between a host and all others, immediately and in both directions, or only those that it sends or
   * receives.
   */
  isolate(name: string, direction: "both" | "sent" | "received" = "both"): void {
    const port = `port${this.#hosts.indexOf(name) + 1}`;
    const rules = [
      "add table bridge cut",
      "add chain bridge cut forward { type filter hook forward priority 0; policy accept; }",
    ];
    if (direction !== "received") rules.push(`add rule bridge cut forward iifname "${port}" drop`);
    if (direction !== "sent") rules.push(`add rule bridge cut forward oifname "${port}" drop`);
    this.#nft(this.#switch, rules.join("\n"));
  }

  heal(): void {
    this.#nft(this.#switch, "add table bridge cut\ndelete table bridge cut");
    for (const name of this.#hosts)
      this.#nft(this.namespaceOf(name), "add table inet cut\ndelete table inet cut");
  }

  close(): void {
    for (const name of ["sw", ...this.#hosts]) {
      try {
        run("ip", ["netns", "del", this.namespaceOf(name)]);
      } catch {
        // The others must be deleted too.
      }
    }
  }

  #add(name: string): string {
    const namespace = this.namespaceOf(name);
    watchNamespace(namespace);
    run("ip", ["netns", "add", namespace]);
    return namespace;
  }

  #in(namespace: string, command: string): string {
    return run("ip", ["netns", "exec", namespace, ...command.split(" ")]);
  }

  #nft(namespace: string, rules: string): void {
    run("ip", ["netns", "exec", namespace, "nft", "-f", "-"], `${rules}\n`);
  }
}
