/**
 * The failure scenario of tiered storage: clients write and read tiered topics that keep nothing uploaded on disk,
 * while brokers and the S3 server are killed and paused.
 *
 * ```
 *  faults ─> writers stop ─> all is uploaded and trimmed ─> final reads ─> brokers stop ─> server restarts ─> bucket is read
 * ```
 * The history is checked twice: with the consumers' reads, and with only the bucket's content in their place.
 */
import { copyFileSync, mkdirSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readCurrentManifest } from '@stratalog/bucket'
import { S3_TEST_ENV } from '@stratalog/bucket/testing'
import { messageOf } from '@stratalog/proto'
import { FaultRun, type FaultRunOptions, type FaultRunReport } from '../chaos/fault-run.ts'
import { checkFaultNames } from '../chaos/nemesis/faults.ts'
import {
  type ClientLoad,
  createTopics,
  PARTITIONS,
  readEverything,
  startClients,
  TOPICS,
} from '../chaos/produce-consume.ts'
import { anomalyLines, faultsLine, findingLines } from '../chaos/report.ts'
import { checkHistories, type HistoryFindings } from '../chaos/verify/check-histories.ts'
import type { ClientProcess } from '../chaos/workload/client-process.ts'
import { HistoryFile } from '../chaos/workload/history-file.ts'
import type { Verdict } from '../history/index.ts'
import { findPartition, readPartition } from './bucket-reader.ts'
import { STORE_FAULTS } from './store-faults.ts'
import { type FaultyStore, openTestStore } from './store-server.ts'

export interface TieringOptions extends FaultRunOptions, ClientLoad {
  readonly store: FaultyStore
}

export interface TieringReport extends FaultRunReport, Pick<HistoryFindings, 'verdict' | 'faults'> {
  /** The verdict on the writes and the bucket's content. */
  readonly bucketVerdict: Verdict
}

interface PartitionEnd {
  readonly visibleEnd: number
  readonly highWatermark: number
}

const PREFIX = 'tiering'
/** The short delay lets sweeps run during the faults. */
const BROKER_SETTINGS = { 'retention.check.ms': '500', 'remote.storage.delete.delay.ms': '5000' }
const TOPIC_CONFIGS = {
  'remote.storage.enable': 'true',
  'remote.upload.interval.ms': '1000',
  'local.retention.ms': '0',
  'retention.ms': '-1',
}
const POLL_MS = 200

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runTiering(options: TieringOptions): Promise<TieringReport> {
  const { store, healthTimeoutMs } = options
  const names = options.faults ?? Object.keys(STORE_FAULTS)
  checkFaultNames(names, Object.keys(STORE_FAULTS), (name) => name in STORE_FAULTS)
  const settings = { ...BROKER_SETTINGS, 'remote.storage.url': store.urlOf(PREFIX) }
  const cluster = { hasProxy: false, settings, environmentFor: () => S3_TEST_ENV }
  await using run = await FaultRun.start(options, PARTITIONS, cluster)
  await createTopics(run)
  await enableTiering(run, healthTimeoutMs)
  await run.waitForClusterRecovery('start')
  const [writers, readers] = await startClients(run, options)
  const history = new HistoryFile(run.historyPath('nemesis'))
  await run.injectFaults({
    names,
    kinds: STORE_FAULTS,
    contextOf: (context) => ({ ...context, store }),
    waitForRecovery: (after) => run.waitForClusterRecovery(after),
    history,
  })
  history.close()
  await Promise.all([run.cluster.heal(), store.start()])
  await run.waitForClusterRecovery('the last fault')
  await stopClients(run, writers)
  const ends = await endsOf(run)
  run.log('waiting until everything is uploaded and trimmed')
  await run.runAndRecordFailure('offloading', () => waitUntilOffloaded(run, options, ends))
  await readEverything(run, healthTimeoutMs)
  await stopClients(run, readers)
  await run.stopCluster()
  run.log(`restarting ${store.name}, and reading the bucket alone`)
  await store.kill()
  await store.start()
  const bucketVerdict = await checkBucket(run, options, writers, ends)
  const { verdict, faults } = await checkHistories(join(options.directory, 'history'), 'fsynced')
  return { ...run.report(verdict.valid && bucketVerdict.valid), verdict, faults, bucketVerdict }
}

export function renderTieringReport(report: TieringReport): string {
  const { verdict, bucketVerdict, faults } = report
  const { invoked, ok, failed, unknown, read } = verdict.totals
  return [
    faultsLine(report, faults.length, new Set(faults.map(({ fault }) => fault)).size),
    `${invoked} values sent: ${ok} acknowledged, ${failed} refused, ${unknown} unknown`,
    `${read} records read through brokers`,
    ...anomalyLines(verdict),
    `${bucketVerdict.totals.read} records read from the bucket alone`,
    ...anomalyLines(bucketVerdict),
    ...findingLines(report),
  ].join('\n')
}

/** Retries, because on a busy machine the brokers may not load the AWS SDK within the timeout of their bucket test. */
async function enableTiering({ cluster }: FaultRun, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  for (const { name } of TOPICS) {
    const enable = (): Promise<null> =>
      cluster.client.admin.alterTopicConfig(name, { set: TOPIC_CONFIGS }).then(() => null)
    await waitUntilResolved(name, enable, deadlineMs)
  }
}

async function stopClients(run: FaultRun, clients: readonly ClientProcess[]): Promise<void> {
  for (const client of clients) await run.runAndRecordFailure(`stopping ${client.name}`, () => client.stop())
}

/** Returns the ends in the order of the partitions' numbers. */
async function endsOf({ cluster }: FaultRun): Promise<readonly PartitionEnd[]> {
  const queries = PARTITIONS.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
  const ends = await cluster.client.admin.listOffsets(queries, { timeoutMs: 60_000 })
  for (const { error } of ends) if (error !== null) throw error
  return ends
}

/** Waits until the bucket has all records and no broker has any, so that the final reads come from the bucket. */
async function waitUntilOffloaded(
  run: FaultRun,
  options: TieringOptions,
  ends: readonly PartitionEnd[],
): Promise<void> {
  const deadlineMs = performance.now() + options.healthTimeoutMs
  const bucket = openTestStore(options.store.urlOf(PREFIX))
  try {
    for (const each of PARTITIONS) {
      const name = `${each.topic}-${each.partition}`
      const { visibleEnd } = ends[each.number]!
      const findProblem = async (): Promise<string | null> => {
        const uploadedEnd = (await readCurrentManifest(await findPartition(bucket, each)))?.endOffset ?? 0
        if (uploadedEnd < visibleEnd) return `it is uploaded up to ${uploadedEnd} of ${visibleEnd}`
        const untrimmed = run.cluster.brokers.find(({ options }) => localStartOf(options.dataDir, name) < visibleEnd)
        return untrimmed === undefined ? null : `${untrimmed.name} keeps uploaded segments`
      }
      await waitUntilResolved(name, findProblem, deadlineMs)
    }
  } finally {
    await bucket.close()
  }
}

/** Polls until `findProblem` returns null. Its errors count as problems. Throws the last one at the deadline. */
async function waitUntilResolved(
  subject: string,
  findProblem: () => Promise<string | null>,
  deadlineMs: number,
): Promise<void> {
  for (;;) {
    const problem = await findProblem().catch(messageOf)
    if (problem === null) return
    if (performance.now() > deadlineMs) throw new Error(`${subject}: ${problem}`)
    await sleep(POLL_MS)
  }
}

function localStartOf(dataDir: string, partitionName: string): number {
  const segments = readdirSync(join(dataDir, 'topics', partitionName)).filter((name) => name.endsWith('.log'))
  return Number.parseInt(segments.sort()[0] ?? '0', 10)
}

/** Checks the writers' histories against the bucket's content, without any consumer's reads. */
async function checkBucket(
  run: FaultRun,
  { directory, store }: TieringOptions,
  writers: readonly ClientProcess[],
  ends: readonly PartitionEnd[],
): Promise<Verdict> {
  const historyDirectory = join(directory, 'bucket-history')
  mkdirSync(historyDirectory)
  for (const path of writers.map(({ name }) => run.historyPath(name))) {
    copyFileSync(path, join(historyDirectory, basename(path)))
  }
  const history = new HistoryFile(join(historyDirectory, 'bucket.ndjson'))
  const bucket = openTestStore(store.urlOf(PREFIX))
  for (const each of PARTITIONS) {
    const description = `reading ${each.topic}-${each.partition} from the bucket`
    await run.runAndRecordFailure(description, () => readPartition(bucket, each, history))
    const { visibleEnd, highWatermark } = ends[each.number]!
    history.append({ kind: 'final', partition: each.number, visibleEnd, highWatermark })
  }
  history.close()
  await bucket.close()
  return (await checkHistories(historyDirectory, 'fsynced')).verdict
}
