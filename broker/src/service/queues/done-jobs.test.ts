import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DoneJobs, type DoneJobsOptions } from './done-jobs.ts'

const TOPIC = { name: 'mail', topicId: 'id', partitionCount: 1 }
/** Broker 1 coordinates the queue's own group, which has done the jobs below offset 7. */
const FIRST = { groups: [[7]], hasOwn: true, isComplete: true, partitions: [0], finished: [], routes: [] }

/**
 * The offsets before which jobs are deleted, given the response of broker 2, the presumed coordinator of partition 1.
 */
async function deletions(second: object): Promise<number[]> {
  const deleted: number[] = []
  const options = {
    image: () => ({ topicsById: new Map() }),
    topicDefaults: new Map(),
    locator: { coordinatorsByPartition: () => [1, 2] },
    cluster: { deleteRecords: async ({ beforeOffset }: { beforeOffset: number }) => deleted.push(beforeOffset) },
    requests: {
      serve: () => undefined,
      send: async (brokerId: number) => (brokerId === 1 ? FIRST : { ...FIRST, hasOwn: false, ...second }),
    },
  }
  await new DoneJobs(options as unknown as DoneJobsOptions).delete(TOPIC, [0])
  return deleted
}

test('jobs are deleted up to the slowest group', async () => {
  assert.deepEqual(await deletions({ groups: [[3]], partitions: [1] }), [3])
  assert.deepEqual(await deletions({ groups: [], partitions: [1] }), [7])
})

test('nothing is deleted while a presumed coordinator has lost its partition or is loading it', async () => {
  assert.deepEqual(await deletions({ groups: [], partitions: [] }), [])
  assert.deepEqual(await deletions({ groups: [], partitions: [1], isComplete: false }), [])
})
