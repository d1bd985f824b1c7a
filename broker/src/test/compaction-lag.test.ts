/** `max.compaction.lag.ms` on real brokers whose partitions are idle. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { AdminService, ProduceService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker, startTestCluster } from '../testing/index.ts'

const HOUR_MS = 3_600_000
const CONFIGS = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '1' }

async function put(client: WireClient, key: string, value: string | null): Promise<void> {
  const records = [{ key: Buffer.from(key), ...(value === null ? {} : { value: Buffer.from(value) }) }]
  const { acks } = await client.call(ProduceService.produceRecords, { topic: 't', records })
  assert.equal(acks[0]?.error?.message, undefined)
}

function isOnDisk(dataDir: string, text: string): boolean {
  const names = readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.log'))
  return names.some((name) => readFileSync(join(dataDir, name)).includes(text))
}

async function delaySeconds(bootstrap: string): Promise<number> {
  const text = await (await fetch(`http://${bootstrap}/metrics`)).text()
  return Number(/^stratalog_compaction_max_delay_seconds\S* (\S+)$/m.exec(text)?.[1])
}

test('replaced and deleted values leave the disk of every replica of an idle partition', {
  timeout: 60_000,
}, async () => {
  await using cluster = await startTestCluster({ settings: { 'log.cleaner.backoff.ms': 100 } })
  using client = new WireClient(cluster.brokers[0]!.bootstrap)
  const configs = { ...CONFIGS, 'max.compaction.lag.ms': '300' }
  await client.call(AdminService.createTopic, { name: 't', replicationFactor: 3, configs })
  const onAll = (text: string, isThere: boolean): Promise<unknown> =>
    until(() => cluster.brokers.every(({ dataDir }) => isOnDisk(dataDir, text) === isThere), `${text}: ${isThere}`)
  await put(client, 'a', 'old street')
  await put(client, 'a', 'new street')
  await onAll('new street', true)
  await onAll('old street', false)
  await put(client, 'a', null)
  await onAll('new street', false)
})

test('the compaction lag counts across restarts, and a metric reports the delay', { timeout: 60_000 }, async () => {
  await using broker = await startTestBroker({ settings: { 'log.cleaner.backoff.ms': 100 } })
  {
    using client = new WireClient(broker.bootstrap)
    // The minimum lag holds compaction back after the segment is sealed.
    const lags = { 'max.compaction.lag.ms': `${4 * HOUR_MS}`, 'min.compaction.lag.ms': `${4 * HOUR_MS}` }
    await client.call(AdminService.createTopic, { name: 't', configs: { ...CONFIGS, ...lags } })
    await put(client, 'a', 'old street')
    broker.passTime(HOUR_MS)
    await put(client, 'a', 'new street')
    assert.equal(await delaySeconds(broker.bootstrap), 0)
  }
  await broker.restart()
  broker.passTime(1.5 * HOUR_MS)
  const files = (): string[] => readdirSync(broker.dataDir, { recursive: true, encoding: 'utf8' })
  await until(() => files().filter((name) => /\bt-0\b.*\.log$/.test(name)).length === 2, 'a second segment')
  await broker.restart()
  broker.passTime(2 * HOUR_MS)
  await until(async () => (await delaySeconds(broker.bootstrap)) >= 1800, 'a delay of half an hour')
  assert.ok(isOnDisk(broker.dataDir, 'old street'))
  broker.passTime(HOUR_MS)
  await until(() => !isOnDisk(broker.dataDir, 'old street'), 'compaction')
  await until(async () => (await delaySeconds(broker.bootstrap)) === 0, 'no delay')
})
