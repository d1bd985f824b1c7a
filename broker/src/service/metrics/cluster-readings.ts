/**
 * Metrics of this broker's local view of the cluster: brokers, the controller and the metadata. Sends no peer requests.
 */

import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { MetadataFreshness } from '../../cluster/metadata-freshness.ts'
import { DIFFERENCE_KINDS } from '../../controller/planner/plan.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import { roleOf } from '../../metadata/sites.ts'
import type { PartitionContext } from '../../partition/partition-types.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import { type Reading, reading } from './reading.ts'

export interface ClusterSources {
  readonly brokerId: number
  readonly image: () => MetadataImage
  readonly cluster: Pick<ClusterView, 'liveness' | 'controllerId' | 'differences'>
  readonly freshness: Pick<MetadataFreshness, 'ageMs' | 'isStale'>
  readonly environment: Pick<PartitionContext, 'groups'>
}

export function* clusterReadings({
  brokerId,
  image,
  cluster,
  freshness,
  environment,
}: ClusterSources): Generator<Reading> {
  const { metadataOffset, featureLevel, retainedTopics, brokers, sites } = image()
  const isStandby = roleOf(image(), brokerId) === 'standby'
  for (const [id, { isUp }] of cluster.liveness()) {
    if (id === brokerId) continue
    if (roleOf(image(), id) !== 'standby') yield reading('stratalog_peer_up', Number(isUp), { peer: String(id) })
    // Standby brokers still reach each other while the link between the sites is down.
    else if (!isStandby) yield reading('stratalog_standby_peer_up', Number(isUp), { peer: String(id) })
  }
  const site = brokers.get(brokerId)?.site
  if (site !== undefined) {
    yield reading('stratalog_site_standby', Number(isStandby), { site })
    yield reading('stratalog_site_switching', Number(sites.switch !== null))
  }
  const controllerId = cluster.controllerId()
  yield reading('stratalog_has_controller', Number(controllerId !== null))
  yield reading('stratalog_is_controller', Number(controllerId === brokerId))
  yield reading('stratalog_metadata_offset', metadataOffset)
  const { ageMs, isStale } = freshness
  if (ageMs !== null) yield reading('stratalog_metadata_age_seconds', ageMs / 1000)
  yield reading('stratalog_metadata_stale', Number(isStale))
  const metadataGroup = environment.groups.get(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION))
  if (metadataGroup !== undefined) yield reading('stratalog_metadata_leader_epoch', metadataGroup.leaderEpoch)
  yield reading('stratalog_feature_level', featureLevel)
  for (const kind of controllerId === brokerId ? DIFFERENCE_KINDS : []) {
    for (const isBlocked of [false, true]) {
      const { length } = cluster.differences.filter(
        (each) => each.kind === kind && (each.obstacle !== null) === isBlocked,
      )
      yield reading('stratalog_intent_differences', length, { kind, blocked: String(isBlocked) })
    }
  }
  yield reading('stratalog_deleted_topics', retainedTopics.size)
}
