/** Jobs of one key run sequentially across workers, while other keys continue. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createQueue } from '../../index.ts'

const KEYS = 5
const EACH = 12

let broker: TestBroker
let client: Client

before(async () => {
  broker = await startTestBroker()
  client = createClient({ bootstrap: broker.bootstrap })
})

after(async () => {
  await client?.close()
  await broker?.[Symbol.asyncDispose]()
})

test('several workers keep the order of each key, also when jobs fail', async () => {
  await using queue = createQueue<number>(client, 'accounts', { order: 'key' })
  for (let n = 0; n < EACH; n++) for (let key = 0; key < KEYS; key++) await queue.put(n, { key: `k${key}` })
  const ended = new Map<string, number[]>()
  const running = new Set<string>()
  const workers = Array.from({ length: 3 }, () => createQueue<number>(client, 'accounts'))
  const stop = new AbortController()
  const runs = workers.map((worker) =>
    worker.run({
      concurrency: 4,
      signal: stop.signal,
      onError: { retryAfterMs: 30 },
      handler: async ({ key, value, attempt }, { signal }) => {
        assert.ok(!running.has(key!), `two jobs of ${key} at the same time`)
        running.add(key!)
        await sleep(5)
        running.delete(key!)
        if (attempt === 1 && value % 4 === 1) throw new Error('once more')
        if (!signal.aborted) ended.set(key!, [...(ended.get(key!) ?? []), value])
      },
    }),
  )
  await queue.join()
  stop.abort()
  await Promise.all(runs)
  assert.equal(ended.size, KEYS)
  for (const [key, values] of ended) {
    assert.deepEqual(
      values,
      Array.from({ length: EACH }, (_, n) => n),
      key,
    )
  }
  for (const worker of workers) await worker.close()
})

test('a slow job blocks only its own key', async () => {
  await using queue = createQueue<string>(client, 'slow', { order: 'key' })
  await queue.put('slow', { key: 'a' })
  await queue.putMany(
    Array.from({ length: 1000 }, () => 'behind'),
    { key: 'a' },
  )
  await queue.put('other', { key: 'b' })
  const first = await queue.take()
  assert.equal(first.value, 'slow')
  assert.equal((await queue.take({ waitMs: 10_000 }))?.value, 'other')
  assert.equal(await queue.take({ waitMs: 200 }), null)
  await broker.restart()
  // The next coordinator does not know that any worker holds the job.
  const again = await queue.take()
  assert.equal(again.value, 'slow')
  await again.done()
  assert.equal((await queue.take()).value, 'behind')
})
