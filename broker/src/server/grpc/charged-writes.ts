/**
 * Counts gRPC messages that contain jobs against the fetch memory limit until they are sent.
 *
 * The jobs are already in memory, so a write never waits for memory. Counting them stops queues from reading further
 * jobs for workers that are not reading their responses.
 */

import { whenAborted } from '@stratalog/proto/waiting'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { OutboundStream } from '../stream-call.ts'

/** Copies of a record in memory while it is sent over HTTP/2: the original, the serialized message and the frame. */
export const GRPC_COPIES = 3

/**
 * Returns a writer that counts each message against the fetch memory limit until the message is flushed. All messages
 * of the stream must be written through this writer.
 */
export function chargeWrites<Out>(call: OutboundStream<Out>): Pick<OutboundStream<Out>, 'write'> {
  const { fetchAccount } = call.context.connection
  /** One reservation for each unflushed message, in the order of the writes. */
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

/** Counts the response of a unary call against the fetch memory limit until the call ends. */
export function chargeResponseMemory({ connection, signal }: RequestContext, bytes: number): void {
  if (bytes === 0 || signal.aborted) return
  const reservation = connection.fetchAccount.chargeSending(GRPC_COPIES * bytes)
  whenAborted(signal, () => reservation.release())
}
