/** `replay` and `sql` return all records of a period or a topic, or fail. */
import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { startTestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

let broker: Awaited<ReturnType<typeof startTestBroker>>
let client: Client

before(async () => {
  broker = await startTestBroker({})
  client = createClient({ bootstrap: broker.bootstrap })
})
after(async () => {
  await client.close()
  await broker[Symbol.asyncDispose]()
})

async function run(args: readonly string[], status = 0): Promise<string> {
  const result = await runCommand([...args], { bootstrap: broker.bootstrap })
  assert.equal(result.status, status, result.stderr)
  return status === 0 ? String(result.stdout) : result.stderr
}

async function values(...args: string[]): Promise<string> {
  return String((await run(['replay', ...args, '--quiet'])).match(/(?<="value":")\w+/g))
}

test('a period has exactly the records with its timestamps', async () => {
  using directory = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'readings', partitionCount: 1 })
  await using producer = createProducer(client)
  for (const day of [1, 20, 2, 21])
    await producer.send({ topic: 'readings', value: `${day}`, timestamp: Date.UTC(2026, 0, day) })
  const [start, end] = ['@2026-01-01T00:00:00Z', '@2026-01-10T00:00:00Z']
  assert.equal(await values('readings', '--from', start, '--to', end, '--save-plan', directory.join('plan')), '1,2')
  assert.equal(await values('--plan', directory.join('plan')), '1,2')
  assert.equal(await values('readings', '--from', end), '20,21')
  const out = ['replay', 'readings', '--out', directory.join('out')]
  assert.match(
    await run([...out, '--to', end, '--append'], 1),
    /the record at \d+ is before that time.*\nhint: .*--clamp/,
  )
  await run([...out, '--to', end])
  assert.match(await run([...out, '--append'], 2), /has passed over the records/)
})

test('a data directory without a partition fails, unless that is deselected', async () => {
  using data = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'spread', partitionCount: 1 })
  await client.admin.addPartitions('spread', 2)
  await using producer = createProducer(client)
  await producer.sendBatch([0, 1].map((partition) => ({ topic: 'spread', partition, value: `p${partition}` })))
  assert.equal(await values('spread', '--data', broker.dataDir, '--parallel', '1'), 'p0,p1')
  for (const name of ['topics', 'metadata']) cpSync(`${broker.dataDir}/${name}`, data.join(name), { recursive: true })
  rmSync(data.join('topics', 'spread-1'), { recursive: true })
  const lines = readFileSync(`${broker.dataDir}/committed-offset-checkpoint`, 'utf8')
  writeFileSync(data.join('committed-offset-checkpoint'), `0\n1\n${/^spread \w+ 0 .*\n/m.exec(lines)}`)
  assert.match(
    await run(['replay', 'spread', '--data', data.path], 1),
    /lacks the partitions 1 of spread.*\nhint: .*--partition/,
  )
  assert.equal(await values('spread', '--data', data.path, '--partition', '0'), 'p0')
  const count = (condition: string): string[] => [
    'sql',
    `select count(*) as n from spread where ${condition}`,
    '--data',
    data.path,
  ]
  assert.match(await run(count('true'), 1), /lacks the partitions 1 of spread.*\nhint: .*--allow-incomplete/)
  assert.equal(await run(count('_partition = 0')), 'n\n1\n')
  assert.equal(await run([...count('true'), '--allow-incomplete']), 'n\n1\n')
})

test('a replay waits for a transaction only if that holds back acknowledged records', async () => {
  await client.admin.createTopic({ name: 'held', partitionCount: 1 })
  await using producer = createProducer(client)
  const [written, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const transaction = producer.transaction(async (tx) => {
    await tx.send({ topic: 'held', value: 'open' })
    written.resolve()
    await ended.promise
  })
  await written.promise
  assert.equal(await values('held'), 'null')
  await client.admin.produceRecords({ topic: 'held', records: [{ value: Buffer.from('behind') }] })
  const waiting = values('held')
  await delay(500)
  ended.resolve()
  await transaction
  assert.match(await waiting, /behind/)
})
