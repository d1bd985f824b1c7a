/** A corrupt replica is reported while another broker is down, until it is repaired or rebuilt. */
import assert from 'node:assert/strict'
import { open, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import type { TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const DEADLINE_MS = 60_000
const FIRST_SEGMENT = `${'0'.repeat(20)}.log`
const SETTINGS = { 'log.scrub.interval.ms': 1000 }

async function get({ bootstrap }: TestBroker, path: string): Promise<string> {
  return await (await fetch(`http://${bootstrap}${path}`)).text()
}

/** Polls `path` until the response does, or no longer does, match. */
async function untilPage(broker: TestBroker, path: string, pattern: RegExp, shouldMatch = true): Promise<void> {
  let text = ''
  const fits = async (): Promise<boolean> => {
    text = await get(broker, path)
    return pattern.test(text) === shouldMatch
  }
  await until(fits, () => `${path} to ${shouldMatch ? 'match' : 'no longer match'} ${pattern}: ${text}`, DEADLINE_MS)
}

async function flipBit(path: string, position: number): Promise<void> {
  await using file = await open(path, 'r+')
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, position)
  await file.write(Buffer.of(buffer[0]! ^ 4), 0, 1, position)
}

/** Starts three brokers that all hold one record in the partition t-0. */
async function startClusterWithRecord(): Promise<TestCluster> {
  const cluster = await startTestCluster({ topics: [{ name: 't', partitionCount: 1 }], settings: SETTINGS })
  const body = JSON.stringify({ records: [{ value: 'x' }] })
  const headers = { 'content-type': 'application/json' }
  const url = `http://${cluster.brokers[0]!.bootstrap}/v1/topics/t/records`
  const produced = await fetch(url, { method: 'POST', headers, body })
  assert.ok(produced.ok, await produced.text())
  for (const broker of cluster.brokers)
    await untilPage(broker, '/metrics', /^stratalog_topic_log_bytes\{topic="t"\} [1-9]/m)
  return cluster
}

const partitionFile = ({ dataDir }: TestBroker): string => join(dataDir, 'topics', 't-0', FIRST_SEGMENT)
const metadataFile = ({ dataDir }: TestBroker): string =>
  join(dataDir, 'metadata', '__cluster_metadata-0', FIRST_SEGMENT)

test('a batch that is corrupt on two brokers is reported until the third returns, and is then repaired', async () => {
  await using cluster = await startClusterWithRecord()
  const [one, two, three] = cluster.brokers as [TestBroker, TestBroker, TestBroker]
  await three.stop()
  await Promise.all(
    [one, two].flatMap((broker) => [flipBit(partitionFile(broker), 30), flipBit(metadataFile(broker), 30)]),
  )
  await untilPage(one, '/v1/cluster', /-0 is damaged.*CRC.*the repair waits for other replicas/)
  await untilPage(
    one,
    '/v1/cluster',
    /(__cluster_metadata-0 and t-0|t-0 and __cluster_metadata-0) because of corruption/,
  )
  await untilPage(one, '/v1/topics/t/partitions', /"damaged"/)
  await untilPage(two, '/metrics', /^stratalog_replicas_failed 2$/m)

  await three.restart()
  await untilPage(one, '/v1/cluster', /"problems": ?\[\]/)
  for (const broker of [one, two]) {
    await untilPage(broker, '/metrics', /^stratalog_replica_repairs_total 2$/m)
    const [repaired, intact] = await Promise.all([readFile(partitionFile(broker)), readFile(partitionFile(three))])
    assert.deepEqual(repaired.subarray(0, 61), intact.subarray(0, 61))
  }
  assert.doesNotMatch(await get(one, '/v1/topics/t/partitions'), /"generation": ?[1-9]/)
})

test('a replica whose directory is lost is reported until it is rebuilt, also after a restart', async () => {
  await using cluster = await startClusterWithRecord()
  const [one, two, three] = cluster.brokers as [TestBroker, TestBroker, TestBroker]
  await three.stop()
  await two.stop()
  await rm(join(two.dataDir, 'topics', 't-0'), { recursive: true })
  await two.restart()
  await untilPage(
    one,
    '/v1/cluster',
    /replica of t-0 on broker 2 is not served because of corruption.*being rebuilt.*missing/,
  )
  await untilPage(one, '/v1/topics/t/partitions', /"damaged"/)
  await untilPage(two, '/metrics', /^stratalog_replicas_failed 1$/m)
  await two.restart()
  await untilPage(one, '/v1/cluster', /replica of t-0 on broker 2 is not served because of corruption/)

  await three.restart()
  await untilPage(one, '/v1/cluster', /"problems": ?\[\]/)
})
