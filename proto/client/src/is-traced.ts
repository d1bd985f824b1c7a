/** Whether a tracing channel has subscribers, on every supported Node version. */
import type { TracingChannel } from 'node:diagnostics_channel'

/** A tracing channel has its own `hasSubscribers` only from Node 20.13 on. */
export function isTraced<Store, Context extends object>(channel: TracingChannel<Store, Context>): boolean {
  const { start, end, asyncStart, asyncEnd, error } = channel
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  )
}
