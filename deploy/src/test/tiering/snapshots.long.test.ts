/** Restores all brokers of a cluster from snapshots, as docs/backup.md describes, with real processes and a bucket. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { TIERED } from './tiering-fixture.ts'

const CONFIGS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  busy: TIERED,
  compacted: { ...TIERED, 'cleanup.policy': 'compact', 'local.retention.ms': '-2' },
  idle: TIERED,
  untiered: {},
}

class Site {
  /** What each topic must have, as `OFFSET KEY`. */
  expected: Record<string, string[]> = { busy: [], compacted: [], idle: [], untiered: [] }
  readonly cluster: ProcessCluster
  readonly #ids: readonly number[]

  constructor(cluster: ProcessCluster) {
    this.cluster = cluster
    this.#ids = cluster.ids
  }

  async write(topics: readonly string[], prefix: string, count: number): Promise<void> {
    await using client = createClient({ bootstrap: this.cluster.bootstrap, logger: SILENT_LOGGER })
    await using producer = createProducer(client)
    for (const topic of topics) {
      for (let index = 0; index < count; index++) {
        const { offset } = await producer.send({ topic, key: `${prefix}-${index}`, value: prefix })
        this.expected[topic]!.push(`${offset} ${prefix}-${index}`)
      }
    }
  }

  async assertRecords(): Promise<void> {
    await using client = createClient({ bootstrap: this.cluster.bootstrap, logger: SILENT_LOGGER })
    for (const [topic, expected] of Object.entries(this.expected)) {
      await using consumer = createConsumer(client)
      const found: string[] = []
      for await (const { offset, key } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
        found.push(`${offset} ${key}`)
      assert.deepEqual(found, expected, topic)
    }
  }

  /** Kills all brokers, calls `act` with each data directory, and starts them again. */
  async whileDown(act: (dataDir: string) => void): Promise<void> {
    await Promise.all(this.#ids.map((id) => this.cluster.broker(id).kill()))
    for (const id of this.#ids) act(this.cluster.dataDir(id))
    await Promise.all(this.#ids.map((id) => this.cluster.restart(id)))
  }

  async waitUntilOffloaded(topic: string): Promise<void> {
    const lastOffset = Number.parseInt(this.expected[topic]!.at(-1)!, 10)
    const isOffloaded = (id: number): boolean =>
      readdirSync(join(this.cluster.dataDir(id), 'topics', `${topic}-0`))
        .filter((name) => name.endsWith('.log'))
        .every((name) => Number.parseInt(name, 10) > lastOffset)
    await this.cluster.until(async () => this.#ids.every(isOffloaded), `${topic} stays on disk`)
  }

  async run(args: readonly string[], status = 0): Promise<string> {
    const { stdout, stderr } = await this.cluster.run(args, { status })
    return `${stdout}${stderr}`
  }
}

function takeSnapshot(dataDir: string): void {
  cpSync(dataDir, `${dataDir}.snapshot`, { recursive: true, preserveTimestamps: true })
}

function restoreSnapshot(dataDir: string): void {
  rmSync(dataDir, { recursive: true })
  cpSync(`${dataDir}.snapshot`, dataDir, { recursive: true, preserveTimestamps: true })
}

test('a recovery keeps a restored log, although the bucket has a longer one', { timeout: 600_000 }, async () => {
  using bucket = new TemporaryDirectory()
  await using cluster = await ProcessCluster.start(2, { 'remote.storage.url': pathToFileURL(bucket.path).href })
  const site = new Site(cluster)
  await cluster.client.admin.createTopic({ name: 'busy', partitionCount: 1, replicationFactor: 2, configs: TIERED })
  site.expected = { busy: [] }
  await site.write(['busy'], 'old', 2)
  await site.whileDown(takeSnapshot)
  const saved = structuredClone(site.expected)
  await site.write(['busy'], 'lost', 20)
  await site.whileDown(() => undefined)
  await site.write(['busy'], 'lost-later', 1)
  await site.run(['bucket', 'sync'])
  await site.whileDown(restoreSnapshot)
  site.expected = saved
  await site.write(['busy'], 'new', 5)
  await cluster.broker(2).kill()
  assert.match(await site.run(['partition', 'recover', 'busy', '--lost', '2', '--yes']), /busy-0 +1 +replica/)
  await site.assertRecords()
})

for (const brokerCount of [1, 3]) {
  test(`a cluster of ${brokerCount} keeps every record that it acknowledges after a restore`, {
    timeout: 600_000,
  }, async () => {
    using bucket = new TemporaryDirectory()
    const url = pathToFileURL(bucket.path).href
    const settings = {
      'remote.storage.url': url,
      'remote.storage.delete.delay.ms': '1000',
      'retention.check.ms': '200',
    }
    await using cluster = await ProcessCluster.start(brokerCount, settings)
    const site = new Site(cluster)
    const topics = Object.keys(CONFIGS)
    for (const name of topics)
      await cluster.client.admin.createTopic({
        name,
        partitionCount: 1,
        replicationFactor: brokerCount,
        configs: CONFIGS[name]!,
      })
    await site.write(topics, 'old', 5)
    await site.waitUntilOffloaded('busy')
    await site.waitUntilOffloaded('idle')
    await site.whileDown(takeSnapshot)
    const saved = structuredClone(site.expected)
    const manifests = (readdirSync(bucket.path, { recursive: true }) as string[]).filter((key) =>
      /busy.*manifests\/.*json$/.test(key),
    )

    await site.write(['busy', 'compacted', 'untiered'], 'lost', 5)
    await site.run(['bucket', 'sync'])
    // The bucket also gets epochs that the restored brokers have not reached.
    await site.whileDown(() => undefined)
    await site.write(['busy'], 'lost-later', 1)
    await site.run(['bucket', 'sync'])
    await cluster.until(
      async () => !manifests.some((key) => existsSync(join(bucket.path, key))),
      'the manifests of the snapshots are not swept',
    )
    await site.whileDown(restoreSnapshot)
    site.expected = saved
    await site.write(topics, 'new', 15)
    await site.assertRecords()
    await site.run(['bucket', 'sync', 'idle'])
    assert.match(await site.run(['cluster', 'health'], 6), /only copy of lost records/)

    for (const topic of ['busy', 'compacted']) {
      assert.match(await site.run(['bucket', 'sync', topic], 1), /only copy of lost records[\s\S]*--overwrite/)
      assert.match(await site.run(['replay', topic, '--data', url]), /lost-4/)
      assert.match(await site.run(['bucket', 'sync', topic, '--overwrite'], 2), /permanently deletes/)
      await site.run(['bucket', 'sync', topic, '--overwrite', '--yes'])
      const exported = await site.run(['replay', topic, '--data', url])
      assert.deepEqual([/old-0/.test(exported), /lost/.test(exported), /new-14/.test(exported)], [true, false, true])
    }
    await site.waitUntilOffloaded('busy')
    await site.waitUntilOffloaded('idle')
    await site.assertRecords()
    await cluster.waitUntilHealthy()
    await site.run(['bucket', 'verify', url, '--deep'])
  })
}
