/** A log on a fake disk for compaction tests, paired with a {@link CompactedModel} of its expected content. */
import { type Offset, toOffset } from '@stratalog/proto'
import { patchProducer, type TransactionMarker } from '@stratalog/proto/records'
import type { CompactionReport } from '../log/compaction/compaction.ts'
import type { CompactionConfig } from '../log/compaction/compaction-plan.ts'
import { type CompactionEngine, InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { type KeyedRecord, keyedBatch, leaderChangeBatch, markerBatch } from './batches.ts'
import { type CompactedContent, CompactedModel } from './compacted-model.ts'
import { readAll } from './log-model.ts'

/** The log's directory. */
export const COMPACTED_DIRECTORY = '/data/topics/keyed-0'

/** Small segments, so that a few batches are enough to roll a segment. */
export const COMPACTED_CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  segmentBytesMax: 1_000,
  indexIntervalBytes: 200,
  checkpointIntervalBytes: 1_500,
  retentionMs: -1,
}

/** Tombstones expire after 100 ms. */
export const COMPACTION_CONFIG: CompactionConfig = {
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  deleteRetentionMs: 100,
  minCleanableDirtyRatio: 0,
}

/** Overrides for a compaction round. */
export interface RoundOptions {
  readonly engine?: CompactionEngine
  /** The memory limit of the key map. */
  readonly mapBytesMax?: number
  /** The offset below which every replica has the log on disk. */
  readonly replicatedEnd?: number
  readonly committedEnd?: number
  readonly mergesSegments?: boolean
  /** Base offsets of the batches that must not be merged. Default: none. Null disables merging. */
  readonly trackedBaseOffsets?: ReadonlySet<number> | null
  readonly throttle?: (bytes: number) => Promise<void>
  readonly isReplicated?: (end: number) => boolean
}

export class CompactedLog {
  readonly log: PartitionLog
  readonly model: CompactedModel
  readonly corruptions: string[]
  readonly #clock: { nowMs: number }

  private constructor(log: PartitionLog, model: CompactedModel, clock: { nowMs: number }, corruptions: string[]) {
    this.log = log
    this.model = model
    this.corruptions = corruptions
    this.#clock = clock
  }

  static async open(
    fileSystem: FileSystem,
    model: CompactedModel = new CompactedModel(),
    config: Partial<LogConfig> = {},
    clock: { nowMs: number } = { nowMs: 10_000 },
  ): Promise<CompactedLog> {
    await fileSystem.makeDirectory('/data/topics')
    const corruptions: string[] = []
    const log = await PartitionLog.open({
      directory: COMPACTED_DIRECTORY,
      fileSystem,
      config: { ...COMPACTED_CONFIG, ...config },
      flusher: new Semaphore(8),
      openFiles: new OpenFileCache({ fileSystem, openFilesMax: 2 }),
      clock: { nowMs: () => clock.nowMs, schedule: scheduleSoon },
      listener: { onCorruption: ({ offset, reason }) => corruptions.push(`${offset}: ${reason}`) },
    })
    return new CompactedLog(log, model, clock, corruptions)
  }

  advance(ms: number): void {
    this.#clock.nowMs += ms
  }

  /** Appends a batch without waiting for the disk. */
  push(records: readonly KeyedRecord[], epoch = 1, codec: 'none' | 'gzip' = 'none'): void {
    this.pushBatch(keyedBatch({ baseOffset: this.log.logEndOffset, epoch, codec, records }))
  }

  /** Appends a batch of the producer's transaction. `epoch` is the leader epoch. */
  pushTransactional(producerId: number, producerEpoch: number, records: readonly KeyedRecord[], epoch = 1): void {
    const batch = keyedBatch({ baseOffset: this.log.logEndOffset, epoch, records })
    patchProducer(batch, { producerId, producerEpoch, baseSequence: 0, transactional: true })
    this.pushBatch(batch)
  }

  /** Appends the commit or abort marker of the transaction that began at `firstOffset`. */
  pushMarker(
    end: Pick<TransactionMarker, 'producerId' | 'producerEpoch' | 'isCommit' | 'firstOffset'>,
    epoch = 1,
  ): void {
    this.pushBatch(markerBatch({ ...end, baseOffset: this.log.logEndOffset, epoch }))
  }

  pushLeaderChange(epoch: number): void {
    this.pushBatch(leaderChangeBatch(this.log.logEndOffset, epoch))
  }

  pushBatch(batch: Buffer): void {
    this.model.append(batch)
    this.log.append([batch])
  }

  /** Runs a compaction round, by default up to the flushed end offset. */
  compact(options: RoundOptions = {}): Promise<CompactionReport> {
    const { flushedEndOffset } = this.log
    return this.log.compact({
      engine: options.engine ?? new InlineCompactionEngine(),
      config: COMPACTION_CONFIG,
      committedEnd: toOffset(options.committedEnd ?? flushedEndOffset),
      replicatedEnd: options.replicatedEnd ?? flushedEndOffset,
      mergesSegments: options.mergesSegments ?? false,
      trackedBaseOffsets: options.trackedBaseOffsets === undefined ? new Set() : options.trackedBaseOffsets,
      mapBytesMax: options.mapBytesMax ?? 1 << 20,
      throttle: options.throttle ?? (async () => undefined),
      isReplicated: options.isReplicated ?? (() => true),
    })
  }

  /** Asserts that the log matches the model. */
  async check(maxBytes = 700): Promise<CompactedContent> {
    this.log.checkInvariants()
    return this.model.assertMatches(await readAll(this.log, maxBytes), this.firstBatchOffset)
  }

  /** Base offset of the first batch that a read returns. */
  get firstBatchOffset(): Offset {
    return this.log.segments[0]!.baseOffset
  }
}

/** Schedules a task to run after 1 ms, whatever delay was requested. */
function scheduleSoon(_delayMs: number, task: () => void): () => void {
  const timer = setTimeout(task, 1)
  return () => clearTimeout(timer)
}
