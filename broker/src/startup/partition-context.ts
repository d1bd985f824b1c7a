/** Creates the caches, limiters and Raft scheduling that all partitions of a broker share. */

import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { toBrokerId } from '@stratalog/proto'
import type { HostResources } from '../cluster/host-resources.ts'
import { memoryShare } from '../config/memory-limit.ts'
import { CommitLoop } from '../log/commit-loop.ts'
import { Journal } from '../log/journal/journal.ts'
import { JOURNAL_LIMITS } from '../log/journal/journal-limits.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { SharedRecoveryPoints } from '../log/shared-recovery-points.ts'
import { TailCacheBudget } from '../log/tail-cache.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { ColdReads } from '../partition/cold-path.ts'
import { FilePreparation } from '../partition/file-preparation.ts'
import type { MatchOutline } from '../partition/log-outline.ts'
import type { PartitionContext } from '../partition/partition-types.ts'
import { ProducerBudget } from '../partition/producer-budget.ts'
import { CONCURRENT_LOOKUPS_MAX } from '../partition/read-path.ts'
import { directoryTopicId, isUnwritten, listDirectory } from '../partition/replica-directory.ts'
import { SequenceGaps } from '../partition/sequence-gaps.ts'
import { BrokerTraffic } from '../partition/traffic.ts'
import { DormantGroups } from '../replication/dormant-groups.ts'
import { ElectionLimiter } from '../replication/election-limiter.ts'
import { FlushedEndRecorder } from '../replication/flushed-end-recorder.ts'
import { PersistBacklog } from '../replication/persist-backlog.ts'
import { LOST_JOURNAL, type RaftGroupStateStore, raftGroupKey } from '../replication/raft-group-state-store.ts'
import { RaftGroupTable } from '../replication/raft-group-table.ts'
import { RaftMeters } from '../replication/raft-meters.ts'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { Histogram } from '../runtime/histogram.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { TickLoop } from '../runtime/tick-loop.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

/** The journal takes at most this share of the free disk space. */
const FREE_SPACE_SHARE_MAX = 0.1

const RAFT_TICK_MS = 100

/** The components and callbacks that the broker core contributes to the context. */
export interface PartitionContextParts
  extends Pick<PartitionContext, 'groupStates' | 'onReplicaLost' | 'onLeadership'>,
    Required<Pick<PartitionContext, 'transactionalReplicas' | 'repairPeers' | 'validateSchemas'>> {
  readonly image: () => MetadataImage
  readonly isHeld: (topic: string) => boolean
  readonly matchOutline: MatchOutline
  readonly remoteBrokers: () => ReadonlySet<number>
  readonly resources: HostResources
  /** Returns undefined if the broker has no bucket. */
  readonly coldReads: () => ColdReads | undefined
}

export function createPartitionContext(options: BrokerCoreOptions, parts: PartitionContextParts): PartitionContext {
  const { resources, groupStates, onReplicaLost, onLeadership, transactionalReplicas } = parts
  const { clock, random, logger, limits, network } = options
  const { files: fileSystem, diskSpace } = resources
  const { memoryLimitBytes } = limits
  const ticks = new TickLoop(clock, RAFT_TICK_MS)
  const openFiles = new OpenFileCache({
    fileSystem,
    openFilesMax: limits.openFilesMax,
    indexBytesMax: limits.indexCacheBytes,
  })
  const dormant = new DormantGroups(ticks, () => groupStates.count, limits.awakeGroupsMax)
  const flusher = new Semaphore(fileSystem.queuesSyncs ? Number.POSITIVE_INFINITY : limits.flushConcurrencyMax, {
    clock,
    times: new Histogram(),
  })
  const commitLoop = new CommitLoop({ defer: options.defer, flushMessages: () => network.flush?.() })
  return {
    commitLoop,
    brokerId: toBrokerId(options.identity().brokerId),
    fileSystem,
    flusher,
    journal: createJournal(options, { fileSystem, flusher, groupStates, commitLoop }),
    openFiles,
    sharedPoints: new SharedRecoveryPoints(options.topicsDirectory, openFiles),
    tailCaches: new TailCacheBudget(limits.tailCacheBytes),
    lookups: new Semaphore(CONCURRENT_LOOKUPS_MAX),
    proposedKeyBudget: new ByteBudget(options.keyIndex.cacheBytes),
    groupStates,
    groups: new RaftGroupTable(clock),
    elections: new ElectionLimiter(groupStates.writeStall),
    ticks,
    dormant,
    filePreparation: new FilePreparation(ticks, () => !dormant.isEnabled && diskSpace.level.level === 'ample'),
    flushedEnds: new FlushedEndRecorder(clock, groupStates.writeStall),
    meters: new RaftMeters(clock),
    diskSpace,
    transport: network,
    random,
    disks: resources.diskHealth,
    persistBacklog: new PersistBacklog(memoryShare('persistBacklog', memoryLimitBytes)),
    acknowledgesAheadOfDisk: true,
    producerBudget: new ProducerBudget(memoryShare('producers', memoryLimitBytes), clock),
    decompressedBytesMax: memoryShare('decompressedBatch', memoryLimitBytes),
    sequenceGaps: new SequenceGaps(clock),
    catchUpThrottle: new TokenBucket(clock, limits.catchUpBytesPerSecond),
    standbyThrottle: new TokenBucket(clock, limits.catchUpBytesPerSecond),
    onReplicaLost,
    remoteBrokers: parts.remoteBrokers,
    repairPeers: parts.repairPeers,
    matchOutline: parts.matchOutline,
    coldReads: parts.coldReads,
    validateSchemas: parts.validateSchemas,
    isBeingRestored: (topic) => parts.isHeld(topic),
    onLeadership,
    transactionalReplicas,
    traffic: new BrokerTraffic(),
    internalTraffic: new BrokerTraffic(),
    limits: limits.partition,
    logger,
  }
}

function createJournal(
  { allowJournal, topicsDirectory, clock, sleep = setTimeout, randomBytes, limits, logger }: BrokerCoreOptions,
  {
    fileSystem,
    flusher,
    groupStates,
    commitLoop,
  }: Pick<PartitionContext, 'fileSystem' | 'flusher' | 'groupStates' | 'commitLoop'>,
): Journal | undefined {
  if (allowJournal === undefined) return undefined
  return new Journal({
    fileSystem,
    topicsDirectory,
    flusher,
    clock,
    randomBytes,
    commitLoop,
    sleep,
    limits: limits.journal,
    userCountMax: limits.openFilesMax / 2,
    prepare: async () => {
      const freeBytes = (await fileSystem.space?.(topicsDirectory))?.freeBytes ?? Number.POSITIVE_INFINITY
      if ((limits.journal ?? JOURNAL_LIMITS).capacityBytes > freeBytes * FREE_SPACE_SHARE_MAX) return false
      await allowJournal()
      return true
    },
    onCorrupt: async (directory) =>
      markLostJournal(
        groupStates,
        directory === undefined ? groupStates.keys() : await groupKeysOf(fileSystem, directory),
      ),
    findAbsentReplica: async () => {
      const present = new Set([raftGroupKey(METADATA_TOPIC_ID, 0)])
      for (const name of await listDirectory(fileSystem, topicsDirectory))
        for (const key of await groupKeysOf(fileSystem, join(topicsDirectory, name))) present.add(key)
      return groupStates.keys().find((key) => !present.has(key) && !isUnwritten(groupStates.get(key))) ?? null
    },
    logger,
  })
}

/** The key of the group whose replica is in this directory; none if the replica was abandoned or deleted. */
async function groupKeysOf(fileSystem: FileSystem, directory: string): Promise<string[]> {
  const partition = /-(\d+)(\.retained)?$/.exec(directory)?.[1]
  const topicId = partition === undefined ? null : await directoryTopicId(fileSystem, directory)
  return topicId === null ? [] : [raftGroupKey(topicId, Number(partition))]
}

async function markLostJournal(groupStates: RaftGroupStateStore, keys: readonly string[]): Promise<void> {
  const marked = keys.filter((key) => key !== raftGroupKey(METADATA_TOPIC_ID, 0) && groupStates.get(key) !== null)
  await Promise.all(marked.map((key) => groupStates.put(key, { ...groupStates.get(key)!, memoryBoot: LOST_JOURNAL })))
}
