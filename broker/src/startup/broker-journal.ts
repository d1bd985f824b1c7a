/** Connects the journal to its broker: when it may be created, and what its corruption means for the replicas. */
import { setImmediate, setTimeout } from 'node:timers/promises'
import { JOURNAL_LIMITS, Journal } from '../log/journal/journal.ts'
import { METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { PartitionContext } from '../partition/partition-types.ts'
import { type RaftGroupStateStore, raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

/** The journal takes at most this share of the free disk space. */
const FREE_SPACE_SHARE_MAX = 0.1

export function createJournal(
  { allowJournal, topicsDirectory, clock, randomBytes, limits, logger }: BrokerCoreOptions,
  { fileSystem, flusher, groupStates }: Pick<PartitionContext, 'fileSystem' | 'flusher' | 'groupStates'>,
): Journal | undefined {
  if (allowJournal === undefined) return undefined
  return new Journal({
    fileSystem,
    topicsDirectory,
    flusher,
    clock,
    randomBytes,
    gather: setImmediate,
    sleep: setTimeout,
    userCountMax: limits.openFilesMax / 2,
    prepare: async () => {
      const freeBytes = (await fileSystem.space?.(topicsDirectory))?.freeBytes ?? Number.POSITIVE_INFINITY
      if (JOURNAL_LIMITS.capacityBytes > freeBytes * FREE_SPACE_SHARE_MAX) return false
      await allowJournal()
      return true
    },
    onCorrupt: () => markMayLackAcknowledged(groupStates),
    logger,
  })
}

/** Any replica may have had entries in a corrupt frame, so none has a vote that counts until it has caught up. */
async function markMayLackAcknowledged(groupStates: RaftGroupStateStore): Promise<void> {
  const keys = groupStates.keys().filter((key) => key !== raftGroupKey(METADATA_TOPIC_ID, 0))
  await Promise.all(keys.map((key) => groupStates.put(key, { ...groupStates.get(key)!, memoryBoot: 'lost' })))
}
