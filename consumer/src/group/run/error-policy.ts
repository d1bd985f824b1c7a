/** Error policies for records whose handler throws, either fixed or chosen per error. */
import { checkedInteger, invalidOption, isStratalogError, type NumberRange, StratalogError } from '@stratalog/client'
import type { ErrorName } from '@stratalog/proto'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { describeError, isCancellation, isPermanent, isTimeout } from '../../handler-error.ts'

/** Stores a failed record elsewhere. The record counts as processed when this resolves. */
export type DeadLetterSend<K, V> = (record: ConsumerRecord<K, V>, cause: unknown) => unknown

/** How a failed handler is retried. Errors that are marked as non-retriable are not; see {@link isRetriable}. */
export interface RetryPolicy {
  /** Total attempts, including the first; 2..1,000,000. */
  readonly attempts: number
  /** Maximum backoff after the first attempt, doubling with each further one; 1..3,600,000 ms, default 100. */
  readonly initialBackoffMs?: number | undefined
  /** Upper limit of the backoff; 1..3,600,000 ms, default 10,000. */
  readonly maxBackoffMs?: number | undefined
}

/**
 * The action for a record that cannot be processed. `fail` ends the run, and `skip` skips the record. `deadLetter`
 * passes the record to a function or writes it to a topic. In a topic, the record keeps its key, value and headers, and
 * gains headers that describe the error.
 */
export type FinalPolicy<K, V> = 'fail' | 'skip' | { readonly deadLetter: string | DeadLetterSend<K, V> }

/** Either a final policy, or retries followed by the final policy in `otherwise` (default `fail`). */
export type ErrorPolicy<K, V> =
  FinalPolicy<K, V> | { readonly retry: RetryPolicy; readonly otherwise?: FinalPolicy<K, V> | undefined }

/**
 * Chooses a policy for each failure. Called again after each further attempt.
 *
 * @param error what the handler threw.
 * @param attempt the attempt that failed, 1 = the first.
 */
export type ErrorDecision<K, V> = (
  error: unknown,
  record: ConsumerRecord<K, V>,
  attempt: number,
) => ErrorPolicy<K, V> | Promise<ErrorPolicy<K, V>>

export interface ResolvedPolicy<K, V> {
  /** 1 = no retry. */
  readonly attempts: number
  readonly initialBackoffMs: number
  readonly maxBackoffMs: number
  readonly final: FinalPolicy<K, V>
}

/** The errors that a record causes at every attempt. */
const RECORD_ERRORS: ReadonlySet<ErrorName> = new Set([
  'CORRUPT_MESSAGE',
  'DELIVERIES_EXCEEDED',
  'INVALID_RECORD',
  'MESSAGE_TOO_LARGE',
  'SERIALIZATION_FAILED',
] as const)
const ATTEMPTS: NumberRange = { default: 1, min: 2, max: 1_000_000 }
const INITIAL_BACKOFF_MS: NumberRange = { default: 100, min: 1, max: 3_600_000 }
const MAX_BACKOFF_MS: NumberRange = { default: 10_000, min: 1, max: 3_600_000 }
const POLICY_NAMES: OptionNames<ErrorPolicy<unknown, unknown>> = { retry: true, otherwise: true, deadLetter: true }
const FINAL_POLICY_NAMES: OptionNames<FinalPolicy<unknown, unknown>> = { deadLetter: true }
const RETRY_NAMES: OptionNames<RetryPolicy> = { attempts: true, initialBackoffMs: true, maxBackoffMs: true }
const ALLOWED_FINAL_POLICIES_TEXT = "'fail', 'skip', {deadLetter: topic or function}"
const ALLOWED_POLICIES_TEXT = `${ALLOWED_FINAL_POLICIES_TEXT}, {retry: {attempts}, otherwise}`

/**
 * Validates a policy and fills in its defaults.
 * Errors: INVALID_CONFIG naming the option, its value and what is allowed.
 * @param name the option's name, for error messages.
 */
export function resolvePolicy<K, V>(policy: ErrorPolicy<K, V>, name: string): ResolvedPolicy<K, V> {
  const isObject = typeof policy === 'object' && policy !== null
  if (isObject) checkOptions(`${name} of run`, policy, POLICY_NAMES)
  if (!isObject || !('retry' in policy)) {
    const backoff = { initialBackoffMs: INITIAL_BACKOFF_MS.default, maxBackoffMs: MAX_BACKOFF_MS.default }
    return { attempts: 1, ...backoff, final: checkedFinal(policy, name) }
  }
  const { retry, otherwise = 'fail' } = policy
  if ('deadLetter' in policy && policy.deadLetter !== undefined) {
    throw invalidOption(name, 'retry and deadLetter', '{retry, otherwise: {deadLetter}}')
  }
  if (typeof retry !== 'object' || retry === null)
    throw invalidOption(`${name}.retry`, formatValue(retry), '{attempts}')
  checkOptions(`${name}.retry of run`, retry, RETRY_NAMES)
  if (typeof otherwise === 'object') checkOptions(`${name}.otherwise of run`, otherwise, FINAL_POLICY_NAMES)
  const { attempts, initialBackoffMs, maxBackoffMs } = retry
  if (attempts === undefined) throw invalidOption(`${name}.retry.attempts`, attempts, 'an integer of 2..1000000')
  return {
    attempts: checkedInteger(`${name}.retry.attempts`, attempts, ATTEMPTS),
    initialBackoffMs: checkedInteger(`${name}.retry.initialBackoffMs`, initialBackoffMs, INITIAL_BACKOFF_MS),
    maxBackoffMs: checkedInteger(`${name}.retry.maxBackoffMs`, maxBackoffMs, MAX_BACKOFF_MS),
    final: checkedFinal(otherwise, `${name}.otherwise`),
  }
}

function checkedFinal<K, V>(final: FinalPolicy<K, V>, name: string): FinalPolicy<K, V> {
  if (final === 'fail' || final === 'skip') return final
  const deadLetter = final?.deadLetter
  const isTopic = typeof deadLetter === 'string' && deadLetter !== ''
  if (isTopic || typeof deadLetter === 'function') return final
  throw invalidOption(
    name,
    formatValue(final),
    name.endsWith('.otherwise') ? ALLOWED_FINAL_POLICIES_TEXT : ALLOWED_POLICIES_TEXT,
  )
}

function formatValue(value: unknown): string {
  return JSON.stringify(value) ?? String(value)
}

/**
 * Whether another attempt may succeed. `retriable` of a StratalogError is about the same request, but the next attempt
 * may send another one, as after VERSION_CONFLICT.
 */
export function isRetriable(error: unknown): boolean {
  if (isCancellation(error)) return isTimeout(error)
  return isStratalogError(error) ? !RECORD_ERRORS.has(error.code) : !isPermanent(error)
}

/**
 * Calls the application's `onError` function, and returns the policy that it chose.
 * Errors: INVALID_CONFIG if that policy is invalid; HANDLER_FAILED if the function throws.
 */
export async function choosePolicy<K, V>(
  decision: ErrorDecision<K, V>,
  error: unknown,
  record: ConsumerRecord<K, V>,
  attempt: number,
): Promise<ResolvedPolicy<K, V>> {
  const { topic, partition, offset } = record
  const reason = describeError(error).message
  const recordDescription = `for offset ${offset} of ${topic}-${partition}, whose handler failed: ${reason}`
  let policy: ErrorPolicy<K, V>
  try {
    policy = await decision(error, record, attempt)
  } catch (cause) {
    const hint = 'Return a policy from onError. If it throws, the run ends.'
    const metadata = { offset: String(offset) }
    const text = `onError threw (${describeError(cause).message}) ${recordDescription}`
    throw new StratalogError('HANDLER_FAILED', text, { topic, partition, metadata, cause, hint })
  }
  try {
    return resolvePolicy(policy, 'onError(...)')
  } catch (cause) {
    if (!isStratalogError(cause)) throw cause
    const { code, hint } = cause
    const metadata = { ...cause.metadata, offset: String(offset) }
    throw new StratalogError(code, `${cause.message}; ${recordDescription}`, {
      topic,
      partition,
      metadata,
      cause: error,
      hint,
    })
  }
}
