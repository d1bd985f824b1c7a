/** Streaming calls as handlers see them: those of grpc-js, and in tests those in memory. */
import type { StratalogError } from '@stratalog/proto'
import type { PooledMemory } from '../runtime/buffer-pool.ts'
import type { RequestContext } from '../service/request-context.ts'

/** The sending half of a streaming call. All listeners are called synchronously. */
export interface OutboundStream<Out> {
  readonly context: RequestContext
  /**
   * Queues a message; never blocks, so the caller heeds `unflushedBytes`. Does nothing once the call is over.
   *
   * @param bytes its size, or a near upper bound. @param memories of {@link newMemory} that it was read into.
   */
  write(message: Out, bytes: number, memories?: readonly PooledMemory[]): void
  /** Memory to read a message into, which is used again once the network has taken it. Null or absent: a message has its own. */
  newMemory?(): PooledMemory | null
  /** Size of the reads that cost least here, where that is more than a usual message has; else 0 or absent. */
  readonly bulkReadBytes?: number
  /** Bytes written and not yet taken by the network. 0 once the call is over. */
  readonly unflushedBytes: number
  /** Calls `listener` when written bytes have been taken. */
  onFlush(listener: (bytes: number) => void): void
  /** Calls `listener` once, when the call is over for whatever reason; the client may be gone. */
  onClose(listener: () => void): void
  /** Ends the call, after what was written. */
  end(): void
  /** Ends the call with an error, after what was written. */
  fail(error: StratalogError): void
}

export interface StreamCall<In, Out> extends OutboundStream<Out> {
  onMessage(listener: (message: In) => void): void
  /** The client will send nothing more; it still reads. */
  onHalfClose(listener: () => void): void
  /** Stops reading; at most one message more arrives. */
  pause(): void
  resume(): void
}

/** A call whose messages may also come another way. */
export interface EncodedStreamCall<In, Out> extends StreamCall<In, Out> {
  /** Passes an encoded message to the listener, within the same limits and with the same errors as one of the call itself. */
  receive(bytes: Buffer): void
}
