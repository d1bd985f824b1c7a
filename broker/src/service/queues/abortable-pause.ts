/** A delay that an abort signal cuts short. */
import { withResolvers } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'

/** Resolves after `pauseMs`, or as soon as `signal` is aborted. Never rejects. */
export async function abortablePause(clock: Clock, pauseMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  const { promise, resolve } = withResolvers<void>()
  const cancel = clock.schedule(pauseMs, resolve)
  const end = (): void => resolve()
  signal.addEventListener('abort', end, { once: true })
  await promise
  cancel()
  signal.removeEventListener('abort', end)
}
