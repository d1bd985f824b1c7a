/** Options of `run`: defaults and validation. */
import { checkedChoice, checkedInteger, invalidOption, type NumberRange } from '@stratalog/client'
import type { Bytes, Producer, Transaction } from '@stratalog/producer'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { HANDLER_TIMEOUT_MS } from '../../handler-timeouts.ts'
import type { Resolved } from '../../options.ts'
import { type ErrorDecision, type ErrorPolicy, type ResolvedPolicy, resolvePolicy } from './error-policy.ts'

export interface HandlerContext {
  /** The attempt number, from 1. It counts only this `run`; another member may have handled the record before. */
  readonly attempt: number
  /** Aborted at `timeoutMs`, and when the partition is lost. The handler's work can then no longer be committed. */
  readonly signal: AbortSignal
}

/** A returned promise is awaited, and its result is ignored. */
export type RecordHandler<K, V> = (record: ConsumerRecord<K, V>, context: HandlerContext) => unknown

/**
 * The `tx` of a handler. Records sent with `tx` are committed atomically with the input record's offset. Calls must
 * start before the handler returns.
 */
export type RecordTransaction<OutKey = Bytes, OutValue = Bytes> = Pick<
  Transaction<OutKey, OutValue>,
  'send' | 'sendBatch' | 'via'
>

export interface TransactionalContext<OutKey = Bytes, OutValue = Bytes> extends HandlerContext {
  readonly tx: RecordTransaction<OutKey, OutValue>
}

export type TransactionalHandler<K, V, OutKey = Bytes, OutValue = Bytes> = (
  record: ConsumerRecord<K, V>,
  context: TransactionalContext<OutKey, OutValue>,
) => unknown

/** Options of a run whose handler writes with `tx`. */
export interface TransactionalRunOptions<K = Buffer, V = Buffer, OutKey = Bytes, OutValue = Bytes>
  extends Omit<RunOptions<K, V>, 'handler' | 'transactions'> {
  readonly handler: TransactionalHandler<K, V, OutKey, OutValue>
  /** The producer that writes the handlers' outputs; see docs/transactions.md. */
  readonly transactions: TransactionSource<OutKey, OutValue>
}

export type TransactionSource<OutKey, OutValue> = Pick<Producer<OutKey, OutValue>, 'transaction'>

export type AbortOutcome = 'resolve' | 'reject'

export interface RunOptions<K = Buffer, V = Buffer> {
  readonly handler: RecordHandler<K, V>
  /** Not set here. To use transactions, see {@link TransactionalRunOptions}. */
  readonly transactions?: undefined
  /** Maximum number of concurrent handlers; 1..10,000, default 1. */
  readonly concurrency?: number | undefined
  /**
   * `key` (the default): records with the same key are processed sequentially in offset order, and records without a
   * key in any order. `partition`: all records of a partition are processed sequentially.
   */
  readonly order?: 'key' | 'partition' | undefined
  /**
   * Maximum number of records that are received but not yet processed; `concurrency`..100,000. Default: 8 times
   * `concurrency`, but at least 64. While handlers are idle, each further partition may add up to `concurrency` records.
   */
  readonly inFlightMax?: number | undefined
  /**
   * The handler's time limit; 1 ms to 24 days, default none. A slower handler fails its attempt with HANDLER_TIMED_OUT.
   * Its signal aborts, its result is ignored, and it no longer counts against `concurrency` or delays its key.
   */
  readonly timeoutMs?: number | undefined
  /** A policy, or a function that returns one for each failure. Default `fail`. */
  readonly onError?: ErrorPolicy<K, V> | ErrorDecision<K, V> | undefined
  /**
   * The number of process crashes that one record may cause. After that, the record bypasses the handler and goes to
   * `onError` with DELIVERIES_EXCEEDED. 1..1,000,000, default 5; 0 or null = no limit. Requires `autoCommit`.
   */
  readonly maxDeliveries?: number | null | undefined
  /** Ends the run when the running handlers have returned; the subscription stays open. */
  readonly signal?: AbortSignal | undefined
  /** Whether the run rejects with CANCELLED (the default) or resolves when `signal` has ended it. */
  readonly onAbort?: AbortOutcome | undefined
}

export const RUN_OPTIONS: OptionNames<RunOptions> = {
  handler: true,
  transactions: true,
  concurrency: true,
  order: true,
  inFlightMax: true,
  timeoutMs: true,
  onError: true,
  maxDeliveries: true,
  signal: true,
  onAbort: true,
}

export interface ResolvedRunOptions<K, V>
  extends Resolved<Omit<RunOptions<K, V>, 'onError' | 'maxDeliveries' | 'signal' | 'transactions'>> {
  /** null = handlers get no `tx`. */
  readonly transactions: TransactionSource<unknown, unknown> | null
  readonly onError: ResolvedPolicy<K, V> | ErrorDecision<K, V>
  /** 0 = no limit. */
  readonly maxDeliveries: number
  readonly signal: AbortSignal | undefined
}

const MAX_DELIVERIES: NumberRange = { default: 5, min: 0, max: 1_000_000 }
const CONCURRENCY: NumberRange = { default: 1, min: 1, max: 10_000 }

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveRunOptions<K, V>(
  options: RunOptions<K, V> | TransactionalRunOptions<K, V, unknown, unknown>,
): ResolvedRunOptions<K, V> {
  checkOptions('run', options, RUN_OPTIONS)
  const { handler, transactions = null, onError = 'fail', maxDeliveries, signal } = options
  if (typeof handler !== 'function') throw invalidOption('handler', handler, 'a function')
  if (transactions !== null) checkTransactions(transactions)
  const concurrency = checkedInteger('concurrency', options.concurrency, CONCURRENCY)
  const inFlight: NumberRange = { default: Math.max(64, 8 * concurrency), min: concurrency, max: 100_000 }
  return {
    // With `transactions` the runner adds `tx` to each context.
    handler: handler as RecordHandler<K, V>,
    transactions,
    concurrency,
    order: checkedChoice('order', options.order, ['key', 'partition'], 'key'),
    inFlightMax: checkedInteger('inFlightMax', options.inFlightMax, inFlight),
    timeoutMs: checkedInteger('timeoutMs', options.timeoutMs, HANDLER_TIMEOUT_MS),
    onError: typeof onError === 'function' ? onError : resolvePolicy(onError, 'onError'),
    maxDeliveries: maxDeliveries === null ? 0 : checkedInteger('maxDeliveries', maxDeliveries, MAX_DELIVERIES),
    signal,
    onAbort: checkedChoice('onAbort', options.onAbort, ['resolve', 'reject'], 'reject'),
  }
}

/** Errors: INVALID_CONFIG. */
export function checkTransactions(transactions: TransactionSource<never, never>): void {
  if (typeof transactions?.transaction === 'function') return
  throw invalidOption('transactions', typeof transactions, 'a producer: createProducer(...)')
}
