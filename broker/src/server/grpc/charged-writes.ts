/**
 * Charges gRPC messages with jobs to the fetch memory until they are sent.
 *
 * The jobs are already in memory, so nothing waits here. The charge stops queues from reading further jobs for workers that do not receive them.
 */
import type { Reservation } from '../../runtime/fetch-memory.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { OutboundStream } from '../stream-call.ts'

/** Through HTTP/2, records are also held in the serialized message and in its gRPC frame. */
export const GRPC_COPIES = 3

/** All messages of the stream must be written through the result. */
export function chargeWrites<Out>(call: OutboundStream<Out>): Pick<OutboundStream<Out>, 'write'> {
  const { fetchAccount } = call.context.connection
  /** One for each unflushed message, in the order of the writes. */
  const reservations: Reservation[] = []
  let isClosed = false
  call.onFlush(() => reservations.shift()?.release())
  call.onClose(() => {
    isClosed = true
    for (const reservation of reservations.splice(0)) reservation.release()
  })
  return {
    write: (message, bytes) => {
      if (!isClosed) reservations.push(fetchAccount.chargeSending(GRPC_COPIES * bytes))
      call.write(message, bytes)
    },
  }
}

/** Charges the response of a unary call until the call ends. */
export function chargeResponse({ connection, signal }: RequestContext, bytes: number): void {
  if (bytes === 0 || signal.aborted) return
  const reservation = connection.fetchAccount.chargeSending(GRPC_COPIES * bytes)
  signal.addEventListener('abort', () => reservation.release(), { once: true })
}
