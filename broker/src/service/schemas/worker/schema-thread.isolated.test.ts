/** Tests the limits of the schema thread, and that it recovers from each. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { NEVER_MS } from '@stratalog/test-support'
import { type KeyedSource, keyedSource } from './keyed-source.ts'
import { SchemaThread } from './schema-thread.ts'

const SMALL = avro('{"type": "int"}')

function avro(schema: string): KeyedSource {
  return keyedSource({ schemaType: 'AVRO', schema, dependencies: [] }, true)
}

/** A record whose references have almost 4 MiB of fields, which take long to parse and need much memory. */
function hugeSchema(): KeyedSource {
  const fields = Array.from({ length: 22_000 }, (_, index) => ({ name: `f${index}`, type: ['null', 'int'] }))
  const record = (name: string): string => JSON.stringify({ type: 'record', name, fields })
  const dependencies = ['A', 'B', 'C'].map((name) => ({ name, schema: record(name) }))
  return keyedSource({ schemaType: 'AVRO', schema: record('R'), dependencies }, true)
}

function startThread(t: TestContext, timeoutMs = NEVER_MS, heapMibMax?: number) {
  const thread = new SchemaThread('test', timeoutMs, heapMibMax)
  t.after(() => thread.close())
  const inspect = async (source: KeyedSource): Promise<string> =>
    (await thread.run('inspect', { key: source.key }, [source])).text
  return { thread, inspect }
}

test('an invalid schema fails only its own task, and the event loop runs during a slow one', async (t) => {
  const { inspect } = startThread(t)
  await assert.rejects(inspect(avro('"nothing"')), { code: 'INVALID_SCHEMA' })
  const huge = hugeSchema()
  let tickCount = 0
  const timer = setInterval(() => tickCount++, 1)
  await inspect(huge).finally(() => clearInterval(timer))
  assert.ok(tickCount > 2, `${tickCount} ticks`)
  assert.equal(await inspect(SMALL), '"int"')
})

test('a task that exceeds the time limit is ended, and a new thread runs the next', async (t) => {
  const { inspect } = startThread(t, 5000)
  await inspect(SMALL)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const timer = setInterval(() => t.mock.timers.tick(5000), 1)
  const slow = inspect(hugeSchema()).finally(() => clearInterval(timer))
  const next = inspect(SMALL)
  await assert.rejects(slow, { code: 'INVALID_SCHEMA', message: /takes more than 5000 ms/ })
  assert.equal(await next, '"int"')
})

test('a task that exceeds the memory limit is ended, and a new thread runs the next', async (t) => {
  const { inspect } = startThread(t, NEVER_MS, 32)
  const [large, next] = [inspect(hugeSchema()), inspect(SMALL)]
  await assert.rejects(large, { code: 'INVALID_SCHEMA', message: /more than 32 MiB of memory/ })
  assert.equal(await next, '"int"')
})

test('the queue is bounded, and closing fails the running and the waiting tasks', async (t) => {
  const { thread, inspect } = startThread(t)
  const large = avro('"int"'.padEnd(1024 * 1024))
  const codes = Array.from({ length: 70 }, () => inspect(large).catch((error) => error.code))
  await codes.at(-1)
  thread.close()
  assert.deepEqual(await Promise.all(codes), [...Array(64).fill('SHUTTING_DOWN'), ...Array(6).fill('OVERLOADED')])
})
