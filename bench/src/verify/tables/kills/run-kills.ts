/**
 * The kill scenario: several writer processes own the same tables, while they and the brokers are killed. Producers write
 * with and without transactions, abort some, and change the schema. Each committed record must become exactly one row.
 * For upsert tables they update and delete random keys, and only the last record of each key must remain.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { openStore } from '@stratalog/bucket'
import { S3_TEST_ENV } from '@stratalog/bucket/testing'
import { type Client, createClient } from '@stratalog/client'
import { checkLocation, loadHead, parseTableLocation, type TableStorage } from '@stratalog/iceberg'
import { fallbackOn, isStratalogError } from '@stratalog/proto'
import { type Random, seededIntegers } from '../../fuzz/random.ts'
import { startStratalog } from '../../kafka-compat/servers.ts'
import { historyProblems, outcomeProblems, readTopic, rowProblems } from './check-table.ts'
import type { KillReport, TableReport } from './kill-report.ts'
import { overlapCountOf, type WriterEvent } from './overlapping-writer.ts'
import { ProcessKiller } from './process-killer.ts'
import { SnapshotHistory } from './snapshot-history.ts'
import { PARTITION_COUNT, type TableMode, Workload } from './workload.ts'

export interface KillOptions {
  readonly seed: number
  readonly mode: TableMode
  readonly brokerCount: number
  /** At least 2. */
  readonly writerCount: number
  /** A quarter of the kills hit brokers. */
  readonly killCount: number
  /** Whether the producers continue until each table has been merged and swept, which can take 10 s. */
  readonly awaitsMaintenance: boolean
  /** The location of each topic's table. */
  readonly locations: Readonly<Record<string, string>>
  /** Called before each kill of a writer, to inject faults into the store. */
  readonly beforeKill?: (random: Random) => void
}

interface Table extends TableStorage {
  readonly topic: string
  readonly history: SnapshotHistory
}

interface Run {
  readonly client: Client
  readonly tables: readonly Table[]
  readonly killer: ProcessKiller
  readonly workload: Workload
}

const TABLE_CONFIGS = { 'table.commit.interval.ms': 200, 'table.snapshot.retention.ms': 3000 }
const SCHEMA_CHANGE_COUNT = 12
const KILLS_PER_ALTERNATION = 25
const HISTORY_POLL_MS = 500

export async function runKills(options: KillOptions): Promise<KillReport> {
  const { seed, brokerCount, locations } = options
  const startMs = performance.now()
  const topics = Object.keys(locations)
  await using server = await startStratalog(brokerCount)
  await using client = createClient({ bootstrap: server.brokers })
  const tables = await Promise.all(topics.map((topic) => createTable(client, topic, options)))
  await using killer = new ProcessKiller(server.cluster, topics, options.writerCount)
  const workload = new Workload(client, topics, options.mode, seededIntegers(seed + 2))
  const run = { client, tables, killer, workload }
  const finished = new AbortController()
  try {
    const writing = workload.run()
    const faults = Promise.all([killWriters(run, options), killBrokers(run, options)]).then(async () => {
      if (options.awaitsMaintenance) await awaitMaintenance(run)
      workload.stop()
      await writing
      for (const table of tables) await killer.waitUntil(() => isCurrent(client, table), `${table.topic} is current`)
    })
    await Promise.all([writing, faults.finally(() => finished.abort()), recordHistories(tables, finished.signal)])
  } finally {
    workload.stop()
    finished.abort()
  }
  await killer[Symbol.asyncDispose]()
  const reports: TableReport[] = []
  for (const table of tables) {
    reports.push(await checkTable(run, table))
    await table.store.close()
  }
  const { counts, output } = killer
  return { seed, durationMs: performance.now() - startMs, counts, warnings: output.warnings, tables: reports }
}

async function createTable(
  client: Client,
  topic: string,
  { locations, brokerCount, mode }: KillOptions,
): Promise<Table> {
  const configs = { ...TABLE_CONFIGS, 'table.mode': mode, 'table.location': locations[topic]! }
  const layout = { partitionCount: PARTITION_COUNT, replicationFactor: brokerCount }
  await client.admin.createTopic({ name: topic, ...layout, configs })
  const { bucket, url } = parseTableLocation(locations[topic]!)
  const storage = { store: openStore(bucket, { env: S3_TEST_ENV }), url }
  return { ...storage, topic, history: new SnapshotHistory(storage) }
}

function divideKills(killCount: number): { readonly ofWriters: number; readonly ofBrokers: number } {
  const ofBrokers = Math.ceil(killCount / 4)
  return { ofWriters: killCount - ofBrokers, ofBrokers }
}

async function killWriters({ killer, workload }: Run, { seed, killCount, beforeKill }: KillOptions): Promise<void> {
  const random = seededIntegers(seed)
  const { ofWriters } = divideKills(killCount)
  for (let number = 0; number < ofWriters; number++) {
    if (number % KILLS_PER_ALTERNATION === 0) await killer.alternateWriters(random)
    workload.schemaVersion = Math.ceil(((number + 1) / ofWriters) * Math.min(SCHEMA_CHANGE_COUNT, killCount))
    beforeKill?.(random)
    await killer.killWriter(random)
  }
}

/** Keeps pace with the kills of writers. Every eighth time it kills all brokers. */
async function killBrokers({ killer }: Run, { seed, killCount, brokerCount }: KillOptions): Promise<void> {
  const random = seededIntegers(seed + 1)
  const { ofWriters, ofBrokers } = divideKills(killCount)
  const { counts } = killer
  while (counts.brokerKills < ofBrokers) {
    while (counts.writerKills / ofWriters <= counts.brokerKills / ofBrokers) {
      const { writerKills, pauses } = counts
      await killer.waitUntil(() => counts.writerKills > writerKills || counts.pauses > pauses, 'a writer has a fault')
    }
    await killer.killBrokers(random(8) === 0 ? Math.min(brokerCount, ofBrokers - counts.brokerKills) : 1, random)
  }
}

async function awaitMaintenance({ tables, killer }: Run): Promise<void> {
  for (const { topic } of tables) {
    for (const event of ['table-merged', 'table-swept']) {
      const hasHappened = (): boolean =>
        killer.output.events.some((each) => each.event === event && each.topic === topic)
      await killer.waitUntil(hasHappened, `a writer reports ${event} for ${topic}`)
    }
  }
}

/** Whether no transaction is open, and the table has reached the end of each partition, also for readers of its hint. */
async function isCurrent(client: Client, table: Table): Promise<boolean> {
  const head = (await loadHead(table.store))!
  const hint = await table.store.get('metadata/version-hint.text').then(Number, fallbackOn('OBJECT_NOT_FOUND', 0))
  if (hint < head.version) return false
  const { offsets } = checkLocation(table, head)
  const queries = offsets.map((_, partition) => ({ topic: table.topic, partition, position: 'latest' as const }))
  return (await client.admin.listOffsets(queries)).every(
    ({ error, partition, visibleEnd, lastStableOffset, highWatermark }) =>
      !error && lastStableOffset === highWatermark && offsets[partition]! >= visibleEnd,
  )
}

async function recordHistories(tables: readonly Table[], signal: AbortSignal): Promise<void> {
  const ignoreOutage = (error: unknown): void => {
    if (!isStratalogError(error) || !error.retriable) throw error
  }
  while (!signal.aborted) {
    await Promise.all(tables.map(({ history }) => history.update().catch(ignoreOutage)))
    await sleep(HISTORY_POLL_MS)
  }
}

async function checkTable({ client, killer, workload }: Run, table: Table): Promise<TableReport> {
  const { topic, history } = table
  await history.update()
  const records = await readTopic(client, topic, 'committed')
  const events = killer.output.events.filter((each) => each.topic === topic)
  const named = (name: string): WriterEvent[] => events.filter(({ event }) => event === name)
  const versions = [...named('table-committed'), ...named('table-merged')].map(({ version }) => version)
  const { metadata } = (await loadHead(table.store))!
  return {
    topic,
    records,
    abortedCount: (await readTopic(client, topic, 'uncommitted')).length - records.length,
    snapshotCount: metadata['last-sequence-number'],
    checkedSnapshotCount: history.snapshots.size,
    unreportedCount: metadata['last-sequence-number'] - countSnapshotEvents(events),
    overlapCount: overlapCountOf(events, topic),
    mergeCount: named('table-merged').length,
    sweptFileCount: named('table-swept').reduce((sum, { fileCount }) => sum + fileCount!, 0),
    problems: [
      ...(new Set(versions).size === versions.length ? [] : ['two writers have reported the same version']),
      ...outcomeProblems(records, workload.outcomes),
      ...historyProblems(history, records),
      ...(await rowProblems(table, records)),
    ],
  }
}

function countSnapshotEvents(events: readonly WriterEvent[]): number {
  return events.filter(({ event, fileCount }) => event === 'table-merged' || (event === 'table-committed' && fileCount))
    .length
}
