/**
 * Brings the stage up to date with Kafka. Each partition is the log of a {@link HistoryWriter}, which continues a history
 * only if the log still has its last batches.
 */
import {
  FORMAT_LIMITS,
  HistoryWriter,
  hashInThread,
  type LeaderLog,
  type Manifest,
  readPointer,
} from '@stratalog/bucket'
import type { RateLimiter } from '@stratalog/consumer/output'
import { isStratalogError, mapConcurrently } from '@stratalog/proto'
import { baseOffsetOf } from '@stratalog/proto/records'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import type { Warning } from '../diagnostics/warning.ts'
import type { PlannedImport } from './import-plan.ts'
import type { KafkaCluster, SourceBounds } from './kafka-cluster.ts'
import { isKafkaError } from './kafka-error.ts'
import { PartitionReader } from './partition-reader.ts'
import type { Stage } from './stage.ts'

export interface CopyProgress {
  /** Read from Kafka by this run. */
  readonly bytes: number
  /** The offsets that the stage lacks, as of the start of the pass. */
  readonly lag: number
}

export interface CopyOptions {
  readonly parallelism: number
  readonly limiter: RateLimiter | null
  readonly onProgress: (progress: CopyProgress) => void
  readonly onWarning: (warning: Warning) => void
}

interface Task {
  readonly planned: PlannedImport
  readonly partition: number
  bounds: SourceBounds
  position: number
}

const FETCH_BYTES = 2 * 1024 * 1024
/** Each partition in progress holds up to three objects, and dead ones wait for the garbage collector. */
const LIMITS = { ...FORMAT_LIMITS, objectBytesMax: 8 * 1024 * 1024 }
/** A sweep lists the whole partition, so it follows only one manifest in this many. */
const MANIFESTS_PER_SWEEP = 16
const ATTEMPTS_MAX = 5
const BUDGET = { reserve: async () => ({ shrinkTo() {} }), pace: async () => {}, hash: hashInThread }

export class TopicCopier {
  readonly #kafka: KafkaCluster
  readonly #stage: Stage
  readonly #options: CopyOptions
  /** By topic id and partition, the end that this run has staged. */
  readonly #stagedEnds = new Map<string, number>()
  #progress: CopyProgress = { bytes: 0, lag: 0 }

  constructor(kafka: KafkaCluster, stage: Stage, options: CopyOptions) {
    this.#kafka = kafka
    this.#stage = stage
    this.#options = options
  }

  /**
   * Stages what the topics have committed by now. One topic's failure does not stop the others.
   * @param isFinal whether partitions without new records are compared too.
   * @returns the failures.
   */
  async copy(topics: readonly PlannedImport[], isFinal: boolean): Promise<Map<PlannedImport, unknown>> {
    const failures = new Map<PlannedImport, unknown>()
    const attempt = async (topic: PlannedImport, step: () => Promise<unknown>): Promise<void> => {
      if (!failures.has(topic)) await step().catch((error: unknown) => failures.set(topic, error))
    }
    const forEachTopic = (step: (topic: PlannedImport) => Promise<unknown>): Promise<unknown> =>
      mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, (topic) => attempt(topic, () => step(topic)))
    const startMs = Date.now()
    const tasks: Task[] = []
    await forEachTopic(async (planned) => tasks.push(...(await this.#tasksOf(planned, isFinal))))
    const lag = tasks.reduce((sum, { bounds, position }) => sum + bounds.stableOffset - position, 0)
    this.#report(0, lag - this.#progress.lag)
    const { parallelism } = this.#options
    await mapConcurrently(tasks, parallelism, (task) => attempt(task.planned, () => this.#copyPartition(task)))
    await forEachTopic(async ({ source, tombstoneMs }) => {
      if (tombstoneMs !== null) await this.#stage.updateNote(source.name, { caughtUpAtMs: startMs })
    })
    return failures
  }

  async #tasksOf(planned: PlannedImport, isFinal: boolean): Promise<Task[]> {
    const { source } = planned
    const note = await this.#stage.readNote(source.name)
    if (note !== null && note.topicId !== source.topicId) {
      this.#warnOfRepeat(source.name, 'it was deleted and created again in Kafka')
      // The target's topic may still read the earlier history.
      if (note.targetClusterId === undefined) await this.#stage.remove({ ...source, topicId: note.topicId })
    }
    if (note?.topicId !== source.topicId) await this.#stage.writeNote(source.name, { topicId: source.topicId })
    const tasks: Task[] = []
    for (const [partition, bounds] of (await this.#kafka.bounds(source)).entries()) {
      const known = this.#stagedEnds.get(`${source.topicId}/${partition}`)
      if (known === bounds.stableOffset && !isFinal) continue
      const stagedEnd = known ?? (await this.#stage.manifestOf(source, partition))?.endOffset ?? 0
      const position = Math.min(Math.max(stagedEnd, bounds.startOffset), bounds.stableOffset)
      tasks.push({ planned, partition, bounds, position })
    }
    return tasks
  }

  async #copyPartition(task: Task): Promise<void> {
    const { planned, partition } = task
    const { source } = planned
    for (let attempt = 1, isNew = false; ; attempt++) {
      let reason: string | null
      try {
        reason = await this.#append(task, isNew)
        if (reason === null) break
      } catch (error) {
        const hasDiverged = isStratalogError(error) && error.metadata['conflict'] === 'diverged'
        if (attempt === ATTEMPTS_MAX || !(hasDiverged || isKafkaError(error, 'OFFSET_OUT_OF_RANGE'))) throw error
        // After retention has overtaken the copy, it continues. After a truncation, the next attempt finds the difference.
        reason = hasDiverged ? 'Kafka has lost or replaced records that were copied' : null
      }
      if (reason !== null) {
        this.#warnOfRepeat(`${source.name}-${partition}`, reason)
        await this.#stage.verifyLock()
        await this.#stage.remove(source, partition)
        isNew = true
      }
      task.bounds = (await this.#kafka.bounds(source))[partition]!
    }
    this.#stagedEnds.set(`${source.topicId}/${partition}`, task.bounds.stableOffset)
    this.#advance(task, task.bounds.stableOffset, 0)
  }

  /**
   * Returns why the partition must be copied again; null if it is complete.
   * @param isNew whether this pass has removed its history. A further copy would be no safer.
   */
  async #append(task: Task, isNew: boolean): Promise<string | null> {
    const { planned, partition, bounds } = task
    const { source, tombstoneMs } = planned
    const { signal } = this.#kafka
    const store = this.#stage.storeOf(source, partition)
    const note = (await this.#stage.readNote(source.name))!
    let manifest = await this.#stage.manifestOf(source, partition)
    if (manifest !== null && manifest.endOffset > bounds.stableOffset) return 'Kafka has lost records that were copied'
    if (manifest !== null && manifest.endOffset > 0 && (manifest.mirror === undefined) !== (tombstoneMs === null))
      return 'its cleanup.policy has changed'
    const hadHistory = manifest !== null
    const log = await this.#logOf(task, manifest)
    const identity = { clusterId: this.#stage.clusterId, topic: source.name, topicId: source.topicId, partition }
    const options = {
      store,
      log,
      budget: BUDGET,
      limits: LIMITS,
      signal,
      identity,
      leaderEpoch: 0,
      nowMs: Date.now,
    }
    const writer = new HistoryWriter(options)
    const compaction = tombstoneMs === null ? undefined : 'append'
    const stagedEnd = manifest?.endOffset
    do {
      await this.#stage.verifyLock()
      manifest = (await writer.runRound({ mode: 'copy', retentionMs: -1, retentionBytes: -1, compaction })).manifest
      const isSweepDue = Number(manifest.stamp.slice(-10)) % MANIFESTS_PER_SWEEP === MANIFESTS_PER_SWEEP - 1
      if (isSweepDue && note.targetClusterId === undefined) await writer.sweep(manifest, 0)
    } while (manifest.endOffset < bounds.stableOffset)
    if (tombstoneMs === null || isNew || !hadHistory || stagedEnd === manifest.endOffset) return null
    const safeSinceMs = Math.max(manifest.mirror?.rewrittenAtMs ?? 0, note.caughtUpAtMs ?? 0)
    return Date.now() - safeSinceMs < tombstoneMs ? null : 'Kafka may have removed tombstones before they were copied'
  }

  async #logOf(task: Task, manifest: Manifest | null): Promise<LeaderLog> {
    const { planned, partition, bounds } = task
    const { startOffset, stableOffset } = bounds
    const { signal } = this.#kafka
    const reader = new PartitionReader(this.#kafka, planned.source, partition, FETCH_BYTES)
    const read: LeaderLog['read'] = async (from, end) => {
      const result = await reader.read(Math.max(from, startOffset), end)
      const bytes = result.chunks.reduce((sum, { length }) => sum + length, 0)
      this.#advance(task, result.nextOffset, bytes)
      await this.#options.limiter?.pace(bytes, signal)
      return result
    }
    // After DeleteRecords, the log starts within a batch.
    const isContinued = manifest !== null && manifest.endOffset > startOffset
    const [first] =
      isContinued || startOffset === stableOffset ? [] : (await reader.read(startOffset, stableOffset)).chunks
    const boundary = first === undefined ? startOffset : Math.min(startOffset, baseOffsetOf(first, 0))
    const pointer =
      manifest && (await readPointer(this.#stage.storeOf(planned.source, partition), manifest, { signal }))
    return {
      localStartOffset: boundary,
      localEarliestOffset: boundary,
      logStartOffset: startOffset,
      deletedEnd: startOffset,
      cleanedEnd: planned.tombstoneMs === null ? 0 : stableOffset,
      decidedEnd: stableOffset,
      logEndOffset: stableOffset,
      // This lets a sweep delete whatever that manifest does not name.
      pointer: pointer && { ...pointer, sweepFromMs: null },
      epochAt: () => 0,
      visibleEnd: (offset) => offset,
      newestMsAt: Date.now,
      bytesFrom: () => 0,
      read,
      confirmLeadership: async () => {},
      campaignAbove() {},
    }
  }

  #advance(task: Task, offset: number, bytes: number): void {
    const count = Math.max(0, offset - task.position)
    task.position += count
    this.#report(count > 0 ? bytes : 0, -count)
  }

  #report(bytes: number, lagChange: number): void {
    this.#progress = { bytes: this.#progress.bytes + bytes, lag: Math.max(0, this.#progress.lag + lagChange) }
    this.#options.onProgress(this.#progress)
  }

  #warnOfRepeat(name: string, reason: string): void {
    const message = `${name} is copied again, because ${reason}`
    this.#options.onWarning({ code: 'COPY_REPEATED', message, hint: 'no action is needed' })
  }
}
