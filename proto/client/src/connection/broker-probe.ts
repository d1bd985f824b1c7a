/**
 * Checks within a deadline that a peer speaks HTTP/2.
 *
 * grpc-js 1.14.7 has no connect timeout. If a host drops packets, or accepts and never responds, the socket can be
 * neither closed nor unreferenced, and it outlives the channel (grpc-node #2785; a test demonstrates it). Each new
 * channel is therefore preceded by this probe, whose socket can be destroyed. It costs two round trips per channel,
 * plus a handshake if TLS is enabled.
 */
import { connect as connectHttp2 } from 'node:http2'
import { connect as connectTcp } from 'node:net'
import { onAbort } from '@stratalog/proto/waiting'
import { ClosedAfterHandshakeError } from '../calls/call-error.ts'
import { startDeadline } from '../deadline.ts'
import { type ClientTls, certificateError } from '../security/tls.ts'
import type { BrokerAddress } from './address.ts'
import { deferDestruction } from './deno-sessions.ts'

/** Resolves with the peer's limit of concurrent streams. Rejects on a connection error, a timeout, or an abort. */
export function probeBroker(
  address: BrokerAddress,
  tls: ClientTls | null,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<number> {
  return new Promise<number>((resolve, reject) => {
    const socket = connectTcp({ host: address.host, port: address.port, noDelay: true })
    const openResources: { destroy(): void }[] = [socket]
    const finish = (outcome: Error | number): void => {
      cancelDeadline()
      removeAbortListener()
      for (const each of openResources.toReversed()) each.destroy()
      if (typeof outcome === 'number') resolve(outcome)
      else reject(outcome)
    }
    const cancelDeadline = startDeadline(timeoutMs, () => {
      const reason =
        openResources.length > 1
          ? 'it accepts connections, but is still starting (see its log) or does not speak HTTP/2'
          : 'no response to the connection attempt'
      finish(new Error(`${reason} within ${timeoutMs} ms`))
    })
    const removeAbortListener = onAbort(signal, finish)
    let isSecured = false
    const fail = (error: Error): void => {
      const isClosedAfterHandshake = isSecured && certificateError(address, error) === null
      finish(isClosedAfterHandshake ? new ClosedAfterHandshakeError(error) : error)
    }
    socket.on('error', fail)
    // Start TLS only after connecting. While a socket tries several addresses, it replaces its handle, and the TLS
    // layer would not notice that.
    socket.once('connect', () => {
      const transport = tls === null ? socket : tls.start(socket, address.host)
      if (transport !== socket) transport.on('error', fail)
      transport.once('secureConnect', () => {
        isSecured = true
      })
      const scheme = tls === null ? 'http' : 'https'
      const session = connectHttp2(`${scheme}://probe`, { createConnection: () => transport })
      deferDestruction(session)
      openResources.push(transport, session)
      session.on('error', fail)
      // Deno crashes if the session is destroyed within this listener.
      session.once('remoteSettings', ({ maxConcurrentStreams = Infinity }) => {
        setImmediate(finish, maxConcurrentStreams)
      })
      session.once('close', () => fail(new Error('the peer closed the connection')))
    })
  })
}
