/**
 * Sends a call that any broker can handle. Brokers are tried in turn: the next starts as soon as one fails or is slow
 * to respond, and the first response wins.
 *
 * Invariant: a mutating call runs on at most one broker, although several connection attempts may be in progress. Once
 * sent, the call is retried on another broker only if the first broker certainly did not execute it.
 */
import { StratalogError } from '@stratalog/proto'
import { onAbort } from '@stratalog/proto/waiting'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import { unreachableHint } from './call-error.ts'
import type { CallFailure } from './unary-call.ts'

export type CallOutcome<T> = { readonly response: T } | CallFailure

/**
 * Sends the call to one broker. Never rejects.
 * @param mayBegin called once when connected. If it returns false, the attempt ends without sending anything.
 */
export type Attempt<T> = (
  broker: BrokerAddress,
  signal: AbortSignal,
  mayBegin: () => boolean,
) => Promise<CallOutcome<T>>

export interface AnyBrokerOptions {
  /** Whether it is safe for several brokers to execute the call. */
  readonly repeatable: boolean
  readonly mayTryAnother: (failure: CallFailure) => boolean
  readonly signal: AbortSignal
}

/** Time without a response after which the next broker is tried in parallel. */
const NEXT_BROKER_DELAY_MS = 400

/** @param brokers in the order to try them; not empty, and without duplicates. */
export function callAnyBroker<T>(
  brokers: readonly BrokerAddress[],
  attempt: Attempt<T>,
  options: AnyBrokerOptions,
): Promise<CallOutcome<T> & { readonly broker?: BrokerAddress }> {
  const { repeatable, mayTryAnother, signal } = options
  const otherAttempts = new AbortController()
  const stopListening = onAbort(signal, (error) => otherAttempts.abort(error))
  return new Promise((resolve) => {
    let nextIndex = 0
    let runningCount = 0
    let hasBegun = false
    let isDone = false
    let failure: CallFailure | null = null
    const unreachableBrokers = new Map<BrokerAddress, StratalogError>()
    let timer: NodeJS.Timeout | undefined
    const finish = (outcome: CallOutcome<T>, broker?: BrokerAddress): void => {
      isDone = true
      clearTimeout(timer)
      stopListening()
      // Abort only if needed, because creating an error is expensive and most calls use a single broker.
      if (runningCount > 0) otherAttempts.abort(new StratalogError('CANCELLED', 'another broker has responded'))
      resolve(broker === undefined ? outcome : { ...outcome, broker })
    }
    const mayBegin = (): boolean => {
      if (isDone || (hasBegun && !repeatable)) return false
      hasBegun = true
      return true
    }
    const startNext = (): void => {
      clearTimeout(timer)
      const broker = brokers[nextIndex]
      if (isDone || broker === undefined || (hasBegun && !repeatable)) return
      nextIndex++
      runningCount++
      if (nextIndex < brokers.length) timer = setTimeout(startNext, NEXT_BROKER_DELAY_MS)
      void run(broker)
    }
    const run = async (broker: BrokerAddress): Promise<void> => {
      const outcome = await attempt(broker, otherAttempts.signal, mayBegin)
      runningCount--
      if (isDone) return
      if ('response' in outcome) {
        finish(outcome, broker)
        return
      }
      // CANCELLED without an aborted signal means that `mayBegin` declined the attempt. The call has not failed.
      if (outcome.error.code !== 'CANCELLED' || signal.aborted) {
        failure = outcome
        if (!outcome.sent) unreachableBrokers.set(broker, outcome.error)
        if (!mayTryAnother(outcome)) {
          finish(outcome)
          return
        }
        if (outcome.sent) hasBegun = false
      }
      startNext()
      if (runningCount > 0) return
      const lastFailure = failure ?? { error: new StratalogError('BROKER_NOT_AVAILABLE'), sent: false }
      finish(
        unreachableBrokers.size === brokers.length
          ? allUnreachableFailure(unreachableBrokers, lastFailure)
          : lastFailure,
      )
    }
    startNext()
  })
}

/**
 * Builds an error that lists every broker with its failure, because any of them may be the one that the user expected
 * to reach.
 */
function allUnreachableFailure(
  errors: ReadonlyMap<BrokerAddress, StratalogError>,
  lastFailure: CallFailure,
): CallFailure {
  if (errors.size < 2) return lastFailure
  const reasons = Array.from(errors, ([broker, { cause, message }]) => {
    const reason = cause instanceof Error && cause.message !== '' ? cause.message : message
    return `${formatAddress(broker)} (${reason})`
  })
  const text = `none of ${errors.size} brokers can be reached: ${reasons.join(', ')}`
  // A retry is worthwhile if any of the brokers may merely be down.
  const areAllUntrusted = [...errors.values()].every(({ code }) => code === 'BROKER_NOT_TRUSTED')
  const hint = unreachableHint(Array.from(errors.values(), ({ cause }) => cause))
  const error = areAllUntrusted
    ? new StratalogError('BROKER_NOT_TRUSTED', text, { cause: lastFailure.error, hint: lastFailure.error.hint })
    : new StratalogError('BROKER_NOT_AVAILABLE', text, { cause: lastFailure.error, hint })
  return { error, sent: false }
}
