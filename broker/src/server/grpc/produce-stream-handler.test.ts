import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ERRORS, isStratalogError, StratalogError, stratalog } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { ProduceOptions, ProduceOutcome } from '../../partition/produce-outcome.ts'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import { BatchAppender, type BatchAppenderOptions } from '../../service/produce/batch-appender.ts'
import { MemoryStreamCall, memoryConnection } from '../../testing/memory-stream-call.ts'
import { OPEN_ACCESS } from '../../testing/open-access.ts'
import { TestQuotas } from '../../testing/quotas.ts'
import { ProduceStreamHandler } from './produce-stream-handler.ts'

interface Produced {
  readonly batch: Buffer
  readonly options: ProduceOptions
  readonly done: (outcome: ProduceOutcome) => void
}

const OK: ProduceOutcome = {
  kind: 'ok',
  baseOffset: 7,
  leaderEpoch: 3,
  logAppendTimeMs: -1,
  logStartOffset: 0,
  durability: 'fsynced',
  duplicate: false,
}

function open(
  options: {
    readonly connectionBytes?: number
    readonly brokerBytes?: number
    readonly report?: BatchAppenderOptions['errorDelay']['report']
  } = {},
) {
  const produced: Produced[] = []
  const clock = new ManualClock()
  const quotas = new TestQuotas(clock)
  const budget = new ByteBudget(options.brokerBytes ?? 1e9)
  const call = new MemoryStreamCall<stratalog.v1.ProduceRequest, stratalog.v1.ProduceResponse.$Properties>(
    memoryConnection(options.connectionBytes ?? 1e9, budget),
  )
  const appenderOptions: BatchAppenderOptions = {
    access: OPEN_ACCESS,
    registry: {
      get: (topic) =>
        topic === 'known'
          ? { produce: (batch, produceOptions, done) => produced.push({ batch, options: produceOptions, done }) }
          : new StratalogError('UNKNOWN_TOPIC_OR_PARTITION'),
    },
    image: () => ({ topicsByName: new Map() }),
    errorDelay: { report: options.report ?? ((error, done) => done(error)) },
    produceTimeoutDefaultMs: 30_000,
    produceTimeoutMaxMs: 60_000,
    quotas,
    clock,
    refusals: new Map(),
  }
  const session = new ProduceStreamHandler(call, {
    openAppender: (context) => new BatchAppender(context, appenderOptions),
  })
  const send = (
    correlationId: number,
    fields: stratalog.v1.ProduceRequest.$Properties = {},
    topic = 'known',
    bytes = 100,
  ) =>
    call.send(
      stratalog.v1.ProduceRequest.create({
        ...fields,
        batches: [{ correlationId, topic, recordBatch: Buffer.alloc(bytes, 1) }],
      }),
    )
  const responses = () => call.flush().flatMap((message) => message.acks ?? [])
  return { call, session, produced, send, responses, budget, clock, quotas }
}

test('batches are appended with their options, and acknowledgements of one turn share a message', async () => {
  const { call, produced, send } = open()
  send(1, { timeoutMs: 99_999_999 })
  send(2, {
    acks: stratalog.v1.Acks.ACKS_LEADER,
    recordEncoder: stratalog.v1.RecordEncoder.RECORD_ENCODER_STRATALOG,
  })
  assert.deepEqual(
    produced.map(({ options }) => options),
    [
      { acks: 'all', timeoutMs: 60_000, isEncoderTrusted: false, awaitsElection: true },
      { acks: 'leader', timeoutMs: 30_000, isEncoderTrusted: true, awaitsElection: true },
    ],
  )
  for (const { done } of produced) done(OK)
  await nextTurn()
  assert.equal(call.written.length, 1)
  const [message] = call.flush()
  assert.deepEqual(
    message?.acks?.map((ack) => [ack.correlationId, ack.baseOffset, ack.durability]),
    [
      [1, 7, stratalog.v1.Durability.DURABILITY_FSYNCED],
      [2, 7, stratalog.v1.Durability.DURABILITY_FSYNCED],
    ],
  )
})

test('a bad batch is rejected by its number and the stream continues', async () => {
  const { call, send, responses, produced } = open()
  send(1, {}, 'unknown')
  send(2, {}, '')
  send(3, {}, 'known', 0)
  send(4)
  produced[0]?.done(OK)
  await nextTurn()
  assert.deepEqual(
    responses().map((ack) => [ack.correlationId, ack.error?.reason]),
    [
      [1, 'UNKNOWN_TOPIC_OR_PARTITION'],
      [2, 'INVALID_REQUEST'],
      [3, 'INVALID_REQUEST'],
      [4, undefined],
    ],
  )
  assert.equal(call.outcome, null)
})

test('a delayed error holds back later responses for its partition', async () => {
  const delayed: (() => void)[] = []
  const { produced, send, responses } = open({
    report: (error, done) => {
      if (error.code === 'LEADER_NOT_AVAILABLE') delayed.push(() => done(error))
      else done(error)
    },
  })
  for (const correlationId of [1, 2, 3, 4]) send(correlationId)
  const errors = ['LEADER_NOT_AVAILABLE', 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'LEADER_NOT_AVAILABLE'] as const
  for (const [index, code] of errors.entries())
    produced[index]?.done({ kind: 'error', error: new StratalogError(code) })
  produced[3]?.done(OK)
  await nextTurn()
  assert.deepEqual(responses(), [])
  for (const report of delayed) report()
  await nextTurn()
  assert.deepEqual(
    responses().map(({ correlationId, error }) => [correlationId, error?.reason]),
    [
      [1, 'LEADER_NOT_AVAILABLE'],
      [3, 'LEADER_NOT_AVAILABLE'],
      [2, 'OUT_OF_ORDER_SEQUENCE_NUMBER'],
      [4, undefined],
    ],
  )
})

test('with acks none, only a rejected batch gets a response', async () => {
  const { send, responses, produced } = open()
  send(1, { acks: stratalog.v1.Acks.ACKS_NONE })
  send(2, { acks: stratalog.v1.Acks.ACKS_NONE })
  produced[0]?.done(OK)
  produced[1]?.done({ kind: 'error', error: new StratalogError('CORRUPT_MESSAGE') })
  await nextTurn()
  assert.deepEqual(
    responses().map((ack) => [ack.correlationId, ack.error?.code]),
    [[2, ERRORS.CORRUPT_MESSAGE.code]],
  )
})

test('an unknown acks value fails the call', () => {
  const { send } = open()
  assert.throws(
    () => send(1, { acks: 9 as stratalog.v1.Acks }),
    (error) => isStratalogError(error, 'INVALID_REQUEST'),
  )
})

test('reading pauses above a budget and resumes at half of it', async () => {
  for (const limits of [{ connectionBytes: 10_000 }, { brokerBytes: 10_000 }]) {
    const { call, send, produced, budget } = open(limits)
    let sent = 0
    while (!call.isPaused) send(sent++, {}, 'known', 1000)
    assert.equal(sent, 8)
    for (const { done } of produced.splice(0, 4)) done(OK)
    assert.equal(call.isPaused, true)
    produced.shift()?.done(OK)
    assert.equal(call.isPaused, false)
    for (const { done } of produced.splice(0)) done(OK)
    await nextTurn()
    assert.equal(budget.usedBytes, 0)
    assert.equal(call.connection.produceBudget.usedBytes, 0)
  }
})

test('a stream is paused while its client does not read responses', async () => {
  const { call, send, produced } = open()
  let sent = 0
  while (!call.isPaused && sent < 100_000) {
    send(sent++)
    produced.shift()?.done(OK)
    if (sent % 100 === 0) await nextTurn()
  }
  assert.ok(call.isPaused, 'the stream was never paused')
  assert.ok(call.unflushedBytes < 2 * 1024 * 1024)
  await nextTurn()
  call.flush()
  assert.equal(call.isPaused, false)
})

test('results after a disconnect are dropped, and the budgets are released', () => {
  const { call, send, produced, budget } = open()
  send(1)
  call.disconnect()
  produced[0]?.done(OK)
  assert.equal(call.written.length, 0)
  assert.equal(budget.usedBytes, 0)
})

test('a half-closed stream ends once all batches are acknowledged', async () => {
  const { call, send, produced } = open()
  send(1)
  call.halfClose()
  assert.equal(call.outcome, null)
  produced[0]?.done(OK)
  await nextTurn()
  assert.equal(call.written.length, 1)
  assert.equal(call.outcome, 'ok')
})

test('draining acknowledges in-flight batches, then ends with SHUTTING_DOWN', async () => {
  const { call, session, send, produced } = open()
  send(1)
  session.drain()
  assert.ok(call.isPaused)
  assert.equal(call.outcome, null)
  produced[0]?.done(OK)
  await nextTurn()
  assert.equal(call.written.length, 1)
  assert.ok(isStratalogError(call.outcome, 'SHUTTING_DOWN'))
})

test('a client over its quota gets a throttle time and its stream is paused; acknowledgements continue', async () => {
  const { call, produced, send, responses, clock, quotas } = open()
  quotas.set('producer_byte_rate', { user: 'ANONYMOUS' }, 1_000)
  send(1, {}, 'known', 10_000)
  assert.equal(call.isPaused, false, 'the burst is ten seconds of quota')
  send(2, {}, 'known', 3_000)
  assert.equal(call.isPaused, true)
  assert.deepEqual(call.flush(), [{ throttleMs: 3_000 }])
  // One that was read ahead.
  send(3, {}, 'known', 1_000)
  assert.deepEqual(call.flush(), [{ throttleMs: 4_000 }])
  for (const { done } of produced) done(OK)
  await nextTurn()
  assert.deepEqual(
    responses().map(({ correlationId }) => correlationId),
    [1, 2, 3],
  )
  await clock.advance(3_999)
  assert.equal(call.isPaused, true)
  await clock.advance(1)
  assert.equal(call.isPaused, false)
})
