import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { LeaderLookups } from './leader-lookups.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { SenderEnvironment } from './sender-environment.ts'

function lookupsOf(partitionCount: number) {
  const requested: (readonly number[])[] = []
  const port: Pick<SenderEnvironment, 'random' | 'after' | 'refresh' | 'waitForNewLeader'> = {
    random: () => 0,
    after: () => () => {},
    refresh: async (_topic, partitions) => {
      requested.push(partitions)
      return null
    },
    waitForNewLeader: async (_topic, _partition, _maxMs, partitions) => {
      requested.push(partitions)
      return true
    },
  }
  const queues = Array.from({ length: partitionCount }, (_, partition) => ({ topic: 't', partition }) as PartitionQueue)
  return { lookups: new LeaderLookups(port as SenderEnvironment, () => {}), queues, requested }
}

test('a lookup includes only the partitions that need one, not those whose leader is now known', async () => {
  const { lookups, queues, requested } = lookupsOf(4)
  for (const queue of queues) lookups.request(queue)
  await turn()
  for (const partition of [1, 2]) {
    lookups.request(queues[partition]!)
    await turn()
  }
  assert.deepEqual(requested, [[0], [1, 2, 3], [2]])
})
