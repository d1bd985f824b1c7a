/** What happens around a handler: errors, timeouts, locks and tracing. */
import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { tracingChannel } from 'node:diagnostics_channel'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createProducer, type SendTrace } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { createQueue, type Job, type JobTrace } from '../../index.ts'
import { numbersIn, range } from '../group/group-world.ts'
import { QueueFixture, untilAborted, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()
const TWICE = { attempts: 2, backoff: { delayMs: 0 } }

test('a dead letter records what the handler threw, with and without transactions', WITH_TIMEOUT, async () => {
  await using transactions = createProducer(world.client)
  const thrown: Record<string, unknown> = {
    error: new RangeError('no such mailbox'),
    text: 'busy',
    bare: Object.create(null),
  }
  const handler = ({ value }: Job<string>): Promise<never> => Promise.reject(thrown[value])
  for (const name of ['plain', 'transactional', 'failed']) {
    await using queue = createQueue<string>(world.client, name)
    await queue.putMany(Object.keys(thrown), TWICE)
    if (name === 'transactional') void queue.run({ handler, transactions })
    else void queue.run({ handler, onError: name === 'failed' ? 'fail' : 'retry' })
    await until(async () => (await queue.dead.count()) === 3, 'the dead letters')
    const letters = new Map((await queue.dead.peek()).map((letter) => [JSON.parse(String(letter.value)), letter]))
    const { error, group, attempts } = letters.get('error')!
    assert.deepEqual([error.name, error.message], ['RangeError', 'no such mailbox'])
    assert.deepEqual([group, attempts], [name, name === 'failed' ? 1 : 2])
    assert.equal(error.stack, (thrown['error'] as Error).stack)
    assert.equal(letters.get('text')?.error.message, 'busy')
  }
})

test(
  'onError may return nothing or an invalid value, or settle the job; if it throws, the run fails',
  WITH_TIMEOUT,
  async () => {
    await using queue = createQueue<number>(world.client, 'hooks')
    const broken = new Error('the hook is broken')
    const hooks = [
      () => {},
      () => 7,
      () => 'skip',
      () => ({ retryAfterMs: -1 }),
      () => ({ retryAfterMs: 0.5 }),
      (job: Job<number>) => job.retry({ delayMs: 0 }),
      () => Promise.reject(broken),
    ]
    await queue.put(0, { attempts: 100, backoff: { delayMs: 0 } })
    const running = queue.run({
      handler: () => Promise.reject(new Error('busy')),
      onError: (_, job) => (hooks[job.attempt - 1] ?? (() => 'retry'))(job) as never,
    })
    await assert.rejects(running, broken)
    assert.ok((await queue.take()).attempt > hooks.length)
    assert.match(world.warnings.join('\n'), /onError\(\) is 'skip'/)
  },
)

test('a handler that exceeds timeoutMs fails its attempt, and its late outputs are dropped', WITH_TIMEOUT, async () => {
  await using transactions = createProducer(world.client)
  await using queue = createQueue<string>(world.client, 'slow')
  await world.client.admin.createTopic({ name: 'outputs', partitionCount: 1 })
  await queue.putMany(['ignores its signal', 'returns', 'throws'], TWICE)
  const reasons: string[] = []
  void queue.run({
    timeoutMs: 20,
    transactions,
    handler: async ({ value }, { signal, tx }) => {
      signal.addEventListener('abort', () => reasons.push(signal.reason.code))
      void tx.send({ topic: 'outputs', value: '1' })
      if (value === 'ignores its signal') await new Promise(() => {})
      await untilAborted(signal).catch(() => assert.equal(value, 'returns'))
    },
  })
  await until(async () => (await queue.dead.count()) === 3, 'the dead letters')
  assert.deepEqual(reasons, Array(6).fill('HANDLER_TIMED_OUT'))
  for (const { error } of await queue.dead.peek()) assert.equal(error.name, 'HANDLER_TIMED_OUT')
  assert.deepEqual(await numbersIn(world.client, 'outputs'), [])
})

test('a short lock is renewed while its handler waits', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'locked', { lockMs: 4000 })
  await queue.put('video')
  let count = 0
  void queue.run({ concurrency: 2, handler: () => sleep(5200, count++) })
  await queue.join()
  assert.equal(count, 1)
})

test('blocking handlers leave the event loop time to renew locks', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'busy')
  await queue.putMany(range(0, 6))
  let inThisTurn = 0
  let inOneTurnMax = 0
  const handler = (): void => {
    if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0))
    inOneTurnMax = Math.max(inOneTurnMax, inThisTurn)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60)
  }
  void queue.run({ concurrency: 6, handler })
  await queue.join()
  assert.ok(inOneTurnMax <= 2, `${inOneTurnMax} handlers ran in one event loop turn`)
})

test('a trace continues from every kind of put to the handler', WITH_TIMEOUT, async (t) => {
  const spans = new AsyncLocalStorage<string>()
  const sends = tracingChannel<SendTrace, unknown>('stratalog:producer:send')
  const processing = tracingChannel<JobTrace, string>('stratalog:consumer:process')
  const ended: string[] = []
  const subscribers = {
    start: ({ record }: SendTrace) =>
      Object.assign((record as { headers: object }).headers, { traceparent: spans.getStore() }),
    asyncEnd: ({ topic }: SendTrace) => ended.push(topic),
  }
  sends.subscribe(subscribers as never)
  processing.start.bindStore(spans, ({ group, record, job, attempt }) => {
    const parent = record.headers.find(({ key }) => key === 'traceparent')?.value
    return `${parent} ${group} ${record.topic} ${attempt} ${job.id === `${record.partition}@${record.offset}`}`
  })
  t.after(() => {
    sends.unsubscribe(subscribers as never)
    processing.start.unbindStore(spans)
  })
  await using queue = createQueue<string>(world.client, 'traced')
  const seen = new Map<string, string | undefined>()
  void queue.run({ handler: ({ value }) => sleep(0).then(() => void seen.set(value, spans.getStore())) })
  const puts = Object.entries({
    plain: () => queue.put('plain'),
    many: () => queue.putMany(['many']),
    id: () => queue.put('id', { id: 'a' }),
    delayed: () => queue.put('delayed', { delayMs: 1 }),
    schedule: () => queue.put('schedule', { everyMs: 3_600_000 }),
    timeout: () => queue.put('timeout', { timeoutMs: 0 }),
    request: () => queue.request('request'),
  })
  await Promise.all(puts.map(([kind, put]) => spans.run<Promise<unknown>>(kind, put)))
  await until(() => seen.size === puts.length, 'all handlers')
  for (const [kind] of puts) assert.equal(seen.get(kind), `${kind} traced traced 1 true`)
  assert.deepEqual(ended, Array(puts.length).fill('traced'))
})
