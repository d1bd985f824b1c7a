/** Work queues with nothing but HTTP, each request through another one of three brokers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { JobList, PutAnswer, QueueState } from '@stratalog/proto/http-api'
import { callAndValidate } from '../../testing/described-api.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

let cluster: TestCluster
before(async () => {
  cluster = await startTestCluster()
})
after(async () => {
  await cluster?.[Symbol.asyncDispose]()
})

let turn = 0

async function ask<Reply>(method: string, path: string, body?: string, status = 200): Promise<Reply> {
  const broker = cluster.brokers[turn++ % 3]!
  const request = { method, ...(body === undefined ? {} : { body }) }
  const response = await callAndValidate(broker.bootstrap, `/v1/queues/${path}`, request)
  assert.equal(response.status, status, `${method} ${path}: ${response.text.slice(0, 500)}`)
  return response.json as Reply
}

test('a job is put, taken, released, taken again and acknowledged, through any broker', async () => {
  const { id } = await ask<PutAnswer>('POST', 'emails?key=ann', 'hello')
  const [first] = (await ask<JobList>('POST', 'emails/take?waitMs=5000')).jobs
  assert.deepEqual([first?.id, first?.attempt, first?.value, first?.key], [id, 1, 'hello', 'ann'])
  assert.deepEqual((await ask<JobList>('POST', 'emails/take')).jobs, [])
  await ask('POST', `emails/jobs/${first!.job}/extend`, undefined, 204)
  await ask('POST', `emails/jobs/${first!.job}/retry?delayMs=0`, undefined, 204)
  const [second] = (await ask<JobList>('POST', 'emails/take?waitMs=5000')).jobs
  assert.deepEqual([second?.id, second?.attempt], [id, 2])
  const late = await ask<{ error: { code: string } }>(
    'POST',
    `emails/jobs/${first!.job}/fail?reason=late`,
    undefined,
    409,
  )
  assert.equal(late.error.code, 'LOCK_LOST')
  await ask('DELETE', `emails/jobs/${second!.job}`, undefined, 204)
  const state = await ask<QueueState>('GET', 'emails')
  assert.deepEqual([state.readyCount, state.takenCount, state.delayedCount], [0, 0, 0])
})

test('a failed job goes to the dead-letter queue, which can be listed and purged', async () => {
  await ask('POST', 'pages', '{"n": 1}')
  const [job] = (await ask<JobList>('POST', 'pages/take?waitMs=5000')).jobs
  await ask('POST', `pages/jobs/${job!.job}/fail?reason=no%20printer`, undefined, 204)
  const deadline = performance.now() + 10_000
  let dead: JobList['jobs'] = []
  while (dead.length === 0 && performance.now() < deadline) dead = (await ask<JobList>('GET', 'pages.dead/jobs')).jobs
  const reason = dead[0]?.headers?.find(({ key }) => key === 'stratalog.dead-letter.message')
  assert.deepEqual([dead[0]?.value, reason?.value], ['{"n": 1}', 'no printer'])
  await ask('DELETE', 'pages.dead/jobs', undefined, 204)
  assert.deepEqual((await ask<JobList>('GET', 'pages.dead/jobs')).jobs, [])
})

test('a job can be delayed, and cancelled until it is due', async () => {
  const { id } = await ask<PutAnswer>('POST', 'later?delayMs=60000', 'x')
  assert.deepEqual(await ask('DELETE', `later/delayed/${id}`), { cancelled: true })
  await ask('POST', 'later?delayMs=100&id=soon', 'soon')
  const [job] = (await ask<JobList>('POST', 'later/take?waitMs=10000')).jobs
  assert.equal(job?.value, 'soon')
  assert.deepEqual(await ask('DELETE', 'later/delayed/soon'), { cancelled: false })
})

test('an invalid request is rejected with the field name', async () => {
  const response = await ask<{ error: { details: object } }>('DELETE', 'emails/jobs/1', undefined, 400)
  assert.deepEqual(response.error.details, { field: 'job' })
  await ask('GET', 'nowhere', undefined, 404)
})

test('the options, headers and trace of a job reach the worker, also when it is delayed', async () => {
  const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'
  const options = 'ttlMs=600000&attempts=2&backoffMs=10&backoffMaxMs=20&header=region=eu&header=filter=a=b'
  for (const timing of ['', '&delayMs=1&id=traced']) {
    const request = { method: 'POST', body: 'job', headers: { traceparent } }
    await callAndValidate(cluster.brokers[0]!.bootstrap, `/v1/queues/options?${options}${timing}`, request)
    const [job] = (await ask<JobList>('POST', 'options/take?waitMs=10000')).jobs
    const headers = Object.fromEntries(job!.headers!.map(({ key, value }) => [key, value]))
    const { 'stratalog.job-id': putId, ...rest } = headers
    assert.deepEqual(rest, {
      region: 'eu',
      filter: 'a=b',
      'stratalog.ttl-ms': '600000',
      'stratalog.attempts': '2',
      'stratalog.backoff-ms': '10',
      'stratalog.backoff-max-ms': '20',
      traceparent,
    })
    assert.equal(job!.putId, putId)
  }
  for (const [query, field] of [
    ['header=region', 'header'],
    ['attempts=0', 'attempts'],
    ['backoffMs=2&backoffMaxMs=1', 'backoffMaxMs'],
  ]) {
    const { error } = await ask<{ error: { details: object } }>('POST', `options?${query}`, 'job', 400)
    assert.deepEqual(error.details, { field })
  }
})
