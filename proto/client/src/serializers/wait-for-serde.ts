/** Limits the time that a call waits for an asynchronous serializer or deserializer. */
import { StratalogError } from '@stratalog/proto'
import { AbortScope, throwIfAborted, withAbort } from '@stratalog/proto/waiting'
import { startDeadline } from '../deadline.ts'

export interface SerdeWait {
  readonly topic: string
  /** The remaining time; Infinity = no limit. */
  readonly timeoutMs: number
  readonly timeoutCode: 'DELIVERY_TIMED_OUT' | 'REQUEST_TIMED_OUT'
  readonly signal: AbortSignal | undefined
  /** Returns the error that is being retried, which becomes the cause of a timeout. */
  readonly outage: () => StratalogError | null | undefined
}

/** Runs `work` with a signal that aborts at the timeout. Errors: those of `work`; `timeoutCode`; the signal's reason. */
export async function waitForSerde<T>(wait: SerdeWait, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  throwIfAborted(wait.signal)
  if (wait.timeoutMs <= 0) throw timeoutError(wait)
  using scope = new AbortScope(wait.signal)
  scope.defer(startDeadline(wait.timeoutMs, () => scope.abort(timeoutError(wait))))
  return await withAbort(work(scope.signal), scope.signal)
}

function timeoutError({ topic, timeoutCode, outage }: SerdeWait): StratalogError {
  const cause = outage() ?? undefined
  const reason = cause === undefined ? '' : `, the last error: ${cause.code}: ${cause.message}`
  return new StratalogError(timeoutCode, `timed out waiting for a schema or a validator of ${topic}${reason}`, {
    topic,
    cause,
    hint: 'No record was sent or consumed. Check the schema registry, or raise the timeout to tolerate longer outages.',
  })
}
