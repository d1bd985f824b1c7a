/** Records whose handler throws: policies chosen by a function, non-retriable errors, and dead-letter topics. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { until } from '@stratalog/test-support'
import type { ConsumerRecord, ErrorPolicy, PoisonedEvent } from '../../index.ts'
import { GroupWorld, type TestMember } from './group-world.ts'

const QUICK = { attempts: 3, initialBackoffMs: 1, maxBackoffMs: 1 }

function outcomesOf({ subscription }: TestMember): string[] {
  const outcomes: string[] = []
  subscription.on('poisoned', ({ offset, outcome }: PoisonedEvent) => outcomes.push(`${offset} ${outcome}`))
  return outcomes
}

function fail(record: ConsumerRecord): never {
  throw Object.assign(new Error(String(record.value)), { status: Number(record.value) })
}

describe('onError as a function', () => {
  it('picks a policy per failure, may be async, and receives error, record and attempt', async () => {
    await using world = await GroupWorld.start(1)
    await world.write(0, [404, 503, 410, 500])
    const member = await world.join()
    const outcomes = outcomesOf(member)
    const requested: string[] = []
    const running = member.subscription.run({
      handler: fail,
      order: 'partition',
      onError: async (error, record, attempt): Promise<ErrorPolicy<Buffer, Buffer>> => {
        const { status } = error as { status: number }
        requested.push(`${record.offset} ${status} ${attempt}`)
        await new Promise((resolve) => setImmediate(resolve))
        if (status === 404) return 'skip'
        if (status === 503) return { retry: QUICK, otherwise: 'skip' }
        return status === 410 ? { deadLetter: 'gone' } : 'fail'
      },
    })
    await assert.rejects(running, { code: 'HANDLER_FAILED', metadata: { offset: '3' } })
    assert.deepEqual(requested, ['0 404 1', '1 503 1', '1 503 2', '1 503 3', '2 410 1', '3 500 1'])
    assert.deepEqual(outcomes, ['0 skipped', '1 skipped', '2 dead-lettered'])
    const morgue = await world.join({ group: 'morgue', topics: ['gone'] })
    const { value: letter } = await morgue.subscription.records().next()
    assert.equal(String(letter?.value), '410')
    assert.deepEqual(await world.committed(1), [3])
  })

  it('ends the run when it throws, or returns an invalid policy', async () => {
    await using world = await GroupWorld.start(1)
    await world.write(0, [500])
    const { subscription } = await world.join()
    const throws = subscription.run({
      handler: fail,
      onError: () => {
        throw new TypeError('oops')
      },
    })
    await assert.rejects(throws, { code: 'HANDLER_FAILED', message: /onError threw \(oops\) for offset 0 of t-0.*500/ })
    const odd = subscription.run({ handler: fail, onError: () => 'ignore' as never })
    await assert.rejects(odd, { code: 'INVALID_CONFIG', message: /onError\(\.\.\.\) is "ignore".*offset 0 of t-0/ })
    const nothing = subscription.run({ handler: fail, onError: (() => {}) as never })
    await assert.rejects(nothing, { code: 'INVALID_CONFIG', message: /undefined/ })
    assert.ok((await world.committed(1))[0]! <= 0)
  })
})

describe('a non-retriable failure', () => {
  it('is not retried: errors marked as such, aborts, and records that cannot be deserialized', async () => {
    await using world = await GroupWorld.start(1)
    const errors = [
      Object.assign(new Error('permanently rejected'), { retriable: false }),
      new DOMException('given up', 'AbortError'),
      new DOMException('took too long', 'TimeoutError'),
      new Error('who knows'),
    ]
    await world.write(0, [0, 1, 2, 3])
    const member = await world.join()
    const outcomes = outcomesOf(member)
    const attempts = [0, 0, 0, 0]
    const running = member.subscription.run({
      onError: { retry: QUICK, otherwise: 'skip' },
      handler: ({ offset }) => {
        attempts[offset]!++
        throw errors[offset]
      },
    })
    await until(() => outcomes.length === 4, 'all are skipped')
    assert.deepEqual(attempts, [1, 1, 3, 3])
    await member.subscription.close()
    await running
  })

  it('is left to the next run if the run was aborted, and ends the run if a client is closed', async () => {
    await using world = await GroupWorld.start(1)
    await world.write(0, ['a'])
    const member = await world.join()
    const outcomes = outcomesOf(member)
    const ending = new AbortController()
    const aborted = member.subscription.run({
      signal: ending.signal,
      onError: 'skip',
      handler: async () => {
        ending.abort()
        ending.signal.throwIfAborted()
      },
    })
    await assert.rejects(aborted, { code: 'CANCELLED' })
    const closed = member.subscription.run({
      onError: 'skip',
      handler: async () => {
        await member.client.close()
        await member.client.admin.listTopics()
      },
    })
    await assert.rejects(closed)
    assert.deepEqual(outcomes, [])
  })
})

describe('a dead-letter topic', () => {
  it('is created at run start with as many partitions as the largest source, and is never compacted', async () => {
    await using world = await GroupWorld.start(3)
    const { admin } = world.client
    const { subscription } = await world.join()
    const running = subscription.run({
      handler: () => {},
      onError: { retry: QUICK, otherwise: { deadLetter: 'dead' } },
    })
    await until(async () => (await admin.listTopics()).some(({ name }) => name === 'dead'), 'it is there')
    const [topic] = await admin.describeTopics(['dead'])
    assert.equal(topic?.partitions.length, 3)
    assert.equal(topic?.replicationFactor, 1)
    const configs = Object.fromEntries((await admin.describeTopicConfig('dead')).map(({ key, value }) => [key, value]))
    assert.equal(configs['cleanup.policy'], 'delete')
    assert.equal(configs['retention.ms'], String(30 * 24 * 3_600_000))
    await subscription.close()
    await running
  })

  it('that is compacted is refused', async () => {
    await using world = await GroupWorld.start(1)
    await world.client.admin.createTopic({ name: 'dead', configs: { 'cleanup.policy': 'compact' } })
    const { subscription } = await world.join()
    const running = subscription.run({ handler: () => {}, onError: { deadLetter: 'dead' } })
    await assert.rejects(running, { code: 'INVALID_CONFIG', message: /dead-letter topic dead is compacted/ })
  })

  it('that cannot be created is reported immediately, with the command that creates it', async () => {
    await using world = await GroupWorld.start(1)
    const { subscription } = await world.join()
    const running = subscription.run({ handler: () => {}, onError: { deadLetter: 'no/topic' } })
    await assert.rejects(running, { code: 'INVALID_TOPIC', message: /dead-letter topic no\/topic does not exist/ })
  })

  it('that the user may not describe is reported with the missing ACL, not as missing', async () => {
    const settings = { authorization: 'on', 'allow.everyone.if.no.acl.found': 'true' }
    await using world = await GroupWorld.start(1, undefined, settings)
    const { admin } = world.client
    await admin.createTopic({ name: 'dead', partitionCount: 1 })
    await admin.security.createAcls([{ resourceType: 'topic', name: 'dead', principal: 'User:ann', operation: 'all' }])
    const { subscription } = await world.join()
    await assert.rejects(subscription.run({ handler: () => {}, onError: { deadLetter: 'dead' } }), {
      code: 'TOPIC_AUTHORIZATION_FAILED',
      message: /^the dead-letter topic dead cannot be accessed: .* acl add --allow USER --producer --topic dead$/,
    })
  })

  it('that onError returns and that cannot be created fails the run without losing the record', async () => {
    await using world = await GroupWorld.start(1)
    await world.write(0, ['bad'])
    const { subscription } = await world.join()
    const running = subscription.run({ handler: fail, onError: () => ({ deadLetter: 'no/topic' }) })
    await assert.rejects(running, { code: 'HANDLER_FAILED', message: /no\/topic/ })
    assert.ok((await world.committed(1))[0]! <= 0)
  })
})
