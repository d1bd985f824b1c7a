/** Computes how many more failures the cluster tolerates. Pure. */

import type { FailureTolerance } from '@stratalog/proto/http-api'
import type { BrokerStatus, PartitionStatus, QuorumStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import { quorumOf } from '../../controller/commands.ts'
import { failureDomainOf } from '../../controller/failure-domains.ts'
import { isLocated, membersOf } from '../../controller/intent.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf, replicaOnBroker } from '../../metadata/metadata-image.ts'
import { possibleVoterSets } from '../../metadata/promotions.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import { hasBlockedDisk, hasFullDisk, isDown } from './partition-causes.ts'

/**
 * Returns the most failures, whichever they are, that leave every partition and the metadata log a majority of voters
 * that are in sync. Each membership that a Raft group may have counts, so the result errs on the low side.
 *
 * @param quorum null if the active controller has not responded.
 */
export function toleranceOf(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  quorum: QuorumStatus | null,
): FailureTolerance {
  const isWorking = (broker: BrokerStatus): boolean =>
    !isDown(broker) && !hasFullDisk(broker) && !hasBlockedDisk(broker)
  const workingIds = new Set(brokerIdsOf(brokers.filter(isWorking)))
  const domains = new Map(Array.from(image.brokers.values(), (each) => [each.brokerId, failureDomainOf(each)]))
  const locatedIds = new Set(brokerIdsOf([...image.brokers.values()].filter((each) => isLocated(each))))
  const hostOf = (brokerId: number): string => domains.get(brokerId)?.host ?? ''
  const zoneOf = (brokerId: number): string => domains.get(brokerId)?.rack || hostOf(brokerId)
  const tolerance = {
    brokers: Number.POSITIVE_INFINITY,
    hosts: Number.POSITIVE_INFINITY,
    zones: Number.POSITIVE_INFINITY,
  }
  const addGroup = (members: readonly ReplicaStatus[], assignments: readonly (readonly ReplicaId[])[]): void => {
    const voters = members.filter(({ role }) => role === 'leader' || role === 'voter')
    const inSync = voters.filter(({ brokerId, isLive, isCaughtUp }) => isLive && isCaughtUp && workingIds.has(brokerId))
    for (const replicas of [voters, ...assignments]) {
      const ids = brokerIdsOf(
        replicas.filter((each) => replicaOnBroker(inSync, each.brokerId)?.generation === each.generation),
      )
      const spareCount = Math.max(0, ids.length - quorumOf(replicas.length))
      tolerance.brokers = Math.min(tolerance.brokers, spareCount)
      // A broker that has yet to report its host may fail with any other.
      const located = ids.filter((brokerId) => locatedIds.has(brokerId))
      const locatedSpareCount = spareCount - (ids.length - located.length)
      tolerance.hosts = Math.min(tolerance.hosts, tolerableCount(located.map(hostOf), locatedSpareCount))
      tolerance.zones = Math.min(tolerance.zones, tolerableCount(located.map(zoneOf), locatedSpareCount))
    }
  }
  addGroup(quorum?.voters ?? [], [image.controllers])
  for (const { topicId, partition, replicas } of partitions) {
    const assigned = image.topicsById.get(topicId)?.partitions[partition]
    if (assigned !== undefined) addGroup(replicas, possibleVoterSets(assigned))
  }
  return { ...tolerance, zones: membersOf(image).some(({ rack }) => rack !== '') ? tolerance.zones : null }
}

/** How many of the domains may fail, the largest first, if `spareCount` replicas may. */
function tolerableCount(replicaDomains: readonly string[], spareCount: number): number {
  const sizes = [...new Set(replicaDomains)].map((domain) => replicaDomains.filter((each) => each === domain).length)
  let lostCount = 0
  return sizes
    .sort((left, right) => right - left)
    .filter((size) => {
      lostCount += size
      return lostCount <= spareCount
    }).length
}
