/** Checks that the standby site could serve the cluster, before a switch to it starts. */

import { StratalogError } from '@stratalog/proto'
import type { BrokerStatus, PartitionStatus } from '../../cluster/cluster-types.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf, replicaOfPartition } from '../../metadata/metadata-image.ts'
import { standbySiteBrokers } from '../../metadata/sites.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import { formatSize } from '../format-text.ts'
import { isDown } from '../health/partition-causes.ts'

export interface SwitchCheckOptions {
  readonly image: () => MetadataImage
  readonly cluster: Pick<ClusterView, 'brokerStatuses' | 'partitionStatuses'>
  /** Null if the broker has no bucket. */
  readonly tiering: Pick<Tiering, 'probeCluster'> | null
}

/** Errors: INVALID_REQUEST if a broker of the site lacks the bucket or disk space. */
export async function assertSiteCanServe(options: SwitchCheckOptions, site: string): Promise<void> {
  const [brokers, partitions] = await Promise.all([
    options.cluster.brokerStatuses(),
    options.cluster.partitionStatuses(),
  ])
  const image = options.image()
  const stayingIds = brokerIdsOf(standbySiteBrokers(image).filter(({ isDecommissioning }) => !isDecommissioning))
  const targets = brokers.filter((broker) => stayingIds.includes(broker.brokerId) && !isDown(broker))
  const isTiered = partitions.some(({ log }) => log?.tiers !== undefined)
  const refusal = (isTiered ? await bucketRefusal(options, targets) : null) ?? spaceRefusal(image, partitions, targets)
  if (refusal === null) return
  const details = { hint: refusal.hint, metadata: { field: 'site' } }
  throw new StratalogError('INVALID_REQUEST', `site ${site} cannot become the active one: ${refusal.reason}`, details)
}

interface Refusal {
  readonly reason: string
  readonly hint: string
}

async function bucketRefusal(
  { tiering }: SwitchCheckOptions,
  targets: readonly BrokerStatus[],
): Promise<Refusal | null> {
  const hint = 'Give all brokers the same remote.storage.url, and restart them.'
  const lacking = targets.find(({ report }) => report?.profile?.bucket === '')
  if (lacking !== undefined)
    return { reason: `topics are tiered, but broker ${lacking.brokerId} has no remote.storage.url`, hint }
  for (const { brokerId, error } of (await tiering?.probeCluster()) ?? []) {
    if (error !== null && brokerIdsOf(targets).includes(brokerId))
      return { reason: `topics are tiered, but broker ${brokerId} cannot use the bucket: ${error.message}`, hint }
  }
  return null
}

/** Assumes that the replicas which the site lacks are spread evenly over the brokers that can take them. */
function spaceRefusal(
  image: MetadataImage,
  partitions: readonly PartitionStatus[],
  targets: readonly BrokerStatus[],
): Refusal | null {
  const neededBytes = new Map<number, number>()
  for (const { topicId, partition, log } of partitions) {
    const assigned = image.topicsById.get(topicId)?.partitions[partition]
    if (assigned === undefined) continue
    const freeIds = brokerIdsOf(targets).filter((id) => replicaOfPartition(assigned, id) === undefined)
    const missingCount = (assigned.target ?? assigned.replicas).length - (targets.length - freeIds.length)
    const share = Math.min(1, Math.max(0, missingCount) / freeIds.length) * (log?.logBytes ?? 0)
    for (const id of freeIds) neededBytes.set(id, (neededBytes.get(id) ?? 0) + share)
  }
  for (const { brokerId, report } of targets) {
    const { freeBytes = Number.POSITIVE_INFINITY, brokerCount = 1 } = report?.disk ?? {}
    const bytes = Math.round(neededBytes.get(brokerId) ?? 0)
    if (bytes <= freeBytes / brokerCount) continue
    const reason = `broker ${brokerId} needs ${formatSize(bytes)} for further replicas, but has ${formatSize(freeBytes / brokerCount)} free`
    return { reason, hint: 'Add disk space or brokers in that site, or lower the retention.' }
  }
  return null
}
