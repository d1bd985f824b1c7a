import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster, type MemoryReplicatedLog } from '../../testing/memory-replicated-log.ts'
import { CONFIG } from '../transactions/test/shard-fixture.ts'
import type { ActiveTransactions } from './active-transactions.ts'
import { TransactionPartition } from './transaction-partition.ts'

function open(log: MemoryReplicatedLog, clock: ManualClock, warnings: string[]): TransactionPartition {
  const tell = (_: object, text: string): number => warnings.push(text)
  let producerCount = 0
  return new TransactionPartition({
    topic: '__transaction_state',
    partition: 0,
    config: CONFIG,
    log,
    clock,
    logBytesMin: 1e9,
    storage: { logBytes: 0, deleteBelow: async () => undefined },
    newProducerIds: async (count) => Array.from({ length: count }, () => ++producerCount),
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
