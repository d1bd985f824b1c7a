/** Prints one line when a connection is lost and one when it is restored, but none for each reconnection attempt. */
import type { GroupSubscription, Subscription } from '@stratalog/consumer'
import { writeDiagnostic } from '../output/standard-streams.ts'
import type { ConsumeOptions } from './consume-request.ts'

/** Writes to standard error, unless `--quiet` is given. */
export function log({ quiet }: ConsumeOptions, text: string): void {
  if (!quiet) writeDiagnostic(text)
}

/**
 * @param stalled is aborted when no broker has responded for the consumer's `stallTimeoutMs`. With `--follow`, the
 * command waits instead.
 */
export function printConnectionEvents(
  subscription: Pick<Subscription, 'on'> | Pick<GroupSubscription, 'on'>,
  options: ConsumeOptions,
  stalled: AbortController,
): void {
  const disconnectedBrokers = new Set<string>()
  subscription.on('disconnected', ({ broker, error }) => {
    if (disconnectedBrokers.has(broker)) return
    disconnectedBrokers.add(broker)
    log(options, `lost ${broker}${error === null ? '' : `: ${error.message}`}; trying again\n`)
  })
  subscription.on('connected', ({ broker }) => {
    const isReconnected = disconnectedBrokers.delete(broker)
    if (isReconnected || disconnectedBrokers.size > 0)
      log(options, `reading from ${broker}${isReconnected ? ' again' : ''}\n`)
  })
  subscription.on('stalled', ({ error }) =>
    options.follow ? log(options, `${error.message}\n`) : stalled.abort(error),
  )
}
