/** The interface through which fault-injection runs use a client library to send values and to read partitions. */

export const LIBRARY_NAMES = ['stratalog', 'java', 'librdkafka'] as const
/** Stratalog's own library, or a Kafka client. */
export type LibraryName = (typeof LIBRARY_NAMES)[number]

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export interface SentRecord extends TopicPartition {
  readonly value: Buffer
}

export type Outcome =
  | {
      readonly kind: 'ok'
      readonly offset: number
      /** The durability level of the write. Unset if the protocol does not report it. */
      readonly durability?: string
      /** Epoch of the leader that responded, if known. */
      readonly leader?: number
      /** Whether the send was a retry of a value that the broker had already written. */
      readonly isDuplicate: boolean
    }
  /** `fail`: the value was rejected and is in no log. `info`: the outcome is unknown. A fatal error ends the sender. */
  | { readonly kind: 'fail' | 'info'; readonly error: string; readonly isFatal: boolean }

export interface SenderOptions {
  readonly bootstrap: string
  readonly clientId: string
  /** The acknowledgement level. Kafka's producers are idempotent only with `all`. */
  readonly acks: 'all' | 'leader'
  readonly deliveryTimeoutMs: number
}

/** An idempotent producer. */
export interface Sender {
  /** Sends one value. Values for the same partition are sent in call order. Never rejects. */
  send(record: SentRecord): Promise<Outcome>
  /** Waits up to `timeoutMs` for pending outcomes, then abandons them. */
  close(timeoutMs: number): Promise<void>
}

/** Records of one partition with the same leader epoch, in order. */
export interface ReadBatch
  extends TopicPartition,
    Iterable<{ readonly offset: number; readonly rawValue: Uint8Array | null }> {
  readonly leaderEpoch: number
  /** Epoch of the leader that served the batch; unset if unknown. */
  readonly servingEpoch?: number
  /** The offset at which reading continues. */
  readonly nextOffset: number
}

export interface ReaderOptions {
  readonly bootstrap: string
  readonly clientId: string
  readonly partitions: readonly (TopicPartition & { readonly offset: number })[]
  readonly signal: AbortSignal
}

export interface Reader extends AsyncDisposable {
  /** Yields the batches read. After it throws a StratalogError, a new reader must be opened. */
  batches(): AsyncIterable<ReadBatch>
  /** Moves the read position. Must not be called while a batch is being delivered. */
  seek(target: TopicPartition, offset: number): Promise<void>
}

export interface ClientLibrary {
  /** Whether a sender still writes its other values exactly once after a send was rejected or timed out. */
  readonly staysIdempotentAfterFailure: boolean
  openSender(options: SenderOptions): Sender
  openReader(options: ReaderOptions): Promise<Reader>
}
