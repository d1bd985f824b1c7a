// What a new user does, with the installed package: the tutorial's commands, embedding, compaction, retention, a backup
// and a restart. It runs on every platform. With --without-sql, it needs no DuckDB.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from 'stratalog/client'
import { createConsumer } from 'stratalog/consumer'
import { embed } from 'stratalog/embed'
import { createProducer } from 'stratalog/producer'
import { startTestBroker } from 'stratalog/testing'

const CLI = resolve('node_modules/stratalog/deploy/bin/stratalog.mjs')
const directory = join(resolve(mkdtempSync('run-')), 'My Projects')
mkdirSync(directory)

async function until(holds, what) {
  for (const endMs = Date.now() + 180_000; !(await holds()); await sleep(200)) assert.ok(Date.now() < endMs, what)
}

async function valuesOf(options, topic) {
  const consumer = createConsumer(options, { onOutOfRange: 'earliest' })
  const values = []
  for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
    values.push(String(value))
  await consumer.close()
  return values
}

async function send(options, ...records) {
  const producer = createProducer(options)
  await producer.sendBatch(records)
  await producer.close()
}

async function embedInMemory() {
  for (const start of [embed, startTestBroker]) {
    const broker = await start({ topics: ['orders'] })
    const options = start === embed ? broker : { bootstrap: broker.bootstrap }
    await send(options, { topic: 'orders', value: 'one' })
    assert.deepEqual(await valuesOf(options, 'orders'), ['one'])
    await broker.close()
  }
}

async function embedOnDisk() {
  const topics = [
    { name: 'prices', configs: { 'cleanup.policy': 'compact', 'segment.ms': '200', 'min.cleanable.dirty.ratio': '0' } },
    { name: 'clicks', configs: { 'retention.ms': '500', 'segment.ms': '200' } },
    { name: 'gone' },
  ]
  const settings = { 'log.cleaner.backoff.ms': 200, 'retention.check.ms': 200 }
  const options = { directory: join(directory, 'embedded'), topics, settings }
  let broker = await embed(options)
  let count = 0
  await until(async () => {
    await send(broker, ...topics.map(({ name }) => ({ topic: name, key: 'a', value: String(count) })))
    const [prices, clicks] = [await valuesOf(broker, 'prices'), await valuesOf(broker, 'clicks')]
    return ++count > 10 && Number(prices[0]) > 5 && !clicks.includes('0')
  }, 'compaction and retention remove old records')
  const client = createClient(broker)
  await client.admin.deleteTopic('gone')
  if (process.platform !== 'linux') await assert.rejects(client.admin.createTopic({ name: 'Prices' }), /only in case/)
  await client.close()
  await broker.close()
  broker = await embed(options)
  assert.equal((await valuesOf(broker, 'prices')).at(-1), String(count - 1))
  assert.deepEqual(await valuesOf(broker, 'gone'), [])
  await broker.close()
}

/** Runs `use` with a function that runs commands against a broker process, and then stops that gracefully. */
async function withBroker(name, use) {
  const args = ['broker', '--data', join(directory, name), '--listen', '127.0.0.1:0', '--set', 'peer.listen=127.0.0.1:0']
  const broker = spawn(process.execPath, [CLI, ...args], { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
  let log = ''
  broker.stderr.on('data', (text) => (log += text))
  const exited = once(broker, 'exit')
  const [{ port }] = await Promise.race([once(broker, 'message'), exited.then(() => assert.fail(log))])
  const env = { ...process.env, STRATALOG_BOOTSTRAP: `127.0.0.1:${port}` }
  const cli = (words, input = '') =>
    new Promise((done, fail) => {
      const onExit = (error, stdout) => (error ? fail(error) : done(stdout))
      const all = [CLI, ...(Array.isArray(words) ? words : words.split(' '))]
      execFile(process.execPath, all, { cwd: directory, env }, onExit).stdin.end(input)
    })
  try {
    await use(cli)
  } finally {
    broker.disconnect()
    assert.deepEqual(await exited, [0, null], log)
  }
  assert.doesNotMatch(log, /"level":(50|60|"error"|"fatal")/)
}

async function followTutorial() {
  const fields = [{ name: 'id', type: 'long' }]
  writeFileSync(join(directory, 'order.avsc'), JSON.stringify({ type: 'record', name: 'Order', fields }))
  const orders = '{"id":1}\n{"id":2}\n'
  await withBroker('data', async (cli) => {
    await cli('schema register orders-value order.avsc')
    await cli('topic create orders --config schema.validation=full')
    await cli('produce orders --value-subject orders-value --key-field id', orders)
    assert.equal(await cli('consume orders --group billing --count 1'), '{"id":1}\n')
    await cli(['topic', 'alter', 'orders', '--set', `table.location=${join(directory, 'lake')}`])
    assert.match(await cli('table run --once'), /2 new rows/)
    if (!process.argv.includes('--without-sql'))
      assert.match(await cli(['sql', 'select sum(id) as n from orders', '--format', 'ndjson']), /"n":"?3/)
    await cli('replay orders --format csv --out export')
    await cli('backup backup')
    await cli('backup verify backup')
  })
  await withBroker('data', async (cli) => assert.equal(await cli('consume orders --group billing'), '{"id":2}\n'))
  await withBroker('restored', async (cli) => {
    await cli('restore backup')
    assert.equal(await cli('consume orders'), orders)
  })
}

await embedInMemory()
await embedOnDisk()
await followTutorial()
console.log(`the first hour ran on ${process.platform}`)
