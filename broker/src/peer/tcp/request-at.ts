/** Sends one request to the broker at an address, on a dedicated connection that closes after the response. */
import { StratalogError } from '@stratalog/proto'
import { encodeFrame } from '../frame-codec.ts'
import type { PeerAddress, PeerResponse } from '../peer-network.ts'
import { timeoutError, unreachableError } from '../request-errors.ts'
import { OutgoingConnection } from './outgoing-connection.ts'
import type { PeerContext } from './peer-context.ts'

/**
 * Sends the request. Errors: see Peers.requestAt.
 * @param registerAbort is called immediately with a function that aborts the request.
 */
export function requestAt(
  context: PeerContext,
  address: PeerAddress,
  kind: string,
  body: Buffer,
  timeoutMs: number,
  registerAbort: (abort: () => void) => void,
): Promise<PeerResponse> {
  const peerName = `the broker at ${address.host}:${address.port}`
  const { pingIntervalMs } = context.limits
  return new Promise((resolve, reject) => {
    let cancelPings = (): void => undefined
    let error: StratalogError | null = null
    const connection = new OutgoingConnection(
      context,
      { address, channel: 'request', brokerId: null },
      {
        onReady: () => {
          connection.send([encodeFrame({ kind: 'request', id: 1, request: kind, body })])
          // Keeps the connection open while waiting for a slow response.
          cancelPings = context.clock.every(pingIntervalMs, () => connection.tick(Number.POSITIVE_INFINITY))
        },
        onResponse: (frame) => {
          const peer = connection.peer
          if (frame.kind === 'error') error = frame.error
          else if (peer !== null) resolve({ body: frame.body, peer })
          connection.close('response received')
        },
        onClosed: (rejection) => {
          cancelTimeout()
          cancelPings()
          // No effect once the response has arrived.
          reject(error ?? unreachableError(peerName, rejection, address))
        },
      },
    )
    const cancelTimeout = context.clock.schedule(timeoutMs, () => {
      error = timeoutError(peerName, kind, timeoutMs)
      connection.close('request timed out')
    })
    registerAbort(() => {
      error = new StratalogError('SHUTTING_DOWN', `this broker is stopping, and ${peerName} has not responded`)
      connection.close('this broker is shutting down')
    })
  })
}
