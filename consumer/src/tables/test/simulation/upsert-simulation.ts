/**
 * A deterministic simulation of the writers of an upsert table, with real Parquet files. Each version is compared with
 * the model while faults are injected. Then one more writer must make the table equal to it, and purge all other rows.
 */
import { listObjects } from '@stratalog/bucket'
import { checkLocation, loadHead, nextOffsetOf, summarizeTable } from '@stratalog/iceberg'
import { InterceptedStore, testContext, VERSION_FILE } from '@stratalog/iceberg/testing'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import { loadParquet } from '../../../replay/columnar/parquet-file.ts'
import { encodeSplits } from '../../files/encode-splits.ts'
import { mergeFiles } from '../../files/file-tasks.ts'
import { loadParquetReader } from '../../files/parquet-pages.ts'
import { rewriteFiles } from '../../files/rewrite-files.ts'
import { runRowTask } from '../../files/row-tasks.ts'
import { TableSync } from '../../writer/table-sync.ts'
import { MemoryKeyCache } from '../memory-key-cache.ts'
import { liveFiles, readTable } from '../read-table.ts'
import { KEYED_TOPIC, KeyedLog } from './keyed-log.ts'
import { runWriter } from './sim-clients.ts'
import { type SimBucket, SimStore } from './sim-store.ts'
import { check, SimProcess, SimWorld } from './sim-world.ts'

/** With `source-truncations`, the records are Debezium's events. */
const LOG_CHANGES = ['none', 'compaction', 'added-partitions', 'lost-records', 'source-truncations'] as const

export interface UpsertOptions {
  readonly writerCount: number
  readonly faultRate: number
  readonly taskRecordCount: number
  readonly logChange: (typeof LOG_CHANGES)[number]
  /** Whether commits leave the fence alone, like another engine's. Otherwise it hides most races between writers. */
  readonly keepsFence: boolean
}

interface SimWriter {
  readonly process: SimProcess
  readonly keyCache: MemoryKeyCache
  readonly sync: TableSync
}

const FAULT_PHASE_MS = 3000
const KEY_COUNT = 24
const SNAPSHOT_RETENTION_MS = 300
const CATCH_UP_ROUND_COUNT_MAX = 200

export class UpsertSimulation {
  readonly #world: SimWorld
  readonly #options: UpsertOptions
  readonly #log: KeyedLog
  readonly #store = new InterceptedStore()
  readonly #table = testContext(this.#store)
  readonly #bucket: SimBucket
  readonly #writers: SimWriter[] = []
  #declaredFields = ''
  #headVersion = 0

  /** @param focus replaces options that are otherwise drawn. */
  constructor(seed: number, focus: Partial<UpsertOptions> = {}) {
    this.#world = new SimWorld(seed)
    const { random } = this.#world
    this.#options = {
      writerCount: random.between(1, 3),
      faultRate: random.pick([0, 0.001, 0.003]),
      taskRecordCount: random.pick([4, 1000]),
      logChange: random.pick(LOG_CHANGES),
      keepsFence: random.chance(0.5),
      ...focus,
    }
    this.#log = new KeyedLog(this.#options.logChange === 'source-truncations' ? 'debezium' : 'none')
    this.#bucket = {
      store: this.#store,
      faultRate: this.#options.faultRate,
      lastRequests: [],
      versionCount: this.#table.limits.versionCount,
      headVersion: () => this.#headVersion,
    }
    if (random.chance(0.5)) this.#log.addPartition()
  }

  /** Returns the last version's metadata. Rejects if an invariant is violated. */
  async run(): Promise<string> {
    const world = this.#world
    // Loading a module takes real time, which must not pass between two events.
    await Promise.all([loadParquet(), loadParquetReader()])
    this.#checkEachCommit()
    for (let index = 0; index < this.#options.writerCount; index++) this.#startWriter(index)
    world.spawn(() => this.#injectFaults())
    await world.runUntil(() => !world.hasFaults)
    for (const { process } of this.#writers) process.isAlive = false
    await world.runUntil(() => false)
    for (const request of this.#bucket.lastRequests) await request()
    world.spawn(() => this.#finish())
    await world.runUntil(() => false)
    await this.#checkRows(true)
    await this.#checkPurged()
    return (await loadHead(this.#store))!.text
  }

  async #injectFaults(): Promise<void> {
    const world = this.#world
    const { random } = world
    const { logChange, writerCount } = this.#options
    while (world.nowMs < FAULT_PHASE_MS) {
      await world.sleep(random.between(1, 50))
      this.#log.append(random.below(KEY_COUNT), random.chance(0.25))
      if (logChange === 'compaction' && random.chance(0.1)) this.#log.compact()
      if (logChange === 'added-partitions' && random.chance(0.02)) this.#log.addPartition()
      const partition = random.below(this.#log.partitionCount)
      if (logChange === 'lost-records' && random.chance(0.04)) this.#log.loseRecords(partition, random.between(1, 12))
      if (logChange === 'source-truncations' && random.chance(0.04)) this.#log.truncateSource(partition)
      if (random.chance(0.01)) this.#declaredFields = random.pick(['id:double', 'id:long'])
      const index = random.below(writerCount)
      const { process, keyCache } = this.#writers[index]!
      if (random.chance(0.03)) process.resumesAtMs = world.nowMs + random.between(1, 500)
      if (random.chance(0.02)) keyCache.contents.clear()
      if (random.chance(0.02)) {
        process.isAlive = false
        this.#startWriter(index)
      }
    }
    world.hasFaults = false
  }

  async #finish(): Promise<void> {
    const { sync } = this.#newWriter(false)
    // Its commit fences the files of the killed writers.
    this.#log.append(KEY_COUNT, false)
    for (let count = 0; (await sync.round()).outcome !== 'current'; count++) {
      check(count < CATCH_UP_ROUND_COUNT_MAX, 'table-catches-up', () => `version ${this.#headVersion}`)
    }
    for (const step of ['rewrite', 'merge', 'sweep', 'sweep'] as const) {
      await this.#world.sleep(2 * SNAPSHOT_RETENTION_MS)
      while (await sync[step]((await loadHead(this.#store))!));
    }
  }

  #checkEachCommit(): void {
    this.#store.intercept('put', VERSION_FILE, async (apply) => {
      this.#checkEachCommit()
      const result = await apply()
      await this.#checkRows(false).catch((error: unknown) => this.#world.fail(error))
      return result
    })
  }

  /**
   * Until the table is current, a key is exempt if it has unread records, if its tombstone may have been missed, or if
   * the log has lost records since the checkpoint.
   */
  async #checkRows(isCurrent: boolean): Promise<void> {
    const head = (await loadHead(this.#store))!
    this.#headVersion = head.version
    const checkpoint = checkLocation(this.#table, head)
    const rows = await readTable(this.#table)
    const ids = new Map(rows.map((row) => [row['_key'], idOf(row)]))
    check(ids.size === rows.length, 'one-row-per-key', () => `version ${head.version}`)
    const isOutdated = this.#log.hasLostRecordsSince(checkpoint.leaderEpochs)
    for (const [key, history] of this.#log.histories) {
      const { id = null, isCompacted = false } = history.at(-1) ?? {}
      const isRead = history.every(({ partition, offset }) => offset < nextOffsetOf(checkpoint, partition))
      if (!isCurrent && (!isRead || isCompacted || isOutdated)) continue
      const found = ids.get(key) ?? null
      check(found === id, 'rows-equal-model', () => `${key} has ${found} instead of ${id} in version ${head.version}`)
    }
    check(summarizeTable(head).rowCount === rows.length, 'row-count-exact', () => `version ${head.version}`)
  }

  async #checkPurged(): Promise<void> {
    const files = await liveFiles(this.#table)
    const storedCount = files.reduce((sum, file) => sum + file.record_count, 0)
    const { length } = await readTable(this.#table)
    check(storedCount === length, 'deleted-rows-purged', () => `${storedCount} rows are stored for ${length} keys`)
    for await (const { key } of listObjects(this.#store, 'data/')) {
      check(
        files.some(({ file_path }) => file_path.endsWith(key)),
        'no-orphans',
        () => key,
      )
    }
  }

  #startWriter(index: number): void {
    const world = this.#world
    const writer = this.#newWriter(this.#options.keepsFence)
    this.#writers[index] = writer
    world.spawn(() => runWriter({ world, process: writer.process }, writer.sync, []))
  }

  #newWriter(keepsFence: boolean): SimWriter {
    const world = this.#world
    const { randomId } = world
    const process = new SimProcess(world)
    const store = new SimStore(world, process, this.#bucket)
    const pendingWork = new Set(keepsFence ? [{ baseVersion: 0 }] : [])
    const { source, log } = this.#log.connect(() => process.sleep(world.random.between(1, 5)))
    const context = {
      store,
      randomId,
      source,
      signal: new AbortController().signal,
      schemaRegistry: undefined,
      onRead() {},
    }
    const keyCache = new MemoryKeyCache()
    const sync = new TableSync({
      topic: KEYED_TOPIC,
      table: testContext(store, {
        snapshotRetentionMs: () => SNAPSHOT_RETENTION_MS,
        nowMs: () => world.nowMs,
        randomId,
        pendingWork,
      }),
      log,
      limits: { taskCount: 2, taskBytes: this.#options.taskRecordCount },
      declaredFields: () => this.#declaredFields,
      settings: () => ({ ...DEFAULT_TABLE_SETTINGS, mode: 'upsert', envelope: this.#log.envelope }),
      encode: (request, baseVersion) => encodeSplits(request, { ...context, baseVersion }),
      merge: (files, baseVersion) => mergeFiles(files, { ...context, baseVersion }),
      rewrite: (request, baseVersion) => rewriteFiles(request, { ...context, baseVersion }),
      runRowTask: (task, baseVersion) => runRowTask(task, { ...context, baseVersion }),
      keyCache,
      onEvent() {},
    })
    return { process, keyCache, sync }
  }
}

/** While the column changes its type, the value may be in a replaced one. */
function idOf(row: Record<string, unknown>): number {
  return Number(Object.entries(row).find(([name, cell]) => /^(_replaced_)?id/.test(name) && cell !== null)?.[1])
}
