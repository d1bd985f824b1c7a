/** Tests the state, metrics and health problems of tables in a cluster whose writer is dead. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { requestHttp, startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { S3_TEST_ENV, startS3TestServer } from '@stratalog/bucket/testing'
import { type Client, createClient, type TableInfo } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { commitTable } from './table-fixture.ts'

Object.assign(process.env, S3_TEST_ENV)

const HOUR_MS = 3_600_000

const directory = new TemporaryDirectory()
let cluster: TestCluster
let client: Client

before(async () => {
  cluster = await startTestCluster()
  client = createClient({ bootstrap: cluster.bootstrap })
  const configs = { 'table.location': directory.join('orders'), 'table.commit.interval.ms': 1000 }
  await client.admin.createTopic({
    name: 'orders',
    partitionCount: 2,
    configs: { ...configs, 'retention.ms': 10 * HOUR_MS },
  })
})
after(async () => {
  await client.close()
  await cluster.close()
  directory[Symbol.dispose]()
})

/** Writes records with old timestamps to partition 0, and returns the offset after them. */
async function produce(count: number): Promise<number> {
  const records = Array.from({ length: count }, () => ({ value: Buffer.from('{}'), timestamp: 1000 }))
  await client.admin.produceRecords({ topic: 'orders', partition: 0, records })
  return (await client.admin.tables.describe('orders')).partitions[0]!.endOffset!
}

async function untilState(state: TableInfo['state'], topic = 'orders'): Promise<TableInfo> {
  let table: TableInfo | undefined
  const hasState = async (): Promise<boolean> => {
    table = await client.admin.tables.describe(topic)
    return table.state === state
  }
  await until(hasState, () => `${state} in ${JSON.stringify(table)}`)
  return table!
}

async function untilProblems(...expected: string[]): Promise<void> {
  let kinds: string[] = []
  const areExpected = async (): Promise<boolean> => {
    kinds = (await client.admin.describeCluster()).causes.map(({ kind }) => kind)
    return kinds.join() === expected.join()
  }
  await until(areExpected, () => `${expected} instead of ${kinds}`)
}

/** Returns the value at each broker that exports the metric. */
async function metricValues(name: string): Promise<number[]> {
  const pages = await Promise.all(cluster.brokers.map(({ bootstrap }) => requestHttp(bootstrap, '/metrics')))
  const pattern = new RegExp(`^stratalog_table_${name}\\{topic="orders"\\} (.*)`, 'm')
  return pages.flatMap(({ text }) => pattern.exec(text)?.[1] ?? []).map(Number)
}

test('a table is pending, then backfilling, then current', async () => {
  const end = await produce(5)
  const pending = await untilState('pending')
  assert.deepEqual([pending.lagRecords, pending.contents, pending.partitions[0]!.nextOffset], [5, null, null])
  await commitTable(client, 'orders', { offsets: [end - 2, 0], completeAtMs: null }, 3)
  assert.equal((await untilState('backfilling')).lagRecords, 2)
  // The offset after a control batch exceeds the visible end.
  await commitTable(client, 'orders', { offsets: [end + 1, 0], rejectedCount: 1 }, 2)
  const { lagRecords, stalenessMs, retentionRisk, contents } = await untilState('current')
  assert.deepEqual([lagRecords, stalenessMs, retentionRisk], [0, 0, 0])
  assert.deepEqual([contents!.rowCount, contents!.fileCount, contents!.rejectedCount], [5, 2, 1])
  const { json } = await requestHttp(cluster.brokers[1]!.bootstrap, '/v1/tables/orders')
  assert.deepEqual(json!['contents'], contents)
  await until(async () => (await metricValues('rows')).join() === '5', 'one broker to export the rows')
})

test('the staleness of an idle topic starts with its next record, and survives a change of leader', async () => {
  await produce(1)
  cluster.passTime(2 * HOUR_MS)
  assert.equal((await untilState('current')).stalenessMs, 0)
  await produce(1)
  const { stalenessMs, lagRecords } = await client.admin.tables.describe('orders')
  assert.ok(lagRecords === 1 && stalenessMs! < HOUR_MS, `${lagRecords} records, ${stalenessMs} ms`)
  await until(async () => (await metricValues('lag_records')).join() === '1')
  cluster.passTime(HOUR_MS)
  const [partition] = await client.admin.describePartitions({ topics: ['orders'] })
  await client.admin.transferLeader('orders', 0, (partition!.leaderId! % 3) + 1)
  assert.equal(Math.round((await untilState('stale')).stalenessMs! / HOUR_MS), 1)
  await until(async () => (await metricValues('stale')).join() === '1')
})

test('problems of tables are reported, but leave the cluster healthy', async () => {
  await untilProblems('table-without-writer')
  cluster.passTime(5 * HOUR_MS)
  await client.admin.tables.heartbeat({ writerName: 'slow' })
  await untilProblems('table-retention', 'table-stale')
  const { isRetentionAtRisk, retentionLeftMs } = await client.admin.tables.describe('orders')
  assert.deepEqual([isRetentionAtRisk, Math.round(retentionLeftMs! / HOUR_MS)], [true, 4])
  const { bootstrap } = cluster
  assert.equal((await runCommand(['cluster', 'health'], { bootstrap })).status, 0)
  const doctor = await runCommand(['doctor'], { bootstrap })
  assert.match(String(doctor.stdout), /warning +tables +The table of topic orders lacks records that retention/)
  const gap = { cause: 'deleted', partition: 0, startOffset: 6, endOffset: 7, foundAtMs: Date.now() } as const
  await commitTable(client, 'orders', { offsets: [100, 0], gaps: [gap], missedCount: 1 })
  await client.admin.tables.heartbeat({ writerName: 'slow' })
  await untilProblems('table-gap')
})

test('a bucket that hangs does not block the list, and callers do not multiply its requests', async (t) => {
  const s3 = await startS3TestServer()
  t.after(() => s3.close())
  const gate = Promise.withResolvers<void>()
  s3.inject({ type: 'hold', until: gate.promise })
  await client.admin.createTopic({ name: 'remote', configs: { 'table.location': s3.urlOf('remote') } })
  const lists = await Promise.all(Array.from({ length: 10 }, () => client.admin.tables.list()))
  for (const tables of lists) {
    assert.deepEqual(
      tables.map(({ state }) => state),
      ['current', 'unknown'],
    )
  }
  assert.ok(s3.requests.length <= cluster.brokers.length, `${s3.requests.length} requests`)
  gate.resolve()
  await untilState('pending', 'remote')
})
