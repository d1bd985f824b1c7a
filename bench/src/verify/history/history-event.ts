/**
 * The events of a test run's history, which is a log of what clients did and saw, with one event per line (NDJSON).
 * Each client's events are in time order.
 *
 * A value is identified by (producer, partition, sequence). Producers number their values per partition from 0, so
 * consecutive sends, acknowledgements and reads can be one event with a count. `at` is in milliseconds of the host's
 * monotonic clock, which all processes share.
 *
 * Invariant: an invocation is written before its call, and an outcome after it. An operation's interval in the history
 * therefore contains the real one, so any order violation in the history is real.
 */

interface Timed {
  readonly at: number
}

interface PartitionEvent extends Timed {
  readonly partition: number
}

/** Values `first`, `first + 1`, ... (`count` of them) of a producer on a partition. */
interface Values extends PartitionEvent {
  readonly producer: number
  readonly first: number
  readonly count: number
}

/** The values are about to be sent, in this order. */
export interface InvokeEvent extends Values {
  readonly kind: 'invoke'
  /** Number of the transaction that sends the values; unset outside a transaction. */
  readonly transaction?: number
}

/** The values are acknowledged at consecutive offsets from `offset` (-1: the broker reported no offset). */
export interface OkEvent extends Values {
  readonly kind: 'ok'
  readonly offset: number
  /** Only values acknowledged with `all` are guaranteed to survive. */
  readonly acks: 'all' | 'leader'
  /** The durability level of the write. Unset if the protocol does not report it. */
  readonly durability?: string
  /** Epoch of the leader that responded, if known. */
  readonly leader?: number
}

/**
 * The values were not acknowledged. `fail`: they were rejected, so none of them may ever be read. `info`: the outcome
 * is unknown, so each value is in the log at most once.
 */
export interface UnacknowledgedEvent extends Values {
  readonly kind: 'fail' | 'info'
  readonly error: string
}

/** `[offset, producer, first sequence, count]`: values at consecutive offsets. */
export type ValueRun = readonly [offset: number, producer: number, first: number, count: number]

interface ConsumerEvent extends PartitionEvent {
  readonly consumer: number
}

/** A consumer received a batch, which was written in leader epoch `epoch`. */
export interface PollEvent extends ConsumerEvent {
  readonly kind: 'poll'
  readonly epoch: number
  /** Epoch of the leader that served the batch, if known. */
  readonly leader?: number
  readonly runs: readonly ValueRun[]
}

/**
 * A read that went wrong. `strange`: the consumer read a record that no producer sent to this partition. `refused`: the
 * broker rejected a read at an offset that the consumer had already reached, by reading or by seeking back to it.
 */
export interface FaultyReadEvent extends ConsumerEvent {
  readonly kind: 'strange' | 'refused'
  readonly offset: number
  readonly reason: string
}

/** After an assignment or a seek, the consumer's next poll must begin at `offset` (-1: any offset). */
export interface SeekEvent extends ConsumerEvent {
  readonly kind: 'place'
  readonly offset: number
}

/** A client is about to request the partition's end offset from the leader. */
export interface BoundsRequestEvent extends PartitionEvent {
  readonly kind: 'ask'
  /** The number of the requesting client. */
  readonly asker: number
}

/** The response to the client's last end offset request for this partition. */
export interface BoundsEvent extends PartitionEvent {
  readonly kind: 'bounds'
  readonly asker: number
  /** Epoch of the leader that responded, if known. A deposed leader may report an earlier end. */
  readonly epoch?: number
  readonly logStart: number
  readonly visibleEnd: number
  readonly highWatermark: number
}

/** The end of the partition after all faults and writes have stopped. */
export interface FinalEvent extends PartitionEvent {
  readonly kind: 'final'
  readonly visibleEnd: number
  readonly highWatermark: number
}

/** An event of one transaction. A producer numbers its transactions from 0 and runs one after another. */
interface TransactionEvent extends Timed {
  readonly producer: number
  readonly transaction: number
}

/** `[partition, first offset, end]`, the end exclusive. */
export type OffsetRange = readonly [partition: number, first: number, end: number]

/**
 * The transaction has sent everything and is about to be committed. If the producer's process exits before this event,
 * no reader may ever see anything of the transaction.
 */
export interface CommitEvent extends TransactionEvent {
  readonly kind: 'commit'
  /** The offset ranges that the transaction has read, each up to the next offset to read. */
  readonly reads: readonly OffsetRange[]
  /** The consumer group that processed these records in the transaction, or null. */
  readonly group: string | null
}

/**
 * A transaction has ended. The outcome `failed` means that it definitely did not commit. A later `ended` event of the
 * same transaction replaces an earlier one.
 */
export interface EndedEvent extends TransactionEvent {
  readonly kind: 'ended'
  readonly outcome: TransactionOutcome
  readonly error?: string
}

export type TransactionOutcome = 'ok' | 'failed' | 'unknown'

/** The committed offset of a group after all faults and commits have stopped. */
export interface GroupOffsetEvent extends PartitionEvent {
  readonly kind: 'group-offset'
  readonly group: string
  readonly offset: number
}

export interface FaultEvent extends Timed {
  readonly kind: 'fault'
  readonly phase: 'begin' | 'end'
  /** The same in both events of a fault, its beginning and its end. */
  readonly id: number
  readonly fault: string
  readonly detail: string
}

export type HistoryEvent =
  | InvokeEvent
  | OkEvent
  | UnacknowledgedEvent
  | PollEvent
  | FaultyReadEvent
  | SeekEvent
  | BoundsRequestEvent
  | BoundsEvent
  | FinalEvent
  | CommitEvent
  | EndedEvent
  | GroupOffsetEvent
  | FaultEvent

export class HistoryFormatError extends Error {
  override readonly name = 'HistoryFormatError'
}

const VALUE_FIELDS = ['producer', 'partition', 'first', 'count'] as const
const TRANSACTION_FIELDS = ['producer', 'transaction'] as const

/** Numeric fields of each kind, all required. */
const NUMERIC_FIELDS: { readonly [Kind in HistoryEvent['kind']]: readonly string[] } = {
  invoke: VALUE_FIELDS,
  ok: [...VALUE_FIELDS, 'offset'],
  fail: VALUE_FIELDS,
  info: VALUE_FIELDS,
  poll: ['consumer', 'partition', 'epoch'],
  strange: ['consumer', 'partition', 'offset'],
  refused: ['consumer', 'partition', 'offset'],
  place: ['consumer', 'partition', 'offset'],
  ask: ['asker', 'partition'],
  bounds: ['asker', 'partition', 'logStart', 'visibleEnd', 'highWatermark'],
  final: ['partition', 'visibleEnd', 'highWatermark'],
  commit: TRANSACTION_FIELDS,
  ended: TRANSACTION_FIELDS,
  'group-offset': ['partition', 'offset'],
  fault: ['id'],
}

/** Fields that are lists of tuples of numbers, and how many numbers each has. */
const TUPLE_LIST_FIELDS: {
  readonly [Kind in HistoryEvent['kind']]?: { readonly name: string; readonly length: number }
} = {
  poll: { name: 'runs', length: 4 },
  commit: { name: 'reads', length: 3 },
}

export function parseEvent(line: string): HistoryEvent {
  let event: Record<string, unknown>
  try {
    event = JSON.parse(line) as Record<string, unknown>
  } catch {
    throw new HistoryFormatError(`not JSON: ${line.slice(0, 200)}`)
  }
  const numbers = NUMERIC_FIELDS[event['kind'] as HistoryEvent['kind']]
  if (numbers === undefined) throw new HistoryFormatError(`unknown kind: ${line.slice(0, 200)}`)
  for (const name of ['at', ...numbers]) {
    if (typeof event[name] !== 'number') throw new HistoryFormatError(`${name} is missing: ${line.slice(0, 200)}`)
  }
  const list = TUPLE_LIST_FIELDS[event['kind'] as HistoryEvent['kind']]
  if (list !== undefined && !isTupleList(event[list.name], list.length)) {
    throw new HistoryFormatError(`${list.name} are wrong: ${line.slice(0, 200)}`)
  }
  return event as unknown as HistoryEvent
}

function isTupleList(list: unknown, length: number): boolean {
  return (
    Array.isArray(list) &&
    list.every((tuple) => {
      return Array.isArray(tuple) && tuple.length === length && tuple.every((part) => typeof part === 'number')
    })
  )
}
