/** Listing and aborting transactions over HTTP. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TransactionsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { openTransaction } from '../../testing/clients/open-transaction.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { startTestCluster } from '../../testing/test-cluster.ts'

const topic = 'orders'
const TOPICS = [{ name: topic, partitionCount: 1 }]

test('a hanging transaction is listed, and aborting it unblocks readers', async () => {
  await using broker = await startTestBroker({ topics: TOPICS })
  using wire = new WireClient(broker.bootstrap)
  const api = new ApiClient(broker.bootstrap)
  assert.deepEqual(await api.call('listTransactions'), { transactions: [], errors: [] })
  const transaction = await openTransaction(wire, topic)
  await api.call('writeRecords', { topic }, { records: [{ value: 'later' as never }] })
  await until(async () => (await api.call('listTransactions')).transactions.length > 0, 'it is listed')
  const { ageMs, ...listed } = (await api.call('listTransactions')).transactions[0]!
  assert.deepEqual(listed, { ...transaction, state: 'open', partitions: [{ topic, partition: 0 }], groups: [] })
  assert.ok(ageMs >= 1000, `${ageMs}`)
  const values = async () => (await api.call('readRecords', { topic })).records.map(({ value }) => value)
  assert.deepEqual(await values(), [])

  await api.call('abortTransaction', transaction)
  await api.call('abortTransaction', transaction)
  await until(async () => (await values()).length > 0, 'readers continue')
  assert.deepEqual(await values(), ['later'])
  assert.deepEqual((await api.call('listTransactions')).transactions, [])
})

test('a committed, unknown or invalid transaction is not aborted', async () => {
  await using broker = await startTestBroker({ topics: TOPICS })
  using wire = new WireClient(broker.bootstrap)
  const api = new ApiClient(broker.bootstrap)
  const transaction = await openTransaction(wire, topic)
  await wire.call(TransactionsService.end, {
    endings: [{ transaction, commit: true, partitions: [{ topic, partition: 0 }] }],
  })
  const committed = await api.callExpectingError('abortTransaction', transaction)
  assert.deepEqual([committed.status, committed.code], [409, 'INVALID_TXN_STATE'])
  const unknown = await api.callExpectingError('abortTransaction', { producerId: 987_654_321, producerEpoch: 0 })
  assert.deepEqual([unknown.status, unknown.code], [409, 'UNKNOWN_PRODUCER_ID'])
  assert.match(unknown.hint, /transaction list/)
  const invalid = await api.callExpectingError('abortTransaction', { ...transaction, producerEpoch: 32_767 })
  assert.deepEqual([invalid.status, invalid.details?.['field']], [400, 'producerEpoch'])
})

test('the list has an error while a partition of the transaction state topic has no leader', async () => {
  await using cluster = await startTestCluster()
  const [survivor, ...others] = cluster.brokers
  using wire = new WireClient(survivor!.bootstrap)
  const api = new ApiClient(survivor!.bootstrap)
  await wire.call(TransactionsService.init, { count: 1 })
  await Promise.all(others.map((broker) => broker.stop()))
  await until(async () => {
    const { partitions } = await api.call('describeCluster')
    return partitions.leaderless === partitions.total
  }, 'no partition has a leader')
  const { errors } = await api.call('listTransactions')
  assert.deepEqual(new Set(errors.map(({ code }) => code)), new Set(['COORDINATOR_NOT_AVAILABLE']))
})
