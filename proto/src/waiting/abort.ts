/** Helpers for waits that an AbortSignal cancels with a StratalogError. */
import type { ErrorName } from '../error-codes.ts'
import { StratalogError } from '../stratalog-error.ts'
import { startTimer } from './timer.ts'

/** The error for an aborted signal: its reason if that is a StratalogError, otherwise CANCELLED. */
export function abortError(signal: AbortSignal): StratalogError {
  if (signal.reason instanceof StratalogError) return signal.reason
  return new StratalogError('CANCELLED', undefined, { cause: signal.reason })
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw abortError(signal)
}

/**
 * Calls `listener` once when the signal aborts, or immediately if it has. Returns a function that stops listening.
 * It creates no error, so it suits signals that abort at the end of every request.
 */
export function whenAborted(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener()
  else signal?.addEventListener('abort', listener, { once: true })
  return () => signal?.removeEventListener('abort', listener)
}

/** Like {@link whenAborted}, but the listener receives the {@link abortError}. */
export function onAbort(signal: AbortSignal | undefined, listener: (error: StratalogError) => void): () => void {
  return whenAborted(signal, () => listener(abortError(signal!)))
}

/**
 * Settles like the promise, or rejects if the signal aborts first. The underlying work continues.
 * @param code the code of that error; default: the error is the {@link abortError}.
 */
export function withAbort<T>(promise: Promise<T>, signal: AbortSignal | undefined, code?: ErrorName): Promise<T> {
  if (signal === undefined) return promise
  return new Promise<T>((resolve, reject) => {
    const stop = whenAborted(signal, () => reject(code === undefined ? abortError(signal) : new StratalogError(code)))
    void promise.then(resolve, reject).finally(stop)
  })
}

/** Resolves after `ms`, or rejects with {@link abortError} if the signal aborts first. Keeps the process alive. */
export function delay(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const cancel = startTimer(ms, () => {
      stop()
      resolve()
    })
    const stop = onAbort(signal, (error) => {
      cancel()
      reject(error)
    })
  })
}

/** A controller that also aborts with the {@link abortError} of any of the given signals, until it is disposed. */
export class AbortScope extends AbortController implements Disposable {
  readonly #cleanUps: (() => void)[]

  constructor(...signals: readonly (AbortSignal | undefined)[]) {
    super()
    this.#cleanUps = signals.map((signal) => onAbort(signal, (error) => this.abort(error)))
  }

  /** Calls `cleanUp` on disposal, for example to cancel a timer. */
  defer(cleanUp: () => void): void {
    this.#cleanUps.push(cleanUp)
  }

  [Symbol.dispose](): void {
    for (const cleanUp of this.#cleanUps) cleanUp()
  }
}
