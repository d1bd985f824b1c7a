/** Request and response over a queue, with callers and workers connected to different brokers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createQueue, type WorkOptions } from '../../index.ts'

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

/** Works on a queue until the returned function is called. */
function work<T>(name: string, options: WorkOptions<T>): () => Promise<void> {
  const queue = createQueue<T>(client, name)
  const stop = new AbortController()
  const working = queue.run({ ...options, signal: stop.signal })
  return async () => {
    stop.abort()
    await working
    await queue.close()
  }
}

test('a request resolves with the result of the handler, and each caller gets its own response', async () => {
  await using squares = createQueue<number>(client, 'squares')
  const stop = work<number>('squares', { concurrency: 8, handler: ({ value }) => ({ square: value * value }) })
  const numbers = Array.from({ length: 100 }, (_, i) => i)
  const responses = await Promise.all(numbers.map((n) => squares.request<{ readonly square: number }>(n)))
  assert.deepEqual(
    responses.map(({ square }) => square),
    numbers.map((n) => n * n),
  )
  await squares.put(3)
  await squares.join()
  assert.equal((await squares.stats()).ready, 0)
  await stop()
})

test('undefined, null and non-JSON results also produce responses', async () => {
  await using queue = createQueue<string>(client, 'odd')
  const responses: Record<string, unknown> = {
    nothing: undefined,
    null: null,
    small: [1n],
    big: 2n ** 53n + 1n,
    invalid: Number.NaN,
    long: 'x'.repeat(2 ** 20),
  }
  const stop = work<string>('odd', { handler: ({ value }) => responses[value] })
  assert.equal(await queue.request('nothing'), undefined)
  assert.equal(await queue.request('null'), null)
  assert.deepEqual(await queue.request('small'), [1])
  assert.equal(await queue.request('big'), 2n ** 53n + 1n)
  await assert.rejects(queue.request('invalid'), {
    code: 'JOB_FAILED',
    message: /not JSON.*NaN/,
    hint: /not a dead letter/,
  })
  await assert.rejects(queue.request('long'), { code: 'JOB_FAILED', message: /the limit is 1048576/ })
  await stop()
})

test('a handler that fails permanently rejects the caller with the reason, and the job becomes a dead letter', async () => {
  await using queue = createQueue<string>(client, 'refused')
  const stop = work<string>('refused', {
    onError: 'fail',
    handler: () => {
      throw new Error('no such account')
    },
  })
  await assert.rejects(queue.request('x'), { code: 'JOB_FAILED', message: /no such account/ })
  assert.equal(await queue.dead.count(), 1)
  await stop()
})

test('a request times out if no worker takes it in time, and the job is processed later', async () => {
  await using queue = createQueue<string>(client, 'late')
  await assert.rejects(queue.request('x', { timeoutMs: 200 }), { code: 'REQUEST_TIMED_OUT', message: /within 200 ms/ })
  const job = await queue.take()
  assert.equal(job.value, 'x')
  await job.done()
  await assert.rejects(queue.request('x', { timeoutMs: 0 }), { code: 'INVALID_CONFIG' })
  await assert.rejects(queue.request('x', { headers: { 'reply-to': 'me' } }), { code: 'INVALID_REQUEST' })
  await assert.rejects(queue.request('x', { signal: AbortSignal.abort() }), { code: 'CANCELLED' })
})

test('another group that works on the queue does not respond', async () => {
  await using queue = createQueue<string>(client, 'audited')
  await using audit = createQueue<string>(client, 'audited', { group: 'audit' })
  const end = new AbortController()
  const auditing = audit.run({ signal: end.signal, handler: () => 'seen' })
  // The answer waits until the other group could have given its own.
  const stop = work<string>('audited', {
    handler: async () => {
      await audit.join()
      return 'done'
    },
  })
  assert.equal(await queue.request('x'), 'done')
  await stop()
  end.abort()
  await auditing
})

test('over HTTP the result is the response body', async () => {
  const stop = work<unknown>('http', { handler: ({ value }) => ({ got: value }) })
  const response = await fetch(`http://${broker.bootstrap}/v1/queues/http/request?timeoutMs=20000`, {
    method: 'POST',
    body: '{"a":1}',
  })
  assert.deepEqual([response.status, await response.json()], [200, { got: { a: 1 } }])
  await stop()
})
