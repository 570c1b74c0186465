import { parseArgs } from "node:util";

const help = `Starts a gateway to several stores. Start as many as you like.

  --map URLS        replicas of the store that has the map, separated by commas (default: those of npm start)
  --label SELECTOR  in a pod: spread the keys over the ReplicatedStores with this label, such as shop=keys
  --host HOST       address to listen on (default: 127.0.0.1)
  --port PORT       default: 8000

With npm, put -- before the options: npm start --prefix examples/sharded -- --port 8001`;

const options = {
  map: { type: "string", default: "http://127.0.0.1:4001,http://127.0.0.1:4002,http://127.0.0.1:4003" },
  label: { type: "string" },
  host: { type: "string", default: "127.0.0.1" },
  port: { type: "string", default: "8000" },
  help: { type: "boolean", default: false },
} as const;

/** Ends the program after --help, and after a wrong option. */
export function readOptions() {
  try {
    const { values } = parseArgs({ options });
    if (values.help) {
      console.log(help);
      process.exit();
    }
    if (values.label !== undefined && process.env.KUBERNETES_SERVICE_HOST === undefined) {
      throw new Error("--label works only in a pod");
    }
    return values;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${help}`);
    process.exit(2);
  }
}
