/**
 * Starts the background work on a broker's logs: retention, the scrubber, which scans for corruption, compaction, and
 * the removal of deleted topics.
 */

import { dirname } from 'node:path'
import { StratalogError } from '@stratalog/proto'
import type { BrokerContext } from '../cluster/broker-context.ts'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import type { HostResources } from '../cluster/host-resources.ts'
import { RetainedTopicReaper } from '../cluster/retained-topic-reaper.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { CompactionThread } from '../log/compaction/compaction-thread.ts'
import { type CompactionEngine, InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import type { RepairPeers } from '../partition/batch-repair.ts'
import { type CompactedPartition, Compactor } from '../replicas/compactor.ts'
import { RetentionLoop } from '../replicas/retention-loop.ts'
import { type ScrubbedReplica, Scrubber } from '../replicas/scrubber.ts'
import { SetAsideDuplicates } from '../replicas/set-aside-duplicates.ts'
import { current } from '../runtime/live.ts'
import type { Teardown } from '../runtime/teardown.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

export interface MaintainedLogs {
  readonly context: BrokerContext
  readonly cluster: ClusterView
  readonly controller: ControllerClient
  readonly resources: HostResources
  readonly repairPeers: RepairPeers
  /** Open replicas, including the metadata log. */
  readonly replicas: () => Iterable<ScrubbedReplica>
  /** Returns the offset, at most `wantedEnd`, below which all queue jobs are finished; 0 if that is unknown. */
  readonly finishedEnd: (partition: TopicIdPartition, wantedEnd: number) => Promise<number>
}

export function startLogMaintenance(options: BrokerCoreOptions, teardown: Teardown, logs: MaintainedLogs): void {
  const { clock, limits, logger, compactionEngine } = options
  const { context, cluster, controller, resources, replicas } = logs
  startRetention(options, teardown, logs)
  const scrubber = new Scrubber({
    replicas,
    clock,
    rate: new TokenBucket(clock, limits.scrubBytesPerSecond),
    isEnabled: () => current(limits.scrubBytesPerSecond) > 0,
    intervalMs: limits.scrubIntervalMs,
  })
  teardown.add('scrubber', () => scrubber.stop())
  const compaction = new Compactor({
    partitions: () => context.registry.all(),
    hasDiskSpace: () => resources.diskSpace.acceptsReplicatedRecords(context.brokerId),
    replicatedEnd: (partition) => cluster.leaderRequests.replicatedEnd(idOf(partition)),
    finishedEnd: (partition, wantedEnd) => logs.finishedEnd(idOf(partition), wantedEnd),
    engine: compactionEngine,
    clock,
    rate: new TokenBucket(clock, limits.compactionBytesPerSecond),
    backoffMs: limits.compactionBackoffMs,
    mapBytesMax: limits.compactionMapBytes,
    logger,
  })
  teardown.add('compaction', () => compaction.stop())
  const reaper = new RetainedTopicReaper(context, controller, resources.diskSpace)
  teardown.add('deleted topics', () => reaper.close())
  teardown.add(
    'disk space events',
    cluster.onChange(() => reaper.onClusterChange()),
  )
}

function startRetention(
  { clock, limits, fileSystem, topicsDirectory, logger }: BrokerCoreOptions,
  teardown: Teardown,
  { context: { registry }, cluster, resources, repairPeers: peers, finishedEnd }: MaintainedLogs,
): void {
  const retention = new RetentionLoop(
    () => registry.all(),
    clock,
    limits.retentionCheckMs,
    (partition) => cluster.leaderRequests.leaderLogStart(idOf(partition)),
    (partition, wantedEnd) => finishedEnd(idOf(partition), wantedEnd),
  )
  resources.startReclaimingSpace({
    setAsideDuplicates: new SetAsideDuplicates({ fileSystem, dataDirectory: dirname(topicsDirectory), peers, logger }),
    runRetention: () => retention.start(),
    fetchStatuses: () => cluster.partitionStatuses(),
    replicaOf: (...name) => {
      const found = registry.get(...name)
      return found instanceof StratalogError ? null : found
    },
  })
  teardown.add('retention', () => retention.stop())
}

function idOf({ topicId, partition }: Pick<CompactedPartition, 'topicId' | 'partition'>): TopicIdPartition {
  return { topicId: topicId.toString('hex'), partition }
}

/** Compaction runs in a worker thread if one is available, otherwise on the main thread. */
export function openCompactionEngine(teardown: Teardown): CompactionEngine {
  const thread = CompactionThread.create()
  if (thread === null) return new InlineCompactionEngine()
  teardown.add('compaction thread', () => thread.close())
  return thread
}
