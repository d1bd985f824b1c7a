/**
 * Keeps this broker's `broker.host` in the metadata. It is not part of the registration, because a running broker must
 * add it when the feature level is raised.
 */
import { isStratalogError } from '@stratalog/proto'
import { featureGate } from '../config/feature-levels.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { waitAtMost } from '../runtime/clock.ts'
import { CoalescedTask } from '../runtime/coalesced-task.ts'
import type { BrokerContext } from './broker-context.ts'

const CHECK_INTERVAL_MS = 2000
/** A start waits this long, so that the first topics are already placed by the name. */
const START_WAIT_MS = 2000

/**
 * @param hostName empty for none.
 * @returns a function that stops the retries.
 */
export async function startHostNaming(
  { brokerId, clock, image, logger }: Pick<BrokerContext, 'brokerId' | 'clock' | 'image' | 'logger'>,
  controller: Pick<ControllerClient, 'nameBrokerHost'>,
  hostName: string,
): Promise<() => void> {
  const features = featureGate(() => image().featureLevel)
  const isStored = (): boolean => (image().brokers.get(brokerId)?.hostName ?? '') === hostName
  if (isStored()) return () => undefined
  const store = new CoalescedTask(async () => {
    if (isStored() || !features.allows('host-names')) return
    await controller.nameBrokerHost(brokerId, hostName).catch((error: unknown) => {
      if (!isStratalogError(error)) throw error
      logger.info({ code: error.code }, 'broker.host is not stored yet')
    })
  })
  await waitAtMost(clock, START_WAIT_MS, store.run())
  const stop = clock.every(CHECK_INTERVAL_MS, () => (isStored() ? stop() : void store.run()))
  return stop
}
