/** Invalid options fail with INVALID_CONFIG and the option's name, before any broker is contacted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createClient } from '@stratalog/client'
import { listQueues } from './list-queues.ts'
import { createQueue } from './queue.ts'

type Cases = readonly (readonly [field: string, value: unknown])[]

const invalid = (field: string) => ({ code: 'INVALID_CONFIG', message: new RegExp(field) })
const SHARED: Cases = [
  ['signal', {}],
  ['unknown', 1],
]
const JOB: Cases = [
  ...SHARED,
  ['key', 7],
  ['headers', 'a=b'],
  ['headers', new Map()],
  ['headers', { count: 7 }],
  ['ttlMs', '5'],
  ['attempts', 0],
  ['backoff', 1000],
  ['backoff', {}],
  ['backoff', { delayMs: 10, maxDelayMs: 5 }],
  ['backoff', { delayMs: 10, type: 'fixed' }],
  ['timeoutMs', -1],
]

/** Any call that reached it would fail with CLIENT_CLOSED. */
const client = createClient()
await client.close()
const queue = createQueue(client, 'jobs')

async function checkAll(cases: Cases, call: (options: never) => Promise<unknown>): Promise<void> {
  for (const [field, value] of cases) await assert.rejects(call({ [field]: value } as never), invalid(field))
}

test('createQueue', async () => {
  assert.throws(() => createQueue(client, 7 as never), invalid('name'))
  const cases: Cases = [
    ['group', 7],
    ['group', ''],
    ['lockMs', 999],
    ['serde', JSON],
    ['partitionCount', 0],
    ['order', 'lifo'],
    ['priorities', 'yes'],
    ['rateLimit', 10],
    ['rateLimit', { max: 0, periodMs: 1000 }],
    ['rateLimit', { max: 1, duration: 1000 }],
    ['bindings', 'orders.#'],
    ['bindings', ['orders.#']],
    ['bindings', [{ key: 7 }]],
    ['bindings', [{ headers: { region: 7 } }]],
    ['closeTimeoutMs', -1],
  ]
  await checkAll(cases, async (options) => createQueue(client, 'jobs', options))
})

test('put and request reject invalid options', async () => {
  const cases: Cases = [
    ['id', 4711],
    ['id', ''],
    ['id', 'x'.repeat(256)],
    ['at', new Date('never')],
    ['at', '2030-01-01'],
    ['delayMs', Number.NaN],
    ['everyMs', 999],
    ['cron', ''],
    ['cron', 5],
    ['timeZone', 'UTC'],
    ['priority', 1],
    ['priority', 'toString'],
  ]
  await checkAll([...JOB, ...cases], (options) => queue.put('job', options))
  await checkAll(JOB, (options) => queue.request('job', options))
  await assert.rejects(queue.putMany('job' as never), invalid('values'))
  for (const value of [undefined, Number.NaN, { file: Buffer.of(1) }])
    await assert.rejects(queue.put(value), { code: 'SERIALIZATION_FAILED' })
})

test('take and run reject invalid options', async () => {
  await checkAll([...SHARED, ['count', 0], ['waitMs', '5']], (options) => queue.take(options))
  const cases: Cases = [
    ['handler', undefined],
    ['concurrency', 1.5],
    ['exclusive', 'yes'],
    ['timeoutMs', 0],
    ['timeoutMs', 2 ** 31],
    ['onError', 'skip'],
    ['onError', { retryAfterMs: '5' }],
    ['transactions', true],
  ]
  await checkAll([...SHARED, ...cases], (options: object) => queue.run({ handler: () => {}, ...options }))
})

test('all other calls reject invalid options', async () => {
  const calls: ((options: never) => Promise<unknown>)[] = [
    (options) => queue.stats(options),
    (options) => queue.peek(1, options),
    (options) => queue.join(options),
    (options) => queue.purge(options),
    (options) => queue.cancel('a', options),
    (options) => queue.getJob('a', options),
    (options) => queue.removeJob('a', options),
    (options) => queue.jobs(options).next(),
    (options) => queue.schedules(options).next(),
    (options) => queue.pause(options),
    (options) => queue.controls(options),
    (options) => queue.dead.retry(options),
    (options) => listQueues(client, options),
  ]
  for (const call of calls) await checkAll(SHARED, call)
  for (const method of ['cancel', 'getJob', 'removeJob'] as const) {
    await assert.rejects(queue[method](7 as never), invalid('id'))
  }
  await assert.rejects(queue.peek(-1), invalid('count'))
  await assert.rejects(queue.setRateLimit(undefined as never), invalid('rateLimit'))
  await assert.rejects(queue.setBindings(undefined as never), invalid('bindings'))
  await checkAll([['state', 'waiting']], (options) => queue.jobs(options).next())
  await checkAll(
    [
      ['ids', '0@1'],
      ['ids', [7]],
      ['ids', null],
    ],
    (options) => queue.dead.retry(options),
  )
  await checkAll(
    [
      ['timeoutMs', -1],
      ['timeout', 5],
    ],
    (options) => queue.close(options),
  )
})
