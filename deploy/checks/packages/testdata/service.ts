/** A new user's first service, outside the checkout. The installation test compiles it with `strict` and runs it. */
import { strict as assert } from 'node:assert'
import { execFile } from 'node:child_process'
import { delimiter, dirname } from 'node:path'
import { promisify } from 'node:util'
import { Client, credentials } from '@grpc/grpc-js'
import { readFlights } from 'stratalog'
import { createClient } from 'stratalog/client'
import { createConsumer } from 'stratalog/consumer'
import { createProducer } from 'stratalog/producer'
import { startTestBroker } from 'stratalog/testing'

await using broker = await startTestBroker({ settings: { 'reflection.enabled': true } })
const { bootstrap } = broker

await using client = createClient({ bootstrap })
await client.admin.createTopic({ name: 'orders', partitionCount: 2 })

await using producer = createProducer({ bootstrap })
const [flight] = await readFlights()
for (const key of ['a', 'b', 'c']) await producer.send({ topic: 'orders', key, value: flight?.value ?? '' })

await using consumer = createConsumer({ bootstrap })
const orders = await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })
const keys = new Set<string>()
for await (const record of orders) {
  keys.add(String(record.key))
  if (keys.size === 3) break
}
assert.deepEqual([...keys].sort(), ['a', 'b', 'c'])

const run = promisify(execFile)
// The CLI runs with the first `node` on PATH.
const env = { ...process.env, PATH: dirname(process.execPath) + delimiter + process.env['PATH'] }
const shell = process.platform === 'win32'
const command = async (...args: string[]): Promise<string> => {
  const { stdout } = await run('npx', ['stratalog', ...args, '--bootstrap', bootstrap], { env, shell })
  return stdout
}
assert.match(await command('topic', 'list'), /orders/)
// Parallel splits run in worker threads.
assert.equal((await command('replay', 'orders', '--parallel', '2', '--quiet')).trim().split('\n').length, 3)

const reflection = new Client(bootstrap, credentials.createInsecure())
const same = (bytes: Buffer): Buffer => bytes
const call = reflection.makeBidiStreamRequest('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', same, same)
call.end(Buffer.from([0x3a, 0]))
for await (const response of call) assert.match(String(response), /stratalog\.v1\.Produce/)
reflection.close()
console.log('the service ran')
