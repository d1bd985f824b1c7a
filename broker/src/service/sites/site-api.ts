/** Describes the sites, and starts a switch. Any broker serves these requests. */

import type { SiteDescription, SiteStatus } from '@stratalog/proto'
import type { BrokerStatus } from '../../cluster/cluster-types.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { roleOf, standbySiteOf } from '../../metadata/sites.ts'
import { unreachableSinceByBroker } from '../health/broker-problems.ts'
import { isDown } from '../health/partition-causes.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { userOf } from '../user-of.ts'
import { metadataStandby, partitionStandby, summarizeLag } from './standby-lag.ts'
import { assertSiteCanServe } from './switch-checks.ts'
import { switchProgress } from './switch-progress.ts'

export class SiteApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** Needs neither a controller nor leaders: the lag that they would report is then unknown. */
  async describe(context: RequestContext): Promise<SiteStatus> {
    const { access, brokerId, cluster } = this.#broker
    access.assertOnCluster(context, 'describe')
    // The caller may have started a switch through another broker.
    await cluster.catchUpMetadata()
    const [brokers, partitions, quorum] = await Promise.all([
      cluster.brokerStatuses(),
      cluster.partitionStatuses(),
      nullOnError(cluster.quorum()),
    ])
    const image = this.#broker.image()
    const standbySite = standbySiteOf(image)
    const names = [image.sites.active, standbySite].filter((name) => name !== null)
    const standbys = partitions.map((status) => partitionStandby(image, status))
    return {
      brokerId,
      sites: names.map((name) => describeSite(image, name, brokers)),
      standby: standbySite === null ? null : summarizeLag(standbys, metadataStandby(image, quorum)),
      switch: switchProgress(image, brokers, partitions, quorum !== null),
    }
  }

  /** Resolves when the switch has started. The active controller completes it. */
  async switch(context: RequestContext, site: string): Promise<void> {
    const { access, controller, image } = this.#broker
    access.assertOnCluster(context, 'alter')
    // A reversal must always be possible.
    if (image().sites.switch === null && site === standbySiteOf(image())) await assertSiteCanServe(this.#broker, site)
    await controller().changeAs(userOf(context), () => controller().switchSite(site))
  }
}

function describeSite(image: MetadataImage, name: string, brokers: readonly BrokerStatus[]): SiteDescription {
  const isActive = name === image.sites.active
  const members = brokers.filter(({ brokerId }) => (roleOf(image, brokerId) === 'active') === isActive)
  const lostAtMs = unreachableSinceByBroker(brokers)
  const lossTimes = members.flatMap(({ brokerId }) => lostAtMs.get(brokerId) ?? [])
  return {
    name,
    isActive,
    brokerIds: members.map(({ brokerId }) => brokerId),
    unreachableBrokerIds: members.filter(isDown).map(({ brokerId }) => brokerId),
    unreachableSinceAtMs: members.every(isDown) && lossTimes.length > 0 ? Math.round(Math.max(...lossTimes)) : null,
  }
}
