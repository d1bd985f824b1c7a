/** The options of `queue.run`, which processes jobs with a handler, and their validation. */
import { checkedChoice, checkedInteger, type NumberRange } from '@stratalog/client'
import type { Bytes } from '@stratalog/producer'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import {
  type AbortOutcome,
  checkTransactions,
  type RecordTransaction,
  type TransactionSource,
} from '../group/run/run-options.ts'
import { HANDLER_TIMEOUT_MS } from '../handler-timeouts.ts'
import type { Job } from './job.ts'
import { checkedBoolean, checkedRetryDelay, checkedSignal, invalidValue } from './option-checks.ts'

/** The action for a job whose handler has thrown. */
export type FailureDecision = 'retry' | 'fail' | { readonly retryAfterMs: number }

// biome-ignore lint/suspicious/noConfusingVoidType: with `undefined`, a hook that only logs would not compile
type HookResult = FailureDecision | void

export type FailureHook<T> = (error: unknown, job: Job<T>) => HookResult | Promise<HookResult>

export interface WorkOptions<T> {
  /**
   * Processes a job. When the handler returns or resolves, the job is acknowledged, unless the handler has already
   * ended the job itself. If the job was sent with `queue.request`, the return value is the response.
   * @param context `signal` aborts when the job's lock is lost, `timeoutMs` is exceeded, or `close` stops waiting.
   */
  readonly handler: (job: Job<T>, context: { readonly signal: AbortSignal }) => unknown
  /** See {@link TransactionalWorkOptions}. */
  readonly transactions?: undefined
  /** The number of jobs that are processed concurrently; default 1. */
  readonly concurrency?: number
  /** Whether the worker is exclusive. Only one exclusive worker of a group receives jobs; the others are on standby. */
  readonly exclusive?: boolean
  /**
   * The handler's time limit; 1 ms to 24 days, default none. A slower handler fails its attempt with HANDLER_TIMED_OUT.
   * Its signal aborts, its result is ignored, and it no longer counts against `concurrency`.
   */
  readonly timeoutMs?: number
  /**
   * The action when the handler throws, or a function that chooses it. The default, which also applies if the function
   * returns nothing, is `fail` for an application's error with `retriable: false`, and otherwise `retry`. After its last
   * attempt, a job always becomes a dead letter. If the function throws, `run` rejects with that error.
   */
  readonly onError?: FailureDecision | FailureHook<T>
  /** Stops the worker: it starts no more jobs, and finishes those in progress. */
  readonly signal?: AbortSignal
  /** Whether the run resolves (the default) or rejects with CANCELLED when `signal` has stopped it. */
  readonly onAbort?: AbortOutcome
}

/** Options of `run` for a handler that produces records in a transaction (`tx`). */
export interface TransactionalWorkOptions<T, OutKey = Bytes, OutValue = Bytes>
  extends Omit<WorkOptions<T>, 'handler' | 'transactions'> {
  /**
   * Processes a job. Records sent with `tx` are committed atomically with the job's acknowledgement. Calls on `tx` must
   * start before the handler returns.
   */
  readonly handler: (
    job: Job<T>,
    context: { readonly signal: AbortSignal; readonly tx: RecordTransaction<OutKey, OutValue> },
  ) => unknown
  /** The producer that runs the handlers' transactions. */
  readonly transactions: TransactionSource<OutKey, OutValue>
}

export type AnyWorkOptions<T> = WorkOptions<T> | TransactionalWorkOptions<T, unknown, unknown>

/** A `timeoutMs` of 0 means no limit. */
export interface ResolvedWorkOptions<T>
  extends Required<Pick<WorkOptions<T>, 'concurrency' | 'exclusive' | 'timeoutMs' | 'onAbort'>> {
  readonly handler: AnyWorkOptions<T>['handler']
  readonly transactions: TransactionSource<unknown, unknown> | undefined
  readonly onError: FailureDecision | FailureHook<T> | undefined
  readonly signal: AbortSignal | undefined
}

const WORK_OPTION_NAMES: OptionNames<WorkOptions<unknown>> = {
  handler: true,
  transactions: true,
  concurrency: true,
  exclusive: true,
  timeoutMs: true,
  onError: true,
  signal: true,
  onAbort: true,
}
const CONCURRENCY: NumberRange = { default: 1, min: 1, max: 10_000 }

/** Errors: INVALID_CONFIG. */
export function resolveWorkOptions<T>(options: AnyWorkOptions<T>): ResolvedWorkOptions<T> {
  checkOptions('run', options, WORK_OPTION_NAMES)
  const { handler, transactions, onError } = options
  if (typeof handler !== 'function') throw invalidValue('handler', handler, 'a function')
  if (transactions !== undefined) checkTransactions(transactions)
  return {
    handler,
    transactions,
    concurrency: checkedInteger('concurrency', options.concurrency, CONCURRENCY),
    exclusive: checkedBoolean('exclusive', options.exclusive) ?? false,
    timeoutMs: checkedInteger('timeoutMs', options.timeoutMs, HANDLER_TIMEOUT_MS),
    onError: onError === undefined || typeof onError === 'function' ? onError : checkedDecision('onError', onError),
    signal: checkedSignal(options.signal),
    onAbort: checkedChoice('onAbort', options.onAbort, ['resolve', 'reject'], 'resolve'),
  }
}

/** Errors: INVALID_CONFIG. */
export function checkedDecision(name: string, decision: unknown): FailureDecision {
  if (decision === 'retry' || decision === 'fail') return decision
  if (typeof decision === 'object' && decision !== null && 'retryAfterMs' in decision) {
    return { retryAfterMs: checkedRetryDelay(`${name}.retryAfterMs`, decision.retryAfterMs as number) }
  }
  throw invalidValue(name, decision, "'retry', 'fail' or { retryAfterMs }")
}
