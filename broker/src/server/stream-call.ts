/** The streaming call interfaces that handlers use, implemented over grpc-js and, for tests, in memory. */
import type { StratalogError } from '@stratalog/proto'
import type { PooledMemory } from '../runtime/buffer-pool.ts'
import type { RequestContext } from '../service/request-context.ts'

/** The sending half of a streaming call. All listeners are called synchronously. */
export interface OutboundStream<Out> {
  readonly context: RequestContext
  /**
   * Queues a message. It never blocks, so the caller must watch `unflushedBytes`. Does nothing once the call has ended.
   *
   * @param bytes the message's size, or a close upper bound.
   * @param buffers the buffers from {@link newMemory} that hold the message.
   */
  write(message: Out, bytes: number, buffers?: readonly PooledMemory[]): void
  /**
   * Returns a pooled buffer to read a message into. The buffer is reused once the message is flushed. If this method is
   * absent or returns null, each message allocates its own buffer.
   */
  newMemory?(): PooledMemory | null
  /** The most efficient read size, if it exceeds the usual message size; otherwise 0 or absent. */
  readonly bulkReadBytes?: number
  /** Bytes written but not yet flushed to the network. 0 once the call has ended. */
  readonly unflushedBytes: number
  /** Calls `listener` when written bytes were flushed. */
  onFlush(listener: (bytes: number) => void): void
  /** Calls `listener` once when the call ends for any reason, including a disconnect. */
  onClose(listener: () => void): void
  /** Ends the call once the written messages have been sent. */
  end(): void
  /** Ends the call with an error once the written messages have been sent. */
  fail(error: StratalogError): void
}

export interface StreamCall<In, Out> extends OutboundStream<Out> {
  onMessage(listener: (message: In) => void): void
  /** Calls `listener` when the client has finished sending but still reads. */
  onHalfClose(listener: () => void): void
  /** Stops reading. At most one more message is delivered. */
  pause(): void
  resume(): void
}

/** A call whose messages can also arrive outside gRPC, on a separate data connection. */
export interface EncodedStreamCall<In, Out> extends StreamCall<In, Out> {
  /** Passes an encoded message to the `onMessage` listener, with the same limits and errors as for a gRPC message. */
  receive(bytes: Buffer): void
}
