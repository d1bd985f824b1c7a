/** Helpers for waits that an AbortSignal cancels with a StratalogError. */
import { StratalogError } from '../stratalog-error.ts'

/** The error for an aborted signal: its reason if that is a StratalogError, otherwise CANCELLED. */
export function abortError(signal: AbortSignal): StratalogError {
  if (signal.reason instanceof StratalogError) return signal.reason
  return new StratalogError('CANCELLED', undefined, { cause: signal.reason })
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw abortError(signal)
}

/** Calls `listener` once when the signal is or becomes aborted. Returns a function that stops listening. */
export function onAbort(signal: AbortSignal | undefined, listener: (error: StratalogError) => void): () => void {
  if (signal === undefined) return () => {}
  const onEvent = (): void => listener(abortError(signal))
  if (signal.aborted) {
    onEvent()
    return () => {}
  }
  signal.addEventListener('abort', onEvent, { once: true })
  return () => signal.removeEventListener('abort', onEvent)
}

/**
 * Settles like the promise, or rejects with {@link abortError} if the signal aborts first. The underlying work
 * continues.
 */
export function withAbort<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  return new Promise<T>((resolve, reject) => {
    const stop = onAbort(signal, reject)
    void promise.then(resolve, reject).finally(stop)
  })
}

/** Resolves after `ms`, or rejects with {@link abortError} if the signal aborts first. Keeps the process alive. */
export function delay(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => {
      stop()
      resolve()
    }, ms)
    const stop = onAbort(signal, (error) => {
      clearTimeout(timer)
      reject(error)
    })
  })
}
