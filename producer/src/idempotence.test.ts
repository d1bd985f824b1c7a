import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SILENT_LOGGER } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { Idempotence, type ProducerIdentity } from './idempotence.ts'

function setUp(responses: (ProducerIdentity | StratalogError)[]) {
  const requested: (ProducerIdentity | null)[] = []
  const timers: (() => void)[] = []
  const refused: StratalogError[] = []
  let identityCount = 0
  const idempotence = new Idempotence({
    initProducerId: async (previous) => {
      requested.push(previous)
      const response = responses.shift()
      if (response === undefined || response instanceof StratalogError) throw response
      return response
    },
    after: (_ms, callback) => void timers.push(callback),
    random: () => 0.5,
    onIdentity: () => identityCount++,
    onRejected: (error) => refused.push(error),
    logger: SILENT_LOGGER,
  })
  return { idempotence, requested, timers, refused, identityCount: () => identityCount }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('one request is in flight at a time, and failures are retried with a backoff', async () => {
  const first = { producerId: 7, producerEpoch: 0 }
  const { idempotence, requested, timers, identityCount } = setUp([new StratalogError('NETWORK_EXCEPTION'), first])
  idempotence.request()
  idempotence.request()
  await turn()
  assert.equal(requested.length, 1)
  assert.deepEqual([idempotence.current, timers.length], [null, 1])
  timers.shift()?.()
  await turn()
  assert.equal(idempotence.current, first)
  assert.equal(identityCount(), 1)
})

test('a renewal requests the next epoch once for all partitions; an expired producer id is replaced', async () => {
  const first = { producerId: 7, producerEpoch: 0 }
  const second = { producerId: 7, producerEpoch: 1 }
  const other = { producerId: 8, producerEpoch: 0 }
  const { idempotence, requested, timers } = setUp([first, second, new StratalogError('UNKNOWN_PRODUCER_ID'), other])
  idempotence.request()
  await turn()
  idempotence.renew(first)
  idempotence.renew(first)
  assert.equal(idempotence.current, null)
  await turn()
  assert.equal(idempotence.current, second)
  idempotence.renew(first)
  assert.equal(idempotence.current, second)
  idempotence.renew(second)
  await turn()
  timers.shift()?.()
  await turn()
  assert.equal(idempotence.current, other)
  assert.deepEqual(requested, [null, first, second, null])
})

test('a non-retriable error is reported', async () => {
  const { idempotence, refused } = setUp([new StratalogError('INVALID_REQUEST')])
  idempotence.request()
  await turn()
  assert.equal(refused[0]?.code, 'INVALID_REQUEST')
})
