/**
 * Request and response types for transactions, independent of wire formats. Times are ms since 1970, from a clock that
 * never goes back while the broker leads the partition.
 */
import type { StratalogError } from '@stratalog/proto'
import type { TransactionRecord } from './transaction-records.ts'
import type { Marker, Outcome, Participant, TransactionId } from './transaction-types.ts'

export interface TransactionConfig {
  /** How long a transaction may stay open, if its client does not say. */
  readonly timeoutDefaultMs: number
  readonly timeoutMaxMs: number
  /** A producer that has not been used for that long is forgotten. */
  readonly producerExpiryMs: number
  /** The same for one with a transactional id. */
  readonly registrationExpiryMs: number
  /** Most producers of a partition. */
  readonly producerCountMax: number
  /** The last epoch of a producer id; 32,766 but in tests. */
  readonly producerEpochMax: number
}

/** The outcome of a request. Its records are already applied. */
export interface Change<Response> {
  /** To be appended to the log in this order. */
  readonly records: readonly TransactionRecord[]
  /** To be sent once these records, and all that were appended before, are committed. */
  readonly response: Response
  /**
   * To be sent then as well, again and again until the participant has confirmed: see TransactionShard.markerWritten. Those of aborts may
   * be given up.
   */
  readonly markers: readonly Marker[]
  /** Whether the response may be wrong if another broker leads by now. It must be sent when that is excluded, as by a record. Default false. */
  readonly needsLead?: boolean
}

/** With an error nothing has changed. It must wait for the commit of earlier records, too, as it may rest on them. */
export type Result<Response> = Change<Response> | StratalogError

export interface InitRequest {
  readonly principal: string
  /** 1 to 100. */
  readonly count: number
  /** 0 = the default. */
  readonly timeoutMs: number
}

/** The request of a client that starts with a `transactional.id`, or that recovers from an error. */
export interface Registering {
  readonly transactionalId: string
  readonly principal: string
  readonly timeoutMs: number
  /**
   * The client's previous id and epoch. Null = it is starting, and fences any current holder of the transactional id.
   */
  readonly known: TransactionId | null
}

/** Participants are about to get something of a transaction. */
export interface Joining {
  readonly transactionalId: string
  readonly transaction: TransactionId
  readonly participants: readonly Participant[]
}

/** Ends a transaction for those that have joined it. */
export interface RegisteredEnding extends Omit<Joining, 'participants'> {
  readonly outcome: Outcome
}

/** A participant is about to get something of a client that keeps one epoch for all of its transactions. */
export interface Translating extends Omit<Joining, 'participants'> {
  readonly participant: Participant
  /** The batch's first sequence number; 0 for a group. */
  readonly baseSequence: number
}

export interface Translation {
  readonly transaction: TransactionId
  /** The client's sequence number for what has sequence 0 there. */
  readonly firstSequence: number
}

export interface EndRequest {
  readonly transaction: TransactionId
  readonly principal: string
  readonly outcome: Outcome
  /** All that may have got something of the transaction. Before a commit each has acknowledged all that it got. */
  readonly participants: readonly Participant[]
}

export interface EndAnswer {
  /**
   * Null = it ended as asked for. TRANSACTION_ABORTED for a commit that came too late. UNKNOWN_PRODUCER_ID: it can never be committed, unless
   * that was done before the producer was forgotten.
   */
  readonly error: StratalogError | null
  /** The producer's next transaction id. Null = it needs a new producer id. */
  readonly next: TransactionId | null
}

/** A participant asks what has become of a transaction that it has open. */
export interface Question {
  readonly transaction: TransactionId
  readonly participant: Participant
  /** Since the transaction began there. */
  readonly ageMs: number
  /** Its client is known to be gone, so it need not wait for the timeout. */
  readonly isAbandoned: boolean
}

export type Verdict =
  /** The participant asks again after that time, or earlier. */
  | { readonly kind: 'open'; readonly timeLeftMs: number }
  /**
   * May concern an earlier transaction of the producer whose commit must come first; the participant then queries
   * again.
   */
  | { readonly kind: 'ended'; readonly marker: Marker }

/** A transaction that may be blocking readers. */
export interface TransactionSummary {
  readonly transaction: TransactionId
  readonly state: 'open' | 'committing'
  /** Since it began, or since it was committed. */
  readonly ageMs: number
  /** The participants that have queried it, or that have not confirmed the commit. */
  readonly participants: readonly Participant[]
}

/** The open transaction of a producer with a transactional id, or the outcome of its last one. */
export interface RegisteredSummary {
  readonly transactionalId: string
  readonly transaction: TransactionId
  readonly state: 'empty' | 'open' | 'committing' | 'committed' | 'aborted'
  readonly timeoutMs: number
  /** Since the open transaction began; null while there is none. */
  readonly ageMs: number | null
  /** Participants of the open transaction, or those that have not confirmed the commit. */
  readonly participants: readonly Participant[]
}
