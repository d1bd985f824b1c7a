/**
 * The crash suite's workload: every operation that writes to a partition directory, deterministic by seed. It maintains
 * a model of the state that recovery must find after a crash at any point.
 */

import { type Offset, toOffset } from '@stratalog/proto'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../log/log-config.ts'
import type { RecoveryReport } from '../../log/log-core.ts'
import { OpenFileCache } from '../../log/open-file-cache.ts'
import { PartitionLog } from '../../log/partition-log.ts'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import { dataBatch, leaderChangeBatch, markerBatch } from '../../testing/batches.ts'
import type { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { LogModel, RecentBatches } from '../../testing/log-model.ts'

/** Directory of the partition in the fake file system. */
export const DIRECTORY = '/data/topics/t-0'

/** The limits are so small that a hundred batches cause several segment rolls, checkpoints and index entries. */
export const CRASH_CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  segmentBytesMax: 3_000,
  indexIntervalBytes: 300,
  checkpointIntervalBytes: 1_500,
  closeWithoutCheckpointBytes: 700,
  writeGroupBytesMax: 1_200,
  inlineWriteBytesMax: 200,
  retentionMs: -1,
}

const PRODUCER_COUNT = 3
const MARKER_CHANCE = 0.3
/** The maximum number of batches that one truncation removes. */
const TRUNCATED_BATCHES_MAX = 9

/** An open log, the state derived from its batches (a stand-in for producer state), and its recovery report. */
export interface LogUnderTest {
  readonly log: PartitionLog
  readonly recentBatches: RecentBatches
  readonly report: RecoveryReport | null
}

/** Opens the partition with a new file cache and empty derived state. */
export async function openLog(fileSystem: FakeFileSystem, config: LogConfig = CRASH_CONFIG): Promise<LogUnderTest> {
  const recent = new RecentBatches()
  let report: RecoveryReport | null = null
  const log = await PartitionLog.open({
    directory: DIRECTORY,
    fileSystem,
    config,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem, openFilesMax: 2 }),
    clock: { ...SYSTEM_CLOCK, nowMs: () => 10_000 },
    listener: {
      onRecovered: (recovered) => {
        report = recovered
      },
    },
    derivedState: {
      onRecoveredSnapshot: (snapshot) => recent.restore(snapshot?.bytes ?? null),
      onRecoveredBatch: (header) => recent.apply(header),
      takeSnapshot: () => recent.snapshot(),
    },
  })
  return { log, recentBatches: recent, report }
}

/** Runs the workload until it ends or a simulated crash stops the file system. `model` then holds what must survive. */
export class LogWorkload {
  readonly model: LogModel = new LogModel()
  /** The log start offsets that recovery may find: the last durable one, and that of a deletion in progress. */
  possibleStartOffsets: number[] = [0]
  /** The target offset of a reset in progress. After a crash, the log may then also be empty and start there. */
  pendingReset: number | null = null
  readonly #fileSystem: FakeFileSystem
  readonly #random: () => number
  #epoch = 1
  /** Varies the record values, so that two batches at the same offset differ. */
  #salt = 0

  constructor(fileSystem: FakeFileSystem, seed: number) {
    this.#fileSystem = fileSystem
    this.#random = seededRandom(seed)
  }

  /** Runs all steps. An error after the file system has stopped is caused by the simulated crash, and is ignored. */
  async run(): Promise<void> {
    try {
      await this.#run()
    } catch (error) {
      if (!this.#fileSystem.stopped) throw error
    }
  }

  async #run(): Promise<void> {
    await this.#fileSystem.makeDirectory('/data/topics')
    let subject = await openLog(this.#fileSystem)
    await this.#appendAndFlush(subject, 6)
    await this.#appendAndFlush(subject, 8)
    this.#epoch = 2
    this.#append(subject, leaderChangeBatch(this.model.endOffset, this.#epoch))
    await this.#appendAndFlush(subject, 5)
    await this.#truncate(subject, 3)
    this.#epoch = 4
    await this.#appendAndFlush(subject, 12)
    await this.#deleteTo(subject, Math.floor(this.model.endOffset / 2))
    await subject.log.roll()
    await this.#appendAndFlush(subject, 2)
    // These batches are not flushed, so a crash may lose them. A clean close must keep them.
    this.#appendSome(subject, 2)
    await this.#close(subject)
    subject = await openLog(this.#fileSystem)
    await this.#appendAndFlush(subject, 6)
    // Truncate across a segment boundary, into a sealed segment.
    await this.#truncate(subject, TRUNCATED_BATCHES_MAX)
    this.#epoch = 7
    this.#append(subject, leaderChangeBatch(this.model.endOffset, this.#epoch))
    await this.#appendAndFlush(subject, 4)
    await subject.log.checkpoint()
    await this.#abortAndFlush(subject)
    await this.#appendAndFlush(subject, 4)
    await this.#truncate(subject, 1)
    this.#appendSome(subject, 3)
    await this.#truncate(subject, 1)
    await this.#reset(subject, this.model.endOffset + 50)
    this.#epoch = 9
    await this.#appendAndFlush(subject, 7)
    await subject.log.roll()
    await this.#appendAndFlush(subject, 2)
    // Reset to the base offset of an existing segment. That segment's batches must not reappear after a crash.
    await this.#reset(subject, subject.log.segments[1]!.baseOffset)
    this.#epoch = 11
    await this.#appendAndFlush(subject, 2)
    await this.#close(subject)
  }

  #append({ log, recentBatches }: LogUnderTest, batch: Buffer): void {
    log.append([batch])
    this.model.append(batch)
    recentBatches.applyBytes(batch)
  }

  #appendSome(subject: LogUnderTest, count: number): void {
    for (let index = 0; index < count; index++) this.#append(subject, this.#maybeMarker() ?? this.#randomDataBatch())
  }

  #randomDataBatch(): Buffer {
    const isLarge = this.#random() < 0.15
    const producerId = Math.floor(this.#random() * PRODUCER_COUNT * 2)
    return dataBatch({
      baseOffset: this.model.endOffset,
      epoch: this.#epoch,
      recordCount: 1 + Math.floor(this.#random() * 4),
      valueBytes: isLarge ? 900 : Math.floor(this.#random() * 120),
      salt: this.#salt++,
      ...(producerId < PRODUCER_COUNT ? { producerId, transactional: true } : {}),
    })
  }

  async #abortAndFlush(subject: LogUnderTest): Promise<void> {
    const { endOffset: firstOffset } = this.model
    const producerId = PRODUCER_COUNT
    const [epoch, salt] = [this.#epoch, this.#salt++]
    this.#append(subject, dataBatch({ baseOffset: firstOffset, epoch, salt, producerId, transactional: true }))
    const { endOffset: baseOffset } = this.model
    this.#append(subject, markerBatch({ baseOffset, epoch, producerId, isCommit: false, firstOffset }))
    await this.#appendAndFlush(subject, 1)
  }

  /** Sometimes returns a transaction marker that ends the oldest open transaction; otherwise null. */
  #maybeMarker(): Buffer | null {
    const { endOffset: baseOffset } = this.model
    const [oldest] = this.model.transactionsUpTo(baseOffset).open
    if (oldest === undefined || this.#random() > MARKER_CHANCE) return null
    const [producerId, firstOffset] = oldest
    const isCommit = this.#random() < 0.3
    return markerBatch({ baseOffset, epoch: this.#epoch, producerId, isCommit, firstOffset })
  }

  async #appendAndFlush(subject: LogUnderTest, count: number): Promise<void> {
    for (let remainingCount = count; remainingCount > 0;) {
      const roundCount = Math.min(remainingCount, 1 + Math.floor(this.#random() * 3))
      this.#appendSome(subject, roundCount)
      remainingCount -= roundCount
      const flushes = [subject.log.flush()]
      // Prevent an unhandled rejection, because the flush may fail before it is awaited.
      flushes[0]!.catch(() => undefined)
      if (this.#random() < 0.4 && remainingCount > 0) {
        // Append a batch while the flush, and perhaps a checkpoint, is still in flight.
        for (let turns = Math.floor(this.#random() * 60); turns > 0; turns--) await null
        this.#appendSome(subject, 1)
        remainingCount--
        // If a flush is requested, a large batch is written concurrently with the sync in flight.
        if (this.#random() < 0.6) flushes.push(subject.log.flush())
      }
      for (const end of await Promise.all(flushes)) {
        this.model.acknowledgedEnd = Math.max(this.model.acknowledgedEnd, end)
      }
    }
    this.model.acknowledgedEnd = Math.max(this.model.acknowledgedEnd, await subject.log.flush())
    // Mark as committed the batches that are too old for any truncation to remove.
    const committedEnd = this.model.batches.at(-TRUNCATED_BATCHES_MAX)?.baseOffset ?? subject.log.localStartOffset
    subject.log.transactions.markCommitted(toOffset(committedEnd))
  }

  /** Drops the last `count` batches. */
  async #truncate(subject: LogUnderTest, count: number): Promise<void> {
    const end = this.model.batches.at(-count)!.baseOffset
    this.model.unacknowledgeFrom(end)
    await subject.log.truncateTo(toOffset(end), { replay: true })
    this.model.truncateTo(end)
  }

  async #deleteTo(subject: LogUnderTest, offset: number): Promise<void> {
    const start: Offset = toOffset(offset)
    this.possibleStartOffsets = [...this.possibleStartOffsets, start]
    await subject.log.deleteTo(start)
    this.possibleStartOffsets = [start]
  }

  async #reset(subject: LogUnderTest, offset: number): Promise<void> {
    this.pendingReset = offset
    await subject.log.resetTo(toOffset(offset), { epoch: subject.log.lastEpoch, startOffset: toOffset(offset - 1) })
    this.pendingReset = null
    this.model.reset(offset)
    this.possibleStartOffsets = [offset]
    subject.recentBatches.restore(null)
  }

  async #close({ log }: LogUnderTest): Promise<void> {
    await log.close()
    if (!this.#fileSystem.stopped) this.model.acknowledgedEnd = this.model.endOffset
  }
}
