import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { createClient } from '@stratalog/client'
import { clusterSource, createConsumer, createQueue, replay } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { type EmbeddedBroker, embed } from './embed.ts'

const MIB = 1024 * 1024

async function valuesOf(broker: EmbeddedBroker, topic: string): Promise<string[]> {
  await using consumer = createConsumer(broker)
  const values: string[] = []
  const records = await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })
  for await (const { value } of records) values.push(String(value))
  return values
}

/**
 * Runs a program in a separate process.
 * @returns its output.
 */
function runProgram(text: string): Promise<string> {
  const program = `import { createQueue } from '@stratalog/consumer'
    import { embed } from ${JSON.stringify(fileURLToPath(new URL('./embed.ts', import.meta.url)))}
    ${text}`
  const args = ['--conditions=typescript-source', '--input-type=module', '--eval', program]
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd: import.meta.dirname, timeout: 60_000 }, (_, stdout, stderr) =>
      resolve(stdout + stderr),
    )
  })
}

test('clients of every kind use an in-memory broker, and no port is open', async () => {
  const tcpCount = (): number => process.getActiveResourcesInfo().filter((name) => name.startsWith('TCP')).length
  const before = tcpCount()
  await using broker = await embed({ topics: ['orders', { name: 'wide', partitionCount: 3 }] })
  assert.equal(broker.address, null)
  await using client = createClient({ ...broker, clientId: 'admin' })
  const topics = await client.admin.describeTopics(['orders', 'wide'])
  assert.deepEqual(
    topics.map(({ partitions }) => partitions.length),
    [1, 3],
  )
  await using producer = createProducer(broker)
  const { durability } = await producer.send({ topic: 'orders', value: 'one' })
  assert.equal(durability, 'memory')
  await Promise.all(
    Array.from({ length: 500 }, (_, i) => producer.send({ topic: 'orders', value: `${i}`.padEnd(20_000) })),
  )
  assert.equal((await valuesOf(broker, 'orders')).length, 501)

  await using jobs = createQueue<{ readonly to: string }>(broker, 'emails')
  await jobs.put({ to: 'ann' })
  const job = await jobs.take({ waitMs: 10_000 })
  assert.deepEqual(job?.value, { to: 'ann' })
  await job.done()
  assert.equal((await jobs.stats()).ready, 0)
  // Connections of other tests in this process may end meanwhile.
  assert.ok(tcpCount() <= before)
})

test('groups, replays and errors work as with a standalone broker', async () => {
  await using broker = await embed({ topics: [{ name: 'orders', partitionCount: 3 }] })
  await using client = createClient(broker)
  await assert.rejects(client.admin.createTopic({ name: 'orders' }), { code: 'TOPIC_ALREADY_EXISTS', topic: 'orders' })
  await using producer = createProducer(client)
  const count = 2_000
  await Promise.all(
    Array.from({ length: count }, (_, i) => producer.send({ topic: 'orders', key: `${i}`, value: 'x'.repeat(5_000) })),
  )

  const stop = new AbortController()
  const seen = new Set<string>()
  await using consumer = createConsumer(broker)
  const subscription = await consumer.subscribe({ group: 'readers', topics: ['orders'], from: 'earliest' })
  const handler = async ({ key }: { readonly key: Buffer | null }): Promise<void> => {
    seen.add(String(key))
    if (seen.size === count) stop.abort()
  }
  await assert.rejects(subscription.run({ signal: stop.signal, handler }), { code: 'CANCELLED' })
  assert.equal(seen.size, count)
  await subscription.close()

  using directory = new TemporaryDirectory()
  const sink = { kind: 'files', dir: directory.join('out'), format: 'ndjson' } as const
  const { recordCount } = await replay({ source: clusterSource(client), plan: { topics: ['orders'] }, sink })
  assert.equal(recordCount, count)
})

test('buffered records are flushed on close, and are present after reopening the directory', async () => {
  using directory = new TemporaryDirectory()
  const options = { directory: directory.path, topics: ['orders'] }
  const broker = await embed(options)
  const producer = createProducer(broker)
  for (const value of ['one', 'two']) void producer.send({ topic: 'orders', value })
  await broker.close()
  await assert.rejects(producer.send({ topic: 'orders', value: 'late' }), { code: /CLOSED/ })
  assert.throws(() => broker.transport.openChannel('late'), { code: 'BROKER_NOT_AVAILABLE' })

  await using again = await embed({ ...options, topics: [{ name: 'orders', partitionCount: 2 }] })
  assert.deepEqual(await valuesOf(again, 'orders'), ['one', 'two'])
})

test('opening a directory that is in use reports the process that holds it', async () => {
  using directory = new TemporaryDirectory()
  await using broker = await embed({ directory: directory.path })
  await assert.rejects(embed({ directory: directory.path }), { code: 'DATA_DIRECTORY_IN_USE', message: /this one/ })
  const directoryText = JSON.stringify(directory.path)
  const output = await runProgram(
    `await embed({ directory: ${directoryText} }).catch((error) => console.log(error.code, error.message))`,
  )
  assert.match(output, new RegExp(`DATA_DIRECTORY_IN_USE .* process ${process.pid}`))
  assert.equal(broker.address, null)
})

test('a program that waits for a job stays alive, and exits once everything is closed', async () => {
  const output = await runProgram(`
    const broker = await embed()
    const jobs = createQueue(broker, 'emails')
    await jobs.put('later', { delayMs: 1500 })
    console.log((await jobs.take({ waitMs: 30_000 }))?.value)
    await broker.close()`)
  assert.equal(output, 'later\n')
})

test('other programs can connect only on the requested port', async () => {
  await using broker = await embed({ port: 0, topics: ['orders'] })
  assert.match(String(broker.address), /^127\.0\.0\.1:\d+$/)
  await using producer = createProducer({ bootstrap: broker.address! })
  await producer.send({ topic: 'orders', value: 'from afar' })
  assert.deepEqual(await valuesOf(broker, 'orders'), ['from afar'])
})

test('memory is bounded: finished jobs free space, and a full broker rejects records', async () => {
  await using broker = await embed({ memoryBytesMax: 16 * MIB, topics: ['orders'] })
  await using jobs = createQueue<string>(broker, 'pages')
  const page = 'x'.repeat(MIB / 4)
  for (let i = 0; i < 50; i++) {
    await jobs.put(page)
    const job = await jobs.take({ waitMs: 10_000 })
    await job?.done()
  }
  await using producer = createProducer(broker, { deliveryTimeoutMs: 2_000 })
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await producer.send({ topic: 'orders', value: page })
  }
  await assert.rejects(fill(), { code: 'DELIVERY_TIMED_OUT', message: /DISK_FULL/ })
})

test('in-process clients bypass authentication and authorization', async () => {
  await using broker = await embed({
    topics: ['orders'],
    settings: { authorization: 'on', 'super.users': 'User:admin' },
  })
  await using producer = createProducer(broker)
  await producer.send({ topic: 'orders', value: 'mine' })
  assert.deepEqual(await valuesOf(broker, 'orders'), ['mine'])
})

test('invalid options are rejected by name', async () => {
  const cases: readonly [options: object, message: RegExp][] = [
    [{ dataDir: 'x' }, /no option dataDir: did you mean directory/],
    [{ directory: '' }, /option directory/],
    [{ folder: 'a' }, /no option folder: did you mean directory/],
    [{ directory: 'x', memoryBytesMax: 16 * MIB }, /memoryBytesMax/],
    [{ memoryBytesMax: 1 }, /memoryBytesMax is 1; .*16777216/],
    [{ port: 70_000 }, /port is 70000; .*65535/],
    [{ topics: 'orders' }, /topics of embed.*list/],
    [{ topics: [{ name: 'a', partitions: 2 }] }, /did you mean partitionCount/],
    [{ settings: { join: 'b:1' } }, /settings\['join'\].*alone/],
    [{ settings: { 'no.such': 1 } }, /no\.such/],
  ]
  for (const [options, message] of cases) await assert.rejects(embed(options), { message })
  await assert.rejects(embed({ topics: ['no/name'] }), { code: 'INVALID_TOPIC' })
  await assert.rejects(embed({ topics: [{ name: 'a', partitionCount: 0 }] }), { code: 'INVALID_PARTITIONS' })
  const misused = { transport: 'localhost:9400' } as unknown as EmbeddedBroker
  assert.throws(() => createClient(misused), { code: 'INVALID_CONFIG', message: /transport/ })
})
