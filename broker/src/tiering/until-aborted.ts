/** Ends the wait for work that cannot be cancelled, such as a request to another broker, so that a shutdown is prompt. */
import { StratalogError } from '@stratalog/proto'

/** Rejects with SHUTTING_DOWN once the signal has aborted. The work continues, and its outcome is then ignored. */
export function untilAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new StratalogError('SHUTTING_DOWN'))
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    void work.then(resolve, reject).then(() => signal.removeEventListener('abort', abort))
  })
}
