/**
 * A randomized test of backup and restore. It runs random steps that create every kind of state on real brokers, and
 * takes incremental backups at random points. Then it restores the last backup into an empty cluster, and compares what
 * clients can observe in both clusters.
 * The seed determines the steps, though not the brokers' timing.
 */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import { QueuesService, type StateKind } from '@stratalog/proto'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { BackupWriter } from '../../backup/backup-writer.ts'
import { takeBackup } from '../../backup/take-backup.ts'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { startBackupCluster, waitUntilNoJobIsDue } from './backup-fixture.ts'
import { COMPACTED_TOPIC, History, HOUR_MS, JOB_IDS, QUEUES } from './history.ts'
import { observe, observeJobs } from './observations.ts'
import { issueSchemaId } from './schema-steps.ts'
import { STEPS } from './steps.ts'
import { directoryKilledAt } from './test-storage.ts'

/** The kinds that are drawn most often, because their steps interact with earlier backups. All others occur too. */
const FREQUENT_KINDS: readonly StateKind[] = ['topic', 'compacted-topic', 'queue', 'delayed-job', 'schema']
/** One seed in this many uses three-broker clusters. */
const REPLICATED_EVERY = 8

export async function runRandomHistory(seed: number): Promise<void> {
  const brokerCount = seed % REPLICATED_EVERY === 0 ? 3 : 1
  using directory = new TemporaryDirectory()
  const path = directory.join('backup')
  await using source = await startBackupCluster(brokerCount, {
    'topic.defaults.retention.ms': seed % 2 === 0 ? -1 : 1000 * HOUR_MS,
  })
  const history = new History(source, seed)
  if (history.chance(0.5)) await runKilledBackup(history, path, history.between(0, 5))
  for (const kind of drawKinds(history)) {
    await STEPS[kind](history)
    if (history.chance(0.05)) await runKilledBackup(history, path, history.between(0, 30))
    if (history.chance(kind === 'compacted-topic' ? 0.6 : 0.1)) await backUp(history, path)
  }
  await endTransaction(history)
  // A step may delete records that no run has saved.
  const { stderr } = await source.run(['backup', path, '--allow-incomplete'])
  assert.doesNotMatch(stderr.replaceAll('warning: RECORDS_MISSED', ''), /warning/)
  const acceptance = stderr.includes('RECORDS_MISSED') ? ['--allow-incomplete'] : []
  await source.run(['backup', 'verify', path, ...acceptance])

  await using target = await startBackupCluster(brokerCount)
  await target.run(['restore', path, ...acceptance])
  if (history.chance(0.3)) await target.run(['restore', path, ...acceptance])
  // Before the restarts, which skip ids.
  assert.equal(await issueSchemaId(target), await issueSchemaId(source))
  if (history.chance(0.3)) await target.restart()
  // A restore redelivers the jobs that were in flight. So does a restart, which makes the source comparable.
  await source.restart()
  await assertEqual(source, target, observe)
  await assertSameBehaviorOverTime(source, target)
}

/** The same with tiered history in place of a backup. Even seeds restore it into a cluster that has the same bucket. */
export async function runTieredHistory(seed: number): Promise<void> {
  using directory = new TemporaryDirectory()
  const settingsOf = (bucket: string) => ({
    'remote.storage.url': pathToFileURL(directory.join(bucket)).href,
    'remote.storage.save.users': 'true',
    'topic.defaults.remote.storage.enable': 'true',
    'topic.defaults.local.retention.ms': 0,
  })
  await using source = await startBackupCluster(1, {
    ...settingsOf('source'),
    'topic.defaults.retention.ms': 1000 * HOUR_MS,
  })
  const history = new History(source, seed)
  for (const kind of drawKinds(history)) {
    await STEPS[kind](history)
    if (history.chance(0.2)) await source.client.admin.bucket.sync()
  }
  await endTransaction(history)
  await source.client.admin.alterTopicConfig(COMPACTED_TOPIC, { set: { 'remote.storage.enable': 'true' } })
  await source.run(['bucket', 'sync'])

  await using target = await startBackupCluster(1, settingsOf(seed % 2 === 0 ? 'source' : 'target'))
  const { stderr } = await target.run(['restore', directory.join('source')])
  assert.doesNotMatch(stderr.replaceAll(/warning: (SETTING_PINNED|TOPICS_LEFT_OUT)/g, ''), /warning/)
  const leftOut = /TOPICS_LEFT_OUT: .*: (.*)/.exec(stderr)?.[1]?.split(', ') ?? []
  for (const { name } of await source.topics()) assert.ok(!leftOut.includes(name), `${name} was not deleted`)
  if (history.chance(0.3)) await target.restart()
  await source.restart()
  await assertEqual(source, target, observe)
  assert.ok((await issueSchemaId(target)) > (await issueSchemaId(source)), 'ids are skipped')
  await assertSameBehaviorOverTime(source, target)
}

function drawKinds(history: History): StateKind[] {
  const all = Object.keys(STEPS) as StateKind[]
  const drawn = Array.from({ length: history.between(8, 20) }, () =>
    history.pick(history.chance(0.6) ? FREQUENT_KINDS : all),
  )
  const ranked = [...all, ...drawn].map((kind) => ({ kind, rank: history.random.fraction() }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ kind }) => kind)
}

async function backUp(history: History, path: string): Promise<void> {
  const topics = await history.cluster.topics()
  const options = [
    ...(history.endTransaction === null ? [] : ['--transaction-wait', '1ms']),
    ...(history.chance(0.2) ? ['--prune'] : []),
    ...(history.chance(0.15) && topics.length > 0 ? ['--topic', history.pick(topics).name] : []),
  ]
  await history.cluster.run(['backup', path, '--allow-incomplete', ...options])
  await endTransaction(history)
}

export async function endTransaction(history: History): Promise<void> {
  await history.endTransaction?.()
  history.endTransaction = null
}

/** Runs a backup that is killed at kill point number `point`. It completes if it has fewer points. */
async function runKilledBackup({ cluster }: History, path: string, point: number): Promise<void> {
  await using writer = new BackupWriter(directoryKilledAt(point, path))
  const options = {
    topics: [],
    withAccess: true,
    withSettings: true,
    withSchemas: true,
    prune: false,
    parallelism: 2,
    bytesPerSecondMax: null,
    skipCorrupt: false,
    transactionWaitMs: 0,
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onLostFile: () => undefined,
  }
  await takeBackup(cluster.client, writer, options).catch((error: unknown) => assert.match(String(error), /killed/))
}

/**
 * Asserts that an observation is equal in both clusters. It retries, because brokers that have just restarted reject
 * some requests, and due jobs take a moment to be enqueued.
 */
export async function assertEqual(
  source: InProcessCluster,
  target: InProcessCluster,
  observation: (cluster: InProcessCluster) => Promise<unknown>,
): Promise<void> {
  await eventually(async () => {
    const [expected, actual] = await Promise.all([observation(source), observation(target)])
    assert.deepEqual(actual, expected)
  })
}

/** Asserts that both clusters deduplicate the same job ids, and enqueue the same jobs as time passes. */
export async function assertSameBehaviorOverTime(source: InProcessCluster, target: InProcessCluster): Promise<void> {
  const clusters = [source, target]
  const queues = (await source.topics()).map(({ name }) => name).filter((name) => QUEUES.includes(name))
  const jobs = JOB_IDS.slice(0, 2).map((id) => ({ id, unlessPut: true, value: Buffer.from('again') }))
  const putAgain = ({ client }: InProcessCluster): Promise<unknown> =>
    Promise.all(queues.map((queue) => eventually(() => client.call(QueuesService.delayJobs, { queue, jobs }))))
  await Promise.all(clusters.map(putAgain))
  await assertEqual(source, target, observeJobs)
  for (const passedMs of [12 * HOUR_MS, 36 * HOUR_MS]) {
    for (const cluster of clusters) cluster.passTime(passedMs - cluster.clockAdvanceMs)
    await Promise.all(clusters.flatMap((cluster) => queues.map((queue) => waitUntilNoJobIsDue(cluster, queue))))
    await assertEqual(source, target, observeJobs)
  }
}
