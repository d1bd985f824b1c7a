/** Whether a tracing channel has subscribers, on every supported Node version. */
import type { TracingChannel } from 'node:diagnostics_channel'

/** Checks each of the five event channels, because `TracingChannel.hasSubscribers` exists only since Node 20.13. */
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
