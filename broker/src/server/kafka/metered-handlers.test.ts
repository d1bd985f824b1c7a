import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Heartbeat, KAFKA_ERRORS, Produce } from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import { CallMeters } from '../../runtime/call-meter.ts'
import { type KafkaContext, kafkaHandler } from './handler.ts'
import { meteredHandlers } from './metered-handlers.ts'

const { NOT_LEADER_OR_FOLLOWER, REBALANCE_IN_PROGRESS } = KAFKA_ERRORS
const context = {} as KafkaContext

test('requests are timed until their response, and its top-level and partition errors are counted', async () => {
  let nowMs = 0
  const calls = new CallMeters()
  const partitionResponses = [
    { index: 0, errorCode: 0, recordErrors: [] },
    { index: 1, errorCode: NOT_LEADER_OR_FOLLOWER },
    { index: 2, errorCode: NOT_LEADER_OR_FOLLOWER },
  ]
  const produce = kafkaHandler(Produce, [3, 13], async () => {
    nowMs += 40
    return { responses: [{ name: 'orders', partitionResponses }] }
  })
  const heartbeat = kafkaHandler(Heartbeat, [0, 4], () => ({ errorCode: REBALANCE_IN_PROGRESS }))
  const [first, second] = meteredHandlers([produce, heartbeat], calls, { monotonicMs: () => nowMs })
  await first!.handle(context, {})
  second!.handle(context, {})
  const [ofProduce, ofHeartbeat] = [calls.of('kafka', 'Produce'), calls.of('kafka', 'Heartbeat')]
  assert.deepEqual([...ofProduce.errors], [['NOT_LEADER_OR_FOLLOWER', 2]])
  assert.deepEqual([...ofHeartbeat.errors], [['REBALANCE_IN_PROGRESS', 1]])
  assert.deepEqual([ofProduce.latencies?.count, ofProduce.latencies?.sum, ofHeartbeat.latencies?.count], [1, 0.04, 1])
})

test('an error that a handler throws or rejects with is counted and propagated', async () => {
  const calls = new CallMeters()
  const fail = (): never => {
    throw new StratalogError('OVERLOADED')
  }
  const handlers = [kafkaHandler(Produce, [3, 13], fail), kafkaHandler(Heartbeat, [0, 4], async () => fail())]
  const [atOnce, later] = meteredHandlers(handlers, calls, { monotonicMs: () => 0 })
  assert.throws(() => atOnce!.handle(context, {}), { code: 'OVERLOADED' })
  await assert.rejects(async () => later!.handle(context, {}), { code: 'OVERLOADED' })
  for (const { errors, latencies } of calls.all())
    assert.deepEqual([[...errors], latencies?.count], [[['OVERLOADED', 1]], 1])
})
