/**
 * Request and response types for transactions, independent of wire formats. Times are ms since 1970, from a clock that
 * never goes back while the broker leads the partition.
 */
import type { StratalogError } from '@stratalog/proto'
import type { TransactionRecord } from './transaction-records.ts'
import type { Marker, Outcome, Participant, TransactionId } from './transaction-types.ts'

export interface TransactionConfig {
  /** The transaction timeout if the client specifies none. */
  readonly timeoutDefaultMs: number
  readonly timeoutMaxMs: number
  /** The idle time after which a producer is removed. */
  readonly producerExpiryMs: number
  /** The idle time after which a producer with a transactional id is removed. */
  readonly registrationExpiryMs: number
  /** Maximum number of producers per partition. */
  readonly producerCountMax: number
  /** The last epoch of a producer id; 32,766 except in tests. */
  readonly producerEpochMax: number
}

/** The effects of a successful request. Its records are already applied to the in-memory state. */
export interface Change<Response> {
  /** To be appended to the log in this order. */
  readonly records: readonly TransactionRecord[]
  /** Sent once these records and all earlier ones are committed. */
  readonly response: Response
  /**
   * Markers to send once the records are committed. A commit marker is retried until the participant confirms it (see
   * TransactionShard.onMarkerWritten). An abort marker is retried too, but the sender may give up.
   */
  readonly markers: readonly Marker[]
  /**
   * Whether the response could be wrong if another broker has become the leader. If so, it must wait until leadership
   * is confirmed, for example by committing a record. Default: false.
   */
  readonly needsLeadershipCheck?: boolean
}

/**
 * The result of a request. An error means that nothing changed. The error is still sent only after earlier records
 * commit, because it may depend on them.
 */
export type Result<Response> = Change<Response> | StratalogError

export interface InitRequest {
  readonly principal: string
  /** The number of producers to create, 1 to 100. */
  readonly count: number
  /** The transaction timeout; 0 = the default. */
  readonly timeoutMs: number
}

/** The request of a client that starts with a `transactional.id`, or that recovers from an error. */
export interface RegisterRequest {
  readonly transactionalId: string
  readonly principal: string
  readonly timeoutMs: number
  /**
   * The client's previous id and epoch. Null for a starting client, which fences any holder of the transactional id.
   */
  readonly known: TransactionId | null
}

/** A request to add participants to a transaction before they receive its data. */
export interface AddParticipantsRequest {
  readonly transactionalId: string
  readonly transaction: TransactionId
  readonly participants: readonly Participant[]
}

/** A request to end the transaction of a producer with a transactional id, whose participants have joined earlier. */
export interface RegisteredEndRequest extends Omit<AddParticipantsRequest, 'participants'> {
  readonly outcome: Outcome
}

/**
 * A request for the internal transaction id and sequence that correspond to a write from a pre-KIP-890 client. Such a
 * client keeps one epoch for all its transactions.
 */
export interface TranslateRequest extends Omit<AddParticipantsRequest, 'participants'> {
  readonly participant: Participant
  /** The batch's first sequence number; 0 for a group. */
  readonly baseSequence: number
}

export interface Translation {
  readonly transaction: TransactionId
  /** The client's sequence number that maps to sequence 0 at the participant. */
  readonly firstSequence: number
}

export interface EndRequest {
  readonly transaction: TransactionId
  readonly principal: string
  readonly outcome: Outcome
  /**
   * All participants that may have received data of the transaction. Before a commit, each must have acknowledged all
   * its data.
   */
  readonly participants: readonly Participant[]
  /** Whether the cluster may have lost acknowledged data of the transaction. Unless it has ended, it is then aborted. */
  readonly mayLackRecords?: boolean | undefined
}

export interface EndResponse {
  /**
   * Null if the transaction ended as requested. TRANSACTION_ABORTED means that the commit came too late.
   * UNKNOWN_PRODUCER_ID means that the transaction can no longer commit, though it may have committed before the
   * producer expired.
   */
  readonly error: StratalogError | null
  /** The producer's next transaction id. Null = it needs a new producer id. */
  readonly next: TransactionId | null
}

/** A participant's query for the outcome of one of its open transactions. */
export interface OutcomeQuery {
  readonly transaction: TransactionId
  readonly participant: Participant
  /** Time since the transaction began at the participant. */
  readonly ageMs: number
  /** Whether the client is known to be gone, so that the transaction can be aborted before its timeout. */
  readonly isAbandoned: boolean
}

/** The response to an {@link OutcomeQuery}. */
export type Verdict =
  /** The transaction is still open. The participant queries again after `timeLeftMs` at the latest. */
  | { readonly kind: 'open'; readonly timeLeftMs: number }
  /**
   * The participant must write this marker. It may be the commit marker of an earlier transaction of the same producer,
   * in which case the participant queries again after writing it.
   */
  | { readonly kind: 'ended'; readonly marker: Marker }

/** A transaction that may be blocking readers. */
export interface TransactionSummary {
  readonly transaction: TransactionId
  readonly transactionalId?: string | undefined
  readonly state: 'open' | 'committing'
  /** Time since an open transaction began, or since a committing one was decided. */
  readonly ageMs: number
  /** The known participants of an open transaction, or those that have not confirmed a committing one. */
  readonly participants: readonly Participant[]
}

/** Describes a producer with a transactional id: its open transaction, or the outcome of its last one. */
export interface RegisteredSummary {
  readonly transactionalId: string
  readonly transaction: TransactionId
  readonly state: 'empty' | 'open' | 'committing' | 'committed' | 'aborted'
  readonly timeoutMs: number
  /** Time since the open transaction began; null if there is none. */
  readonly ageMs: number | null
  /** Participants of the open transaction, or those that have not confirmed the commit. */
  readonly participants: readonly Participant[]
}
