/** Prints one line when a connection is lost and one when it is restored, but none for each reconnection attempt. */
import type { StratalogError } from '@stratalog/client'
import type { GroupSubscription, Subscription } from '@stratalog/consumer'

/** @param onStalled called when no broker has responded for the consumer's `stallTimeoutMs`. */
export function printConnectionEvents(
  subscription: Pick<Subscription, 'on'> | Pick<GroupSubscription, 'on'>,
  log: (line: string) => void,
  onStalled: (error: StratalogError) => void,
): void {
  const disconnectedBrokers = new Set<string>()
  subscription.on('disconnected', ({ broker, error }) => {
    if (disconnectedBrokers.has(broker)) return
    disconnectedBrokers.add(broker)
    log(`lost ${broker}${error === null ? '' : `: ${error.message}`}; trying again\n`)
  })
  subscription.on('connected', ({ broker }) => {
    const isReconnected = disconnectedBrokers.delete(broker)
    if (isReconnected || disconnectedBrokers.size > 0) log(`reading from ${broker}${isReconnected ? ' again' : ''}\n`)
  })
  subscription.on('stalled', ({ error }) => onStalled(error))
}
