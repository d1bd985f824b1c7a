/**
 * Keeps delivered jobs locked while an asynchronous deserializer loads them. Jobs that cannot be loaded are returned to
 * the broker, so an unavailable registry never costs a job an attempt.
 */
import { onAbort } from '@stratalog/client'
import type { JobStreamContext } from './job.ts'
import type { HeldJob } from './job-locks.ts'
import type { JobMessage } from './job-messages.ts'

export interface JobLoading {
  /** Any of them returns the jobs to the broker immediately. */
  readonly signals: readonly (AbortSignal | undefined)[]
  /** Infinity = no limit. */
  readonly timeoutMs: number
  /** Loading does not finish before this promise resolves, which keeps deliveries in order. */
  readonly after?: Promise<void>
}

/** Resolves with the jobs that are still locked. Errors: those of `JobValues.load`. */
export async function loadTakenJobs<T>(
  { stream, values }: JobStreamContext<T>,
  messages: readonly JobMessage[],
  { signals, timeoutMs, after }: JobLoading,
): Promise<JobMessage[]> {
  const locked = new Map<JobMessage, HeldJob>()
  for (const message of messages) {
    const held = { delivery: message.delivery!, lose: () => void locked.delete(message) }
    locked.set(message, held)
    stream.hold(held)
  }
  const release = (): JobMessage[] => {
    const released = [...locked.keys()]
    for (const held of locked.values()) stream.release(held)
    locked.clear()
    return released
  }
  const controller = new AbortController()
  const giveBack = (reason: unknown): void => {
    for (const message of release()) void stream.giveBack(message)
    controller.abort(reason)
  }
  const listenerRemovers = signals.map((signal) => onAbort(signal, giveBack))
  try {
    await values.load(messages, controller.signal, timeoutMs)
    await after
    controller.signal.throwIfAborted()
    return release()
  } catch (error) {
    giveBack(error)
    throw error
  } finally {
    for (const removeListener of listenerRemovers) removeListener()
  }
}
