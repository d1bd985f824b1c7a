/** Options and outcome of producing one batch. */
import type { StratalogError } from '@stratalog/proto'

/** How many replicas must have a batch before it is acknowledged; see `Acks` in common.proto. */
export type Acks = 'all' | 'leader' | 'none'

/** The guarantee of an acknowledgement, weakest first; see `Durability` in common.proto. */
export type Durability = 'memory' | 'replicated' | 'fsynced'

export interface ProduceOptions {
  readonly acks: Acks
  /** Timeout for the acknowledgement; must be positive. */
  readonly timeoutMs: number
  /**
   * Whether Stratalog's own code encoded the records, so that they need not be parsed; see batch-check.ts. Default
   * false.
   */
  readonly isEncoderTrusted?: boolean
  /**
   * The source of the batch; default `client`. The two other origins are exempt from schema validation, and from the
   * limits on timestamps and decompressed size.
   * - `queue`: jobs that the broker moves.
   * - `coordinator`: records of internal topics. They are never recompressed, because the caller reads the assigned
   *   offset from the buffer that it passed in.
   */
  readonly origin?: 'client' | 'queue' | 'coordinator'
  /**
   * For origin `queue`: bytes by which the batch may exceed `max.message.bytes`, because the broker has extended a
   * record that it already accepted. Default 0.
   */
  readonly extraBytes?: number
  /**
   * Whether the batch may wait for a leader election; see election-wait.ts. Must not be set for a batch that is valid
   * only in the leader epoch in which it was built or checked. Default false.
   */
  readonly awaitsElection?: boolean
  /** Whether the producer continues after a lasting gap in its sequence; see foreign-sequences.ts. Default false. */
  readonly acceptsGap?: boolean
  /**
   * Whether the producer has no earlier batch outstanding, so that this one cannot overtake any; see sequence-gaps.ts.
   * Default false.
   */
  readonly isSentAlone?: boolean
  /** Called synchronously before a batch that is not a duplicate is proposed. An error rejects the batch. */
  readonly precondition?: (() => StratalogError | null) | undefined
}

/** A batch that was written with the given `durability`. */
export interface ProduceSuccess {
  readonly kind: 'ok'
  readonly baseOffset: number
  readonly leaderEpoch: number
  /** The append time in ms if the topic uses LogAppendTime, else -1. */
  readonly logAppendTimeMs: number
  /** First offset that can be read (inclusive). */
  readonly logStartOffset: number
  readonly durability: Durability
  /** Whether the batch was a duplicate of one written earlier. */
  readonly duplicate: boolean
}

/** A rejected batch, or one whose outcome is unknown (REQUEST_TIMED_OUT, DISK_FULL, STORAGE_ERROR). */
export interface ProduceFailure {
  readonly kind: 'error'
  readonly error: StratalogError
}

export type ProduceOutcome = ProduceSuccess | ProduceFailure
