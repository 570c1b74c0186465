import { parseArgs } from "node:util";

const help = `Starts a chat server. Start as many as you like.

  --store URLS   replicas of the store, separated by commas (default: those of npm start)
  --host HOST    address to listen on (default: 127.0.0.1)
  --port PORT    default: the first free one from 8080 on
  --url URL      how browsers reach this server, such as https://chat.example (default: http://HOST:PORT)

With npm, put -- before the options: npm run chat -- --port 8081`;

const options = {
  store: { type: "string", default: "http://127.0.0.1:4001,http://127.0.0.1:4002,http://127.0.0.1:4003" },
  host: { type: "string", default: "127.0.0.1" },
  port: { type: "string" },
  url: { type: "string" },
  help: { type: "boolean", default: false },
} as const;

/** Ends the program after --help, and after a wrong option. */
export function readOptions() {
  try {
    const { values } = parseArgs({ options });
    if (!values.help) return values;
    console.log(help);
    process.exit();
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${help}`);
    process.exit(2);
  }
}
