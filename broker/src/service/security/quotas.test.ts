import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { memoryConnection, memoryContext } from '../../testing/memory-stream-call.ts'
import { TestQuotas } from '../../testing/quotas.ts'
import type { RequestContext } from '../request-context.ts'

const EVERYBODY = { user: null }

function start() {
  const clock = new ManualClock()
  const quotas = new TestQuotas(clock)
  const context = memoryContext(memoryConnection(1e9))
  let throttleMs = 0
  const kafka = (acceptsQuotaErrors: boolean): RequestContext => {
    const throttle = (waitMs: number): void => {
      throttleMs = waitMs
    }
    return { ...context, acceptsQuotaErrors, throttle }
  }
  return { clock, quotas, context, kafka, throttled: () => throttleMs }
}

const made = async (): Promise<string> => 'made'

test('a call waits until its client is within the quota, if its deadline allows', async () => {
  const { clock, quotas, context } = start()
  quotas.set('producer_byte_rate', EVERYBODY, 1_000)
  quotas.writeMeters.spend(context, 15_000)
  let isOver = false
  const wait = quotas.waitForQuota(quotas.writeMeters, context).then(() => {
    isOver = true
  })
  await clock.advance(4_999)
  assert.equal(isOver, false)
  await clock.advance(1)
  await wait
  quotas.writeMeters.spend(context, 5_000)
  const hurried = { ...context, deadlineMs: clock.nowMs() + 5_000 }
  await assert.rejects(quotas.waitForQuota(quotas.writeMeters, hurried), (error: StratalogError) => {
    assert.equal(error.code, 'THROTTLING_QUOTA_EXCEEDED')
    assert.equal(error.metadata['throttleMs'], '5000')
    return true
  })
  quotas.writeMeters.spend(context, 26_000)
  await assert.rejects(quotas.waitForQuota(quotas.writeMeters, context), { code: 'THROTTLING_QUOTA_EXCEEDED' })
})

test('changes over the quota are rejected if the client supports the error, and otherwise applied and throttled', async () => {
  const { quotas, kafka, throttled, context, clock } = start()
  const knowing = kafka(true)
  assert.equal(await quotas.meterPartitionChange(knowing, 1e6, made), 'made', 'there is no quota')
  quotas.set('controller_mutation_rate', EVERYBODY, 1)
  assert.equal(
    await quotas.meterPartitionChange(knowing, 12, made),
    'made',
    'the change that exhausts the quota is applied',
  )
  assert.equal(throttled(), 0)
  await assert.rejects(quotas.meterPartitionChange(knowing, 1, made), { code: 'THROTTLING_QUOTA_EXCEEDED' })
  assert.equal(throttled(), 2_000)
  assert.equal(await quotas.meterPartitionChange(kafka(false), 3, made), 'made')
  assert.equal(throttled(), 5_000)
  const call = quotas.meterPartitionChange(context, 1, made)
  await settled()
  await clock.advance(5_000)
  assert.equal(await call, 'made')
})

test('a change that fails does not count', async () => {
  const { quotas, kafka } = start()
  quotas.set('controller_mutation_rate', EVERYBODY, 1)
  const fail = async (): Promise<never> => {
    throw new StratalogError('TOPIC_ALREADY_EXISTS')
  }
  for (let i = 0; i < 5; i++) {
    await assert.rejects(quotas.meterPartitionChange(kafka(true), 100, fail), { code: 'TOPIC_ALREADY_EXISTS' })
  }
})

test('new connections from an address are delayed, and excess ones are refused without extending the delay', async () => {
  const { quotas, clock } = start()
  assert.equal(quotas.connectionWaitMs('10.0.0.1'), 0)
  quotas.set('connection_creation_rate', { address: '10.0.0.1' }, 1)
  const waits = Array.from({ length: 100 }, () => quotas.connectionWaitMs('10.0.0.1'))
  assert.deepEqual(waits.slice(0, 18), [...Array(10).fill(0), 1_000, 2_000, 3_000, 4_000, 5_000, 6_000, null, null])
  assert.equal(quotas.connectionWaitMs('10.0.0.2'), 0)
  await clock.advance(6_000)
  assert.equal(quotas.connectionWaitMs('10.0.0.1'), 1_000)
})
