/** Starts background log maintenance: the corruption scan and compaction. */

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
  /** This and the next two callbacks are passed to the compactor, and documented in CompactorOptions. */
  readonly replicatedEnd: (partition: CompactedPartition) => Promise<number>
  readonly finishedEnd: (partition: CompactedPartition, wantedEnd: number) => Promise<number>
  readonly mergesEmpty: () => boolean
}

export function startLogMaintenance(
  { clock, limits, logger, compactionEngine }: BrokerCoreOptions,
  { replicas, ...compacted }: MaintainedLogs,
  teardown: Teardown,
): void {
  const scrubber = new Scrubber({
    replicas,
    clock,
    rate: new TokenBucket(clock, limits.scrubBytesPerSecond),
    isOn: () => current(limits.scrubBytesPerSecond) > 0,
    intervalMs: limits.scrubIntervalMs,
  })
  teardown.add('scrubber', () => scrubber.stop())
  const compaction = new Compactor({
    ...compacted,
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
