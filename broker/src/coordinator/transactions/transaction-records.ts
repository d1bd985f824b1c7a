/**
 * The records of `__transaction_state`. Replaying them yields the state of all producers.
 *
 * Each record holds the whole state of one producer, or removes it if its value is null. So any prefix of the log is a
 * valid state, and the records of one event may be split across batches. transaction-codec.ts defines the encoding.
 */
import type { Participant, TransactionId } from './transaction-types.ts'

/**
 * The stored state of a producer. The protocol is "presumed abort": an ended transaction counts as aborted unless it is
 * known to be committed. So only commits list their participants (partitions and groups), which are notified until each
 * confirms. A participant that misses an abort queries the coordinator.
 */
export interface ProducerValue {
  /** The principal that owns the producer id and may end its transactions; empty = an unauthenticated client. */
  readonly principal: string
  /** How long a transaction may stay open after its first batch. */
  readonly timeoutMs: number
  /** The epoch of the next transaction. Each transaction has its own epoch, and those with lower epochs have ended. */
  readonly producerEpoch: number
  /** The epoch of the last committed transaction. */
  readonly committedEpoch: number | null
  /** The epoch of the last transaction that was aborted without its producer's request. */
  readonly abandonedEpoch: number | null
  /**
   * Commits that some participants have not confirmed, oldest first. Invariant: a participant is in at most one of
   * them.
   */
  readonly commits: readonly Commit[]
  /** The producer id that the client continues with once all epochs are used up. */
  readonly successorId: number | null
  /** Null for a producer without a transactional id. */
  readonly registration: Registration | null
}

/**
 * The state of a Kafka producer with a `transactional.id`. A client that starts with the same id fences the previous
 * one. Participants join before they receive data, because the end request does not list them.
 */
export interface Registration {
  readonly transactionalId: string
  /** The first epoch of the current client. Lower epochs belong to the clients that it fenced. */
  readonly firstEpoch: number
  /** Participants of the open transaction. Invariant: none of them has an unconfirmed commit. */
  readonly joined: readonly Participant[]
  /** The id and epoch that a pre-KIP-890 client uses; null for a client that gets a new epoch with each transaction. */
  readonly alias: Alias | null
  /** The client's alias when it requested a new epoch, kept because that request may be retried. */
  readonly renewedFrom: TransactionId | null
}

/** The producer id and epoch as seen by a pre-KIP-890 client, which keeps both across transactions. */
export interface Alias extends TransactionId {
  /**
   * The client's sequence number for the open transaction's first record in each partition, by participant key. The
   * broker maps that number to sequence 0.
   */
  readonly sequences: Readonly<Record<string, number>>
}

export interface Commit {
  /** The transaction's epoch. */
  readonly producerEpoch: number
  /** When the commit was decided, ms since 1970. */
  readonly decidedAtMs: number
  /** The participants to notify; at least one. */
  readonly participants: readonly Participant[]
}

export interface TransactionRecord {
  readonly type: 'producer'
  readonly producerId: number
  readonly value: ProducerValue | null
  /** Stored from feature level 5, for a producer with a transactional id. */
  readonly times?: ProducerTimes
}

/** In ms since 1970. */
export interface ProducerTimes {
  readonly usedAtMs: number
  /** The start of the open transaction; null if there is none. */
  readonly openedAtMs: number | null
}
