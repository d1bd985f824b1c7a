/** Starts background log maintenance: the scrubber, which scans for corruption, and compaction. */

import { CompactionThread } from '../log/compaction/compaction-thread.ts'
import { type CompactionEngine, InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import { type CompactedPartition, Compactor } from '../replicas/compactor.ts'
import { type ScrubbedReplica, Scrubber } from '../replicas/scrubber.ts'
import { current } from '../runtime/live.ts'
import type { Teardown } from '../runtime/teardown.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

export interface MaintainedLogs {
  /** Open replicas, including the metadata log. */
  readonly replicas: () => Iterable<ScrubbedReplica>
  readonly partitions: () => Iterable<CompactedPartition>
  /** Whether the disk has space for another file. */
  readonly hasDiskSpace: () => boolean
  /** Queries the leader for the offset below which all replicas have the log on disk; 0 if it does not respond. */
  readonly replicatedEnd: (partition: CompactedPartition) => Promise<number>
  /** Returns the offset, at most `wantedEnd`, below which all queue jobs are finished; 0 if that is unknown. */
  readonly finishedEnd: (partition: CompactedPartition, wantedEnd: number) => Promise<number>
  /** Whether compaction may merge empty batches, which requires that all brokers understand merged batches. */
  readonly mergesEmptyBatches: () => boolean
}

export function startLogMaintenance(
  { clock, limits, logger, compactionEngine }: BrokerCoreOptions,
  { replicas, ...compactorOptions }: MaintainedLogs,
  teardown: Teardown,
): void {
  const scrubber = new Scrubber({
    replicas,
    clock,
    rate: new TokenBucket(clock, limits.scrubBytesPerSecond),
    isEnabled: () => current(limits.scrubBytesPerSecond) > 0,
    intervalMs: limits.scrubIntervalMs,
  })
  teardown.add('scrubber', () => scrubber.stop())
  const compaction = new Compactor({
    ...compactorOptions,
    engine: compactionEngine,
    clock,
    rate: new TokenBucket(clock, limits.compactionBytesPerSecond),
    backoffMs: limits.compactionBackoffMs,
    mapBytesMax: limits.compactionMapBytes,
    logger,
  })
  teardown.add('compaction', () => compaction.stop())
}

/** Compaction runs in a worker thread if one is available, otherwise on the main thread. */
export function openCompactionEngine(teardown: Teardown): CompactionEngine {
  if (!CompactionThread.isAvailable) return new InlineCompactionEngine()
  const thread = new CompactionThread()
  teardown.add('compaction thread', () => thread.close())
  return thread
}
