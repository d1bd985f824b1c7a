/** A delay that an abort signal cuts short. */
import { whenAborted } from '@stratalog/proto/waiting'
import type { Clock } from '../../runtime/clock.ts'

/** Resolves after `pauseMs`, or as soon as `signal` is aborted. Never rejects. */
export async function abortablePause(clock: Clock, pauseMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const cancel = clock.schedule(pauseMs, resolve)
  const stopListening = whenAborted(signal, () => resolve())
  await promise
  cancel()
  stopListening()
}
