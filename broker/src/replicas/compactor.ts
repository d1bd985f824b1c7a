/**
 * Compacts the replicas of this broker in the background, within a byte-rate limit.
 * Invariant: one compaction round runs at a time, so only one key map (the latest offset of each key) is in memory. If
 * compacting one replica fails, the others are still compacted.
 */
import { InvariantError, StratalogError } from '@stratalog/proto'
import type { CompactionEngine } from '../log/compaction/compaction-work.ts'
import { LogClosedError, LogCompactionOvertakenError } from '../log/log-errors.ts'
import type { PartitionCompaction } from '../partition/partition-compaction.ts'
import { type Clock, sleepOn } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { current, type Live } from '../runtime/live.ts'
import { LoopSlices } from '../runtime/loop-slices.ts'
import type { TokenBucket } from '../runtime/token-bucket.ts'
import { type CompactionCandidate, CompactionSchedule } from './compaction-schedule.ts'

export interface CompactedPartition {
  readonly topic: string
  readonly partition: number
  readonly topicId: Buffer
  readonly compaction: PartitionCompaction
}

export interface CompactorOptions {
  /** Open replicas. */
  readonly partitions: () => Iterable<CompactedPartition>
  readonly engine: CompactionEngine
  readonly clock: Clock
  /** Limits bytes read and written. */
  readonly rate: TokenBucket
  /** Interval between checks for due replicas, ms. */
  readonly backoffMs: Live<number>
  /** Size limit of the key map. */
  readonly mapBytesMax: Live<number>
  /** Whether the disk has space for another file. */
  readonly hasDiskSpace: () => boolean
  /** Queries the leader for the offset below which all replicas have the log on disk; 0 if it does not respond. */
  readonly replicatedEnd: (partition: CompactedPartition) => Promise<number>
  /** Returns the offset, at most `wantedEnd`, below which all queue jobs are finished; 0 if that is unknown. */
  readonly finishedEnd: (partition: CompactedPartition, wantedEnd: number) => Promise<number>
  readonly logger: EventLog
}

type Candidate = CompactionCandidate<CompactedPartition>

export class Compactor {
  readonly #options: CompactorOptions
  readonly #schedule: CompactionSchedule<CompactedPartition>
  #replicaInProgress: CompactedPartition | null = null
  #cancelTimer: (() => void) | null = null
  #running: Promise<void> = Promise.resolve()
  #isStopped = false

  constructor(options: CompactorOptions) {
    this.#options = options
    this.#schedule = new CompactionSchedule(options.backoffMs)
    this.#scheduleRun()
  }

  /** Runs all due rounds. Never rejects. */
  async run(): Promise<void> {
    const { clock, backoffMs } = this.#options
    let rangesExtendedAtMs = Number.NEGATIVE_INFINITY
    while (!this.#isStopped) {
      // Extend the compactable ranges inside the loop, because busy partitions can keep the loop running indefinitely.
      if (clock.monotonicMs() - rangesExtendedAtMs >= current(backoffMs)) {
        await this.#extendCompactableRanges()
        rangesExtendedAtMs = clock.monotonicMs()
      }
      const candidates = this.#candidates()
      const chosen = this.#schedule.next(candidates, clock.monotonicMs())
      if (chosen === null) return
      await this.#compact(candidates.find(({ replica }) => replica === chosen)!)
    }
  }

  /** Extends the part of each log that may be compacted, by rolling overdue segments and checking for finished jobs. */
  async #extendCompactableRanges(): Promise<void> {
    const { partitions, finishedEnd, hasDiskSpace, logger } = this.#options
    const slices = new LoopSlices()
    for (const replica of [...partitions()]) {
      const turn = slices.take()
      if (turn !== null) await turn
      if (this.#isStopped) return
      const { topic, partition, compaction } = replica
      try {
        if (compaction.hasMaxCompactionLag && hasDiskSpace()) await compaction.enforceMaxLag()
      } catch (err) {
        if (err instanceof InvariantError) throw err
        if (!(err instanceof LogClosedError))
          logger.error({ topic, partition, err }, 'rolling a segment for compaction has failed')
      }
      if (compaction.keepsUnfinishedJobs)
        await compaction.refreshFinishedJobs((wantedEnd) => finishedEnd(replica, wantedEnd))
    }
  }

  /** Aborts the running round and waits for its end. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    this.#replicaInProgress?.compaction.abort()
    await this.#running
  }

  #scheduleRun(): void {
    if (this.#isStopped) return
    this.#cancelTimer = this.#options.clock.schedule(current(this.#options.backoffMs), () => {
      this.#running = this.run().then(() => this.#scheduleRun())
    })
  }

  #candidates(): Candidate[] {
    const candidates: Candidate[] = []
    for (const replica of this.#options.partitions()) {
      const need = replica.compaction.assess()
      if (need === null) continue
      const { plan, isWorthwhile, deleteRetentionMs } = need
      const { dirtyRatio, overdueMs, hasExpiredTombstones } = plan
      candidates.push({
        replica,
        dirtyRatio,
        overdueMs,
        isWorthwhile,
        hasExpiredTombstones,
        deleteRetentionMs,
      })
    }
    return candidates
  }

  async #compact(candidate: Candidate): Promise<void> {
    const { engine, clock, mapBytesMax, logger } = this.#options
    const { replica } = candidate
    const { topic, partition } = replica
    this.#replicaInProgress = replica
    const startedMs = clock.monotonicMs()
    try {
      const replicatedEnd = await this.#options.replicatedEnd(replica)
      for (let hasMore = true; hasMore && !this.#isStopped;) {
        const report = await replica.compaction.compact({
          engine,
          mapBytesMax: current(mapBytesMax),
          replicatedEnd,
          throttle: (bytes) => this.#throttle(replica, bytes),
        })
        hasMore = report.hasMore
        const tookMs = Math.round(clock.monotonicMs() - startedMs)
        if (report.replacedCount > 0) logger.info({ topic, partition, ...report, tookMs }, 'compacted')
      }
      this.#schedule.recordSuccess(candidate, clock.monotonicMs())
    } catch (err) {
      if (err instanceof InvariantError) throw err
      this.#schedule.recordFailure(candidate, clock.monotonicMs())
      const isExpected = err instanceof LogClosedError || err instanceof LogCompactionOvertakenError
      if (!isExpected) logger.error({ topic, partition, err }, 'compaction has failed')
    } finally {
      this.#replicaInProgress = null
    }
  }

  /** Waits until the limit allows more I/O. Errors: DISK_FULL, after which the round is retried later. */
  async #throttle({ topic, partition }: CompactedPartition, bytes: number): Promise<void> {
    const { rate, clock, hasDiskSpace } = this.#options
    // The remaining space is reserved for the metadata log and the key-value store.
    if (!hasDiskSpace())
      throw new StratalogError('DISK_FULL', 'there is not enough disk space to compact', { topic, partition })
    rate.spend(bytes)
    const { delayMs } = rate
    if (delayMs > 0) await sleepOn(clock, delayMs)
  }
}
