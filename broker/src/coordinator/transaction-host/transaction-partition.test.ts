import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster, type MemoryReplicatedLog } from '../../testing/memory-replicated-log.ts'
import { CONFIG } from '../transactions/test/shard-fixture.ts'
import type { ActiveTransactions } from './active-transactions.ts'
import { TransactionPartition } from './transaction-partition.ts'

function open(
  log: MemoryReplicatedLog,
  clock: ManualClock,
  warnings: string[],
  config = CONFIG,
  beforeAllocation = (): void => undefined,
): TransactionPartition {
  const tell = (_: object, text: string): number => warnings.push(text)
  let producerCount = 0
  return new TransactionPartition({
    topic: '__transaction_state',
    partition: 0,
    config,
    log,
    clock,
    logBytesMin: 1e9,
    startedAtMs: clock.nowMs(),
    storage: { logBytes: 0, deleteBelow: async () => undefined },
    newProducerIds: async (count) => {
      beforeAllocation()
      return Array.from({ length: count }, () => ++producerCount)
    },
    onEnded: () => undefined,
    sendMarkers: () => undefined,
    logger: { info: () => undefined, warn: tell, error: tell },
    onFatal: (error) => {
      throw error
    },
  })
}

function activeOf({ activeOrNull }: TransactionPartition): ActiveTransactions {
  assert.ok(activeOrNull !== null)
  return activeOrNull
}

test('a temporary disk read error during loading loses no transactions', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const warnings: string[] = []
  const [firstLog, secondLog] = [cluster.replica(1), cluster.replica(2)]
  const [first, second] = [open(firstLog, clock, warnings), open(secondLog, clock, warnings)]
  cluster.elect(1)
  await clock.advance(1000)
  const active = activeOf(first)
  await active.ensureFreshIds(1)
  const [transaction] = await active.run((shard, nowMs) => shard.init({ principal: '', count: 1, timeoutMs: 0 }, nowMs))
  secondLog.readFault = new StratalogError('STORAGE_ERROR')
  cluster.elect(2)
  await clock.advance(5000)
  assert.ok(isStratalogError(second.active, 'COORDINATOR_LOAD_IN_PROGRESS'))
  assert.deepEqual(warnings, ['cannot read the transaction log; retrying'])
  secondLog.readFault = null
  await clock.advance(1000)
  await activeOf(second).run((shard) => {
    assert.deepEqual(shard.producerIds(), [transaction!.producerId])
    return { records: [], response: null, markers: [] }
  })
  for (const partition of [first, second]) partition.close()
})

test('a request for which no producer id can be allocated fails as retriable, without a busy loop', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  let failuresLeft = 100
  const partition = open(cluster.replica(1), clock, [], CONFIG, () => {
    if (failuresLeft-- > 0) throw new StratalogError('STORAGE_ERROR', 'the disk is full')
  })
  cluster.elect(1)
  await clock.advance(1000)
  const active = activeOf(partition)
  const init = async (): Promise<readonly unknown[]> => {
    await active.ensureFreshIds(1)
    return await active.run((shard, nowMs) => shard.init({ principal: '', count: 1, timeoutMs: 0 }, nowMs))
  }
  await assert.rejects(init(), { code: 'COORDINATOR_LOAD_IN_PROGRESS' })
  failuresLeft = 0
  assert.equal((await init()).length, 1)
  partition.close()
})

test('Kafka transactions that were open before the broker started are logged, but not those of a failover', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const warnings: string[] = []
  const partitions = [1, 2].map((id) => open(cluster.replica(id), clock, warnings))
  const thirdLog = cluster.replica(3)
  cluster.elect(1)
  await clock.advance(1000)
  const active = activeOf(partitions[0]!)
  await active.ensureFreshIds(1)
  const request = { transactionalId: 'x', principal: '', timeoutMs: 60_000, known: null }
  const transaction = await active.run((shard, nowMs) => shard.registered.register(request, nowMs))
  assert.ok(!isStratalogError(transaction))
  const participants = [{ kind: 'group', groupId: 'g' }] as const
  await active.run((shard, nowMs) => shard.registered.join({ transactionalId: 'x', transaction, participants }, nowMs))
  await clock.advance(1000)
  cluster.elect(2)
  await until(() => partitions[1]!.activeOrNull !== null, 'the failover')
  assert.deepEqual(warnings, [])
  partitions.push(open(thirdLog, clock, warnings))
  cluster.elect(3)
  await until(() => partitions[2]!.activeOrNull !== null, 'the load')
  assert.deepEqual(warnings, ['Kafka transactions were open when the broker stopped'])
  for (const partition of partitions) partition.close()
})

test('the expiry of an id and the timeout of its transaction continue across elections', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const config = { ...CONFIG, registrationExpiryMs: 100_000 }
  const partitions = [1, 2].map((id) => open(cluster.replica(id), clock, [], config))
  const elect = async (id: number): Promise<ActiveTransactions> => {
    cluster.elect(id)
    await until(() => partitions[id - 1]!.activeOrNull !== null, 'the election')
    return activeOf(partitions[id - 1]!)
  }
  let active = await elect(1)
  await active.ensureFreshIds(1)
  const request = { transactionalId: 'x', principal: '', timeoutMs: 60_000, known: null }
  const transaction = await active.run((shard, nowMs) => shard.registered.register(request, nowMs))
  assert.ok(!isStratalogError(transaction))
  const participants = [{ kind: 'group', groupId: 'g' }] as const
  await active.run((shard, nowMs) => shard.registered.join({ transactionalId: 'x', transaction, participants }, nowMs))
  for (let round = 1; round <= 6; round++) {
    await clock.advance(40_000)
    active = await elect(1 + (round % 2))
  }
  const ids = await active.run((shard) => ({ records: [], response: shard.producerIds(), markers: [] }))
  assert.deepEqual(ids, [])
  for (const partition of partitions) partition.close()
})
