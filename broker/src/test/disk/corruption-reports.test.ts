/** A corrupt replica is reported while another broker is down, until it is rebuilt. */
import assert from 'node:assert/strict'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster } from '../../testing/test-cluster.ts'

const DEADLINE_MS = 60_000
const FIRST_SEGMENT = `${'0'.repeat(20)}.log`
const SETTINGS = { 'log.scrub.interval.ms': 1000 }

async function get({ bootstrap }: TestBroker, path: string): Promise<string> {
  return await (await fetch(`http://${bootstrap}${path}`)).text()
}

/** Polls `path` until the response does, or no longer does, match. */
async function until(broker: TestBroker, path: string, pattern: RegExp, shouldMatch = true): Promise<void> {
  const deadline = AbortSignal.timeout(DEADLINE_MS)
  for (let text = await get(broker, path); pattern.test(text) !== shouldMatch; text = await get(broker, path)) {
    assert.ok(!deadline.aborted, `${path} ${shouldMatch ? 'lacks' : 'still has'} ${pattern}: ${text}`)
    await delay(50)
  }
}

async function flipBit(path: string, position: number): Promise<void> {
  await using file = await open(path, 'r+')
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, position)
  await file.write(Buffer.of(buffer[0]! ^ 4), 0, 1, position)
}

test('corrupt replicas of a partition and of the metadata log are reported until they are rebuilt', async () => {
  await using cluster = await startTestCluster({ topics: [{ name: 't', partitionCount: 1 }], settings: SETTINGS })
  const [one, two, three] = cluster.brokers as [TestBroker, TestBroker, TestBroker]
  const body = JSON.stringify({ records: [{ value: 'x' }] })
  const headers = { 'content-type': 'application/json' }
  const produced = await fetch(`http://${one.bootstrap}/v1/topics/t/records`, { method: 'POST', headers, body })
  assert.ok(produced.ok, await produced.text())
  await until(two, '/metrics', /^stratalog_topic_log_bytes\{topic="t"\} [1-9]/m)
  await three.stop()

  await flipBit(join(two.dataDir, 'topics', 't-0', FIRST_SEGMENT), 30)
  await until(one, '/v1/cluster', /replica of t-0 on broker 2 is not served because of corruption.*being rebuilt.*CRC/)
  await until(one, '/v1/topics/t/partitions', /"damaged"/)
  await until(two, '/metrics', /^stratalog_replicas_failed 1$/m)
  await two.restart()
  await until(one, '/v1/cluster', /replica of t-0 on broker 2 is not served because of corruption/)

  await three.restart()
  await until(one, '/v1/cluster', /"problems": ?\[\]/)
  await three.stop()
  await flipBit(join(two.dataDir, 'metadata', '__cluster_metadata-0', FIRST_SEGMENT), 30)
  await until(one, '/v1/cluster', /replica of __cluster_metadata-0 on broker 2 is not served because of corruption/)
  await three.restart()
  await until(one, '/v1/cluster', /corruption/, false)
})
