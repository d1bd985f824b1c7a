/**
 * Completes the WebSocket handshake of a request. The handshake is triggered by the API operation's handler, so that
 * authentication, authorization and errors work as for any other request.
 */
import type { IncomingMessage } from 'node:http'
import { type WebSocket, WebSocketServer } from 'ws'

/** Size limit of incoming messages. It is small because clients send only control frames. */
const MESSAGE_BYTES_MAX = 1024

const HANDSHAKE_SERVER = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  maxPayload: MESSAGE_BYTES_MAX,
  perMessageDeflate: false,
})

/** Opens the WebSocket; returns null if the handshake is invalid, after responding with an error. */
export type OpenWebSocket = () => WebSocket | null

/** @param head bytes received after the request's headers. */
export function webSocketOpener(request: IncomingMessage, head: Buffer): OpenWebSocket {
  return () => {
    let opened: WebSocket | null = null
    HANDSHAKE_SERVER.handleUpgrade(request, request.socket, head, (webSocket) => {
      opened = webSocket
    })
    return opened
  }
}
