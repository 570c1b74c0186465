import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** Protects an HTTP/1.1 server from callers that send several requests at once and then disconnect. */
export function guardRequests(server: Server): void {
  /** Responses that wait for an earlier one on their connection. */
  const queued = new WeakMap<Socket, Set<ServerResponse>>();
  const createQueue = (socket: Socket): Set<ServerResponse> => {
    const responses = new Set<ServerResponse>();
    queued.set(socket, responses);
    // If a CONNECT follows, Node.js never closes these responses, and their requests would count against the limits for ever.
    socket.once("close", () => {
      for (const response of responses) response.destroy();
    });
    return responses;
  };
  server.prependListener("request", (request, response) => {
    // The Connect adapter removes its listener before Node.js emits the error, which would then end the replica.
    request.on("error", () => {});
    if (response.socket !== null) return;
    const responses = queued.get(request.socket) ?? createQueue(request.socket);
    responses.add(response);
    response.once("socket", () => responses.delete(response));
  });
}
