/** Tests that the registry's leader writes nothing that its successor could not load. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { type RegistryConfig, START_CURSOR } from '@stratalog/registry/state'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster } from '../../testing/memory-replicated-log.ts'
import type { ActiveRegistry } from './active-registry.ts'
import { SchemaPartition } from './schema-partition.ts'

async function elect(cluster: MemoryLogCluster, brokerId: number): Promise<ActiveRegistry> {
  const partition = new SchemaPartition({
    topic: 'schemas',
    partition: 0,
    log: cluster.replica(brokerId),
    clock: new ManualClock(),
    logger: { info: () => undefined, warn: () => undefined, error: () => undefined },
    onFatal: (error) => assert.fail(error as Error),
    sizeBytesMax: 1e6,
    controllerEpoch: () => 1,
    feedLimits: undefined,
  })
  cluster.elect(brokerId)
  await settled()
  const { active } = partition
  if (isStratalogError(active)) throw active
  return active
}

test('a command that would write an invalid record is rejected', async () => {
  const cluster = new MemoryLogCluster()
  const first = await elect(cluster, 1)
  const config = { compatibilityLevel: 'SIDEWAYS' } as unknown as RegistryConfig
  await assert.rejects(first.execute({ type: 'set-config', subject: 'a', config }), { code: 'INVALID_REQUEST' })
  await first.execute({ type: 'set-mode', subject: 'a', mode: 'READONLY', isForced: false })
  const { entries } = await (await elect(cluster, 2)).pageAfter(START_CURSOR)
  assert.deepEqual(entries, [{ kind: 'mode', subject: 'a', value: 'READONLY' }])
})
