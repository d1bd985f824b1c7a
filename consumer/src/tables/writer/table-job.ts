/** Schedules the rounds and the maintenance of one table. Maintenance and updates of another catalog run in the background. */

import { basename } from 'node:path'
import { type BucketLocation, restrictLocation } from '@stratalog/bucket'
import { type BackoffOptions, backoffDelayMs, type Client, delay, type TableAssignment } from '@stratalog/client'
import { parseTableLocation, type TableHead } from '@stratalog/iceberg'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import type { CatalogClient } from '../catalog/catalog-client.ts'
import { CatalogMirror } from '../catalog/catalog-mirror.ts'
import { isChangeInProgress } from '../columns/revisions.ts'
import { columnsOfTable } from '../columns/table-columns.ts'
import type { FilePool } from '../files/file-pool.ts'
import { DiskKeyCache } from '../files/key-cache.ts'
import type { RoundLimits } from './plan-round.ts'
import { type OpenTable, openTableContext } from './table-context.ts'
import type { TableEvent } from './table-events.ts'
import { TableSync } from './table-sync.ts'
import { clusterLog } from './topic-log.ts'
import type { WriterSettings } from './writer-options.ts'

export interface TableJobParts {
  readonly client: Client
  readonly pool: FilePool
  readonly catalog: CatalogClient | null
  readonly limits: RoundLimits
  readonly schemaRegistry?: WriterSettings['schemaRegistry']
  readonly onEvent: (event: TableEvent) => void
}

type Step = 'round' | 'catalog' | 'maintenance'

const TABLE_DIRECTORIES: ReadonlySet<string> = new Set(['data', 'metadata'])
const ROUND_BACKOFF: BackoffOptions = { initialMs: 500, maxMs: 30_000 }
/** A wait is divided into steps, so that a shorter commit interval applies soon. */
const WAIT_STEP_MS = 1000
/** A backfill has priority over merges, but a writer that never catches up merges after this many versions. */
const BEHIND_MERGE_VERSION_COUNT = 64
/** A sweep reads all manifests. It runs once per snapshot retention within these limits, or after that many versions. */
const SWEEP_INTERVAL_MS = { min: 10_000, max: 3_600_000 }
const SWEEP_VERSION_COUNT = 500
/** Under continuous updates a step of maintenance may always find work, so the next one begins after this time. */
const STEP_MS_MAX = 60_000
/** Another catalog's entry is checked this often even without commits, because it may have been dropped. */
const CATALOG_CHECK_INTERVAL_MS = 60_000
/** A single run gives up after this many consecutive rounds that other commits have overtaken. */
const LOST_ROUND_COUNT_MAX = 20

export class TableJob {
  /** The table's current settings. Its topic and location do not change. */
  assignment: TableAssignment
  readonly #onEvent: TableJobParts['onEvent']
  readonly #controller = new AbortController()
  readonly #keyCache = new DiskKeyCache()
  readonly #sync: TableSync
  readonly #table: OpenTable
  readonly #mirror: CatalogMirror
  readonly #errors: Record<Step, StratalogError | null> = { round: null, catalog: null, maintenance: null }
  readonly #location: BucketLocation
  #isRestricted = false
  #mirroring: Promise<void> | null = null
  #mirroredAtMs = 0
  /** The greatest version that this writer has seen. */
  #version = 0
  #maintenance: Promise<void> | null = null
  #mergedVersion = 0
  #swept = { version: 0, atMs: Number.NEGATIVE_INFINITY }

  /** Errors: INVALID_CONFIG if the location is invalid. */
  constructor(assignment: TableAssignment, { client, pool, catalog, limits, schemaRegistry, onEvent }: TableJobParts) {
    const { signal } = this.#controller
    const location = parseTableLocation(assignment.location)
    const table = openTableContext(location, () => this.assignment.snapshotRetentionMs)
    this.assignment = assignment
    this.#onEvent = onEvent
    this.#table = table
    this.#location = location.bucket
    const setting = (): string => this.assignment.catalog
    this.#mirror = new CatalogMirror({ client: catalog, table, topic: assignment.topic, setting, signal })
    this.#sync = new TableSync({
      topic: { topic: assignment.topic, topicId: assignment.topicId },
      table,
      log: clusterLog(client, () => this.assignment, signal, schemaRegistry),
      limits,
      declaredFields: () => this.assignment.fields,
      settings: () => this.assignment,
      encode: (request, baseVersion) => pool.encode({ location: location.bucket, baseVersion }, request, signal),
      merge: (files, baseVersion) => pool.merge({ location: location.bucket, baseVersion }, files, signal),
      rewrite: (request, baseVersion) => pool.rewrite({ location: location.bucket, baseVersion }, request, signal),
      runRowTask: (task, baseVersion) => pool.runRowTask({ location: location.bucket, baseVersion }, task, signal),
      keyCache: this.#keyCache,
      beforeSweep: () => this.#mirror.sync(),
      onEvent,
    })
  }

  /** The error of the latest round, or else of the latest update of the catalog or maintenance. */
  get error(): StratalogError | null {
    return this.#errors.round ?? this.#errors.catalog ?? this.#errors.maintenance
  }

  /** Keeps the table current until {@link stop} is called. It reports errors and retries, and never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#controller
    for (let failureCount = 0; !signal.aborted;) {
      const startMs = performance.now()
      const result = await this.#round().catch(asStratalogError)
      if (signal.aborted) break
      const outcome = result instanceof Error ? 'failed' : result.outcome
      this.#setError('round', result instanceof Error ? result : result.error)
      if (!(result instanceof Error)) {
        this.#startMirroring(result.head.version)
        this.#startMaintenance(result.head, outcome !== 'current')
      }
      failureCount = this.#errors.round === null && outcome !== 'lost' ? 0 : failureCount + 1
      if (outcome === 'behind') continue
      const backoffMs = backoffDelayMs(failureCount, ROUND_BACKOFF, Math.random)
      const retryAtMs = failureCount === 0 ? Number.POSITIVE_INFINITY : performance.now() + backoffMs
      // Beside a partition that is unavailable, the others keep their interval.
      const dueMs = (): number => (outcome === 'current' ? startMs + this.assignment.commitIntervalMs : Infinity)
      await this.#waitUntil(() => Math.min(dueMs(), retryAtMs))
    }
    await Promise.all([this.#maintenance, this.#mirroring])
  }

  /** Commits the records that the table lacks now, and maintains it. Errors: the first one. */
  async runOnce(): Promise<void> {
    for (let lostCount = 0; ;) {
      const { head, outcome, error } = await this.#round()
      lostCount = outcome === 'lost' ? lostCount + 1 : 0
      if (error !== null && outcome !== 'behind') throw error
      if (outcome === 'current') return await this.#maintain(head, true, Number.POSITIVE_INFINITY)
      if (lostCount > LOST_ROUND_COUNT_MAX) throw otherWriterError(this.assignment)
      if (lostCount > 0) await delay(backoffDelayMs(1, ROUND_BACKOFF, Math.random), this.#controller.signal)
    }
  }

  /** Cancels the work in progress. */
  async stop(): Promise<void> {
    this.#controller.abort()
    await this.#keyCache.close()
    await this.#table.store.close()
  }

  async #round(): ReturnType<TableSync['round']> {
    const result = await this.#sync.round()
    // Only a round shows that the location holds this table, and not somebody's files.
    if (!this.#isRestricted) await restrictLocation(this.#location, (path) => TABLE_DIRECTORIES.has(basename(path)))
    this.#isRestricted = true
    return result
  }

  /** After a failure, the next round tries again. */
  #startMirroring(version: number): void {
    this.#version = version
    const isRecent = performance.now() < this.#mirroredAtMs + CATALOG_CHECK_INTERVAL_MS
    if (this.#mirroring !== null || (isRecent && this.#mirror.has(version) && this.#errors.catalog === null)) return
    this.#mirroredAtMs = performance.now()
    this.#mirroring = this.#mirror
      .sync()
      .then(() => null, asStratalogError)
      .then((error) => {
        this.#mirroring = null
        if (this.#controller.signal.aborted) return
        this.#setError('catalog', error)
        if (error === null && this.#version !== version) this.#startMirroring(this.#version)
      })
  }

  #startMaintenance(head: TableHead, isBehind: boolean): void {
    if (this.#maintenance !== null) return
    const mayWait = isBehind && !isChangeInProgress(columnsOfTable(head.metadata))
    if (mayWait && head.version < this.#mergedVersion + BEHIND_MERGE_VERSION_COUNT) return
    const { min, max } = SWEEP_INTERVAL_MS
    const intervalMs = Math.min(Math.max(this.assignment.snapshotRetentionMs, min), max)
    const isSweepDue =
      performance.now() >= this.#swept.atMs + intervalMs || head.version >= this.#swept.version + SWEEP_VERSION_COUNT
    if (head.version === this.#mergedVersion && !isSweepDue) return
    this.#maintenance = this.#maintain(head, isSweepDue, STEP_MS_MAX)
      .then(() => null, asStratalogError)
      .then((error) => {
        this.#maintenance = null
        if (!this.#controller.signal.aborted) this.#setError('maintenance', error)
      })
  }

  async #maintain(base: TableHead, isSweepDue: boolean, stepMsMax: number): Promise<void> {
    let head = base
    let isInterrupted = false
    const errors: unknown[] = []
    // A file that cannot be rewritten or merged must not hold up the other steps.
    for (const step of ['expire', 'rewrite', 'merge'] as const) {
      try {
        const endMs = performance.now() + stepMsMax
        for (let next: TableHead | null = head; next !== null; next = await this.#sync[step](head)) {
          head = next
          if (performance.now() < endMs) continue
          isInterrupted = true
          break
        }
      } catch (error) {
        errors.push(error)
      }
    }
    if (isSweepDue) await this.#sync.sweep(head)
    if (errors.length > 0) throw errors[0]
    if (!isInterrupted) this.#mergedVersion = head.version
    if (isSweepDue) this.#swept = { version: head.version, atMs: performance.now() }
  }

  #setError(step: Step, error: StratalogError | null): void {
    const isRepeated = Object.values(this.#errors).some((known) => known?.message === error?.message)
    this.#errors[step] = error
    if (error !== null && !isRepeated) this.#onEvent({ type: 'failed', topic: this.assignment.topic, error })
  }

  async #waitUntil(dueMs: () => number): Promise<void> {
    const { signal } = this.#controller
    while (!signal.aborted) {
      const leftMs = dueMs() - performance.now()
      if (leftMs <= 0) return
      // The delay rejects only if the job is stopped.
      await delay(Math.min(leftMs, WAIT_STEP_MS), signal).catch(() => {})
    }
  }
}

function otherWriterError({ topic }: TableAssignment): StratalogError {
  return new StratalogError('OUTPUT_IN_USE', `other writers keep committing to the table of ${topic}`, {
    hint: 'Stop them, or leave the table to them.',
  })
}
