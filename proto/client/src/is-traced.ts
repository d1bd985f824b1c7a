/** Whether a tracing channel has subscribers, on every supported Node version. */

/** Used in place of Node's `TracingChannel`, whose type parameters differ between versions of `@types/node`. */
type EventChannels = Record<'start' | 'end' | 'asyncStart' | 'asyncEnd' | 'error', { readonly hasSubscribers: boolean }>

/** Checks each of the five event channels, because `TracingChannel.hasSubscribers` exists only since Node 20.13. */
export function isTraced(channel: EventChannels): boolean {
  const { start, end, asyncStart, asyncEnd, error } = channel
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  )
}
