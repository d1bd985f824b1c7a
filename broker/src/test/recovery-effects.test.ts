/**
 * RecoveryEffects on three brokers. No log is truncated here: the tests name an end below the real one, so that the
 * records beyond it stand for new records at reused offsets.
 */
import assert from 'node:assert/strict'
import { after, before, mock, test } from 'node:test'
import { GroupsService, isStratalogError, MetadataService, ProduceService, TransactionsService } from '@stratalog/proto'
import type { JobList } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { ClientServices } from '../service/client-services.ts'
import type { RecoveredEnd, RecoveryEffects } from '../service/recovery/recovery-effects.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { requestHttp } from '../testing/clients/http-request.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestCluster, type TestCluster } from '../testing/test-cluster.ts'

let cluster: TestCluster
let services: readonly ClientServices[]
let effects: RecoveryEffects
let client: WireClient

before(async () => {
  const begin = mock.method(ClientServices.prototype, 'begin')
  cluster = await startTestCluster({
    topics: ['orders', 'jobs', 'ledger'],
    settings: { 'offsets.topic.partitions': 3 },
  })
  services = begin.mock.calls.map((call) => call.this as ClientServices)
  effects = services[0]!.recovery.effects
  client = new WireClient(cluster.brokers[0]!.bootstrap)
})
after(async () => {
  client?.[Symbol.dispose]()
  await cluster?.close()
})

async function retried<Result>(call: () => Promise<Result>): Promise<Result> {
  let result: Result
  await until(async () => {
    try {
      result = await call()
      return true
    } catch (error) {
      if (isStratalogError(error) && error.retriable) return false
      throw error
    }
  }, 'the call to succeed')
  return result!
}

/** The end of partition 0, and its leader. */
async function describe(topic: string, endOffset: number): Promise<{ end: RecoveredEnd; leaderId: number }> {
  const [found] = (await client.call(MetadataService.describeTopics, { topics: [topic] })).topics
  const end = { topic, topicId: Buffer.from(found!.topicId!).toString('hex'), partition: 0, endOffset }
  return { end, leaderId: found!.partitions![0]!.leader!.leaderId! }
}

async function queueRequest(method: string, path: string, body?: string) {
  return await requestHttp(cluster.brokers[0]!.bootstrap, `/v1/queues/${path}`, { method, body })
}

async function take(queue: string, waitMs = 20_000) {
  const { json, text, status } = await queueRequest('POST', `${queue}/take?waitMs=${waitMs}&lockMs=600000`)
  assert.ok(status < 300, text)
  return (json as unknown as JobList).jobs[0]!
}

test('the groups of all coordinators are lowered, once', async () => {
  const groupIds = ['a', 'b', 'c', 'd', 'e', 'f']
  for (const [index, groupId] of groupIds.entries()) {
    await retried(async () => {
      const { coordinator } = await client.call(GroupsService.findCoordinator, { groupId })
      using direct = new WireClient(cluster.brokers[coordinator!.leaderId! - 1]!.bootstrap)
      const offsets = [{ topic: 'orders', partition: 0, offset: 80 + index }]
      await direct.call(GroupsService.commitOffsets, { groupId, memberEpoch: -1, offsets })
    })
  }
  const { end } = await describe('orders', 80)
  assert.deepEqual(
    await retried(() => effects.lowerOffsets([end])),
    groupIds.slice(1).map((group, index) => ({ group, topic: 'orders', partition: 0, from: 81 + index, to: 80 })),
  )
  assert.deepEqual(await services[1]!.recovery.effects.lowerOffsets([end]), [])
})

test('a job at a reused offset is delivered, cannot be finished by the lost job, and gets its own dead letter', async () => {
  for (const body of ['kept', 'failed', 'held']) await queueRequest('POST', 'jobs', body)
  const [kept, failed, held] = [await take('jobs'), await take('jobs'), await take('jobs')]
  assert.equal((await queueRequest('DELETE', `jobs/jobs/${kept.job}`)).status, 204)
  assert.equal((await queueRequest('POST', `jobs/jobs/${failed.job}/fail?reason=first`)).status, 204)
  await take('jobs.dead')
  const endOffset = Number(failed.job.split('-')[1])
  const { end } = await describe('jobs', endOffset)
  assert.deepEqual(await retried(() => effects.lowerOffsets([end])), [
    { group: 'jobs', topic: 'jobs', partition: 0, from: endOffset + 1, to: endOffset },
  ])

  const [second, third] = [await take('jobs'), await take('jobs')]
  assert.deepEqual([second.id, third.id, third.attempt], [failed.id, held.id, 1])
  assert.match((await queueRequest('DELETE', `jobs/jobs/${held.job}`)).text, /LOCK_LOST.*truncated/)
  assert.equal((await queueRequest('DELETE', `jobs/jobs/${third.job}`)).status, 204)
  assert.equal((await queueRequest('POST', `jobs/jobs/${second.job}/fail?reason=second`)).status, 204)
  assert.match(JSON.stringify(await take('jobs.dead')), /second/)
})

test('transactions that are unfinished at the end are ended and reported, also when the call is repeated', async () => {
  const { transactions } = await retried(() => client.call(TransactionsService.init, { count: 3, timeoutMs: 600_000 }))
  const [committed, open, later] = transactions.map(({ producerId, producerEpoch }) => {
    return { producerId: producerId ?? 0, producerEpoch: producerEpoch ?? 0 }
  })
  const { end, leaderId } = await describe('ledger', 0)
  using leader = new WireClient(cluster.brokers[leaderId - 1]!.bootstrap)
  const stream = leader.stream(ProduceService.produceStream)
  const write = async (transaction: typeof open, correlationId: number): Promise<number> => {
    const recordBatch = clientBatch('entry', { ...transaction, transactional: true })
    stream.send({ batches: [{ correlationId, topic: 'ledger', partition: 0, recordBatch }] })
    const ack = await stream.next(({ acks }) => acks.find((each) => each.correlationId === correlationId), 'an ack')
    assert.equal(ack.error, null)
    return ack.baseOffset!
  }
  const commit = async (transaction: typeof open) => {
    const endings = [{ transaction: transaction!, commit: true, partitions: [{ topic: 'ledger', partition: 0 }] }]
    return (await client.call(TransactionsService.end, { endings })).ended[0]!.error?.message ?? null
  }
  await write(committed, 1)
  const ends = [{ ...end, endOffset: (await write(open, 2)) + 1 }]
  await write(later, 3)
  assert.equal(await commit(committed), null)

  const common = { transactionalId: null, partitions: ['ledger-0'] }
  const expected = [
    { ...common, producerId: committed!.producerId, outcome: 'committed', isIncomplete: true },
    { ...common, producerId: open!.producerId, outcome: 'aborted', isIncomplete: false },
  ].sort((left, right) => left.producerId - right.producerId)
  for (const { recovery } of services) {
    const resolved = await retried(() => recovery.effects.resolveTransactions(ends))
    assert.deepEqual(
      resolved.map(({ reason: _, ...rest }) => rest),
      expected,
    )
  }
  assert.match((await commit(open))!, /abort/)
  assert.equal(await commit(later), null, 'a transaction that began after the recovery continues')
  stream.cancel()
})
