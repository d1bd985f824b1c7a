/** Handles requests with an `upgrade` header. Node hands them over as bare sockets, without a response object. */
import { type IncomingMessage, type Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** The headers that offer another protocol; the request is valid without them. */
const UPGRADE_HEADERS = new Set(['upgrade', 'connection', 'http2-settings'])

/**
 * Passes WebSocket handshakes to `receive`, and serves all other upgrade requests as plain HTTP.
 * @param receive its argument `head` holds the bytes that were received after the headers.
 */
export function serveUpgrades(
  server: Server,
  receive: (request: IncomingMessage, response: ServerResponse, head: Buffer) => void,
): void {
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    if (request.method !== 'GET' || request.headers.upgrade?.toLowerCase() !== 'websocket') {
      serveWithoutUpgrade(server, request, socket, head)
      return
    }
    const response = new ServerResponse(request)
    response.shouldKeepAlive = false
    try {
      response.assignSocket(socket)
    } catch {
      // The handshake was pipelined behind a request whose response still owns the socket.
      socket.destroy()
      return
    }
    response.once('finish', () => socket.destroySoon())
    receive(request, response, head)
  })
}

/** Serves the request as if it had offered no upgrade. Java's client, for example, offers HTTP/2 on new connections. */
function serveWithoutUpgrade(server: Server, request: IncomingMessage, socket: Socket, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders } = request
  const lines = [`${method} ${url} HTTP/${httpVersion}`]
  for (let i = 0; i < rawHeaders.length; i += 2) {
    if (!UPGRADE_HEADERS.has(rawHeaders[i]!.toLowerCase())) lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}`)
  }
  if (head.length > 0) socket.unshift(head)
  socket.unshift(Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'))
  server.emit('connection', socket)
}
