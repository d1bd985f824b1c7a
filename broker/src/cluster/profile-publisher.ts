/** Keeps this broker's `broker.host` and its profile in the metadata. */

import { isDeepStrictEqual } from 'node:util'
import { isStratalogError } from '@stratalog/proto'
import type { BrokerProfile } from '../config/shared-settings.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { waitAtMost } from '../runtime/clock.ts'
import { CoalescedTask } from '../runtime/coalesced-task.ts'
import type { BrokerContext } from './broker-context.ts'

const RETRY_INTERVAL_MS = 2000
/** A start waits this long, so that the first topics are already placed and configured accordingly. */
const START_WAIT_MS = 2000

/**
 * @param hostName empty for none.
 * @returns a function that stops publishing.
 */
export async function startProfilePublisher(
  { brokerId, clock, image, logger }: Pick<BrokerContext, 'brokerId' | 'clock' | 'image' | 'logger'>,
  controller: Pick<ControllerClient, 'nameBrokerHost' | 'configureBroker' | 'onChange'>,
  { hostName, profile }: { readonly hostName: string; readonly profile: BrokerProfile },
): Promise<() => void> {
  let cancelRetry = (): void => undefined
  let isStopped = false
  const publish = new CoalescedTask(async () => {
    const stored = image().brokers.get(brokerId)
    if (isStopped || stored === undefined) return
    try {
      // The name comes first, because the planner takes a profile as the sign that the broker's host is known.
      if ((stored.hostName ?? '') !== hostName) await controller.nameBrokerHost(brokerId, hostName)
      if (!isDeepStrictEqual(stored.profile, profile)) await controller.configureBroker(brokerId, profile)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      logger.info({ code: error.code }, "this broker's settings are not stored in the metadata yet")
      cancelRetry()
      if (!isStopped) cancelRetry = clock.schedule(RETRY_INTERVAL_MS, () => void publish.run())
    }
  })
  const stopListening = controller.onChange(() => void publish.run())
  await waitAtMost(clock, START_WAIT_MS, publish.run())
  return () => {
    isStopped = true
    stopListening()
    cancelRetry()
  }
}
