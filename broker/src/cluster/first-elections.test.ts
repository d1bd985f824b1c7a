/**
 * Partitions whose initial replicas go down before they have opened, and are moved or replaced meanwhile. Uses
 * simulated brokers with a fixed schedule.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { PartitionImage } from '../metadata/metadata-image.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { Schedule } from '../testing/simulation/schedule.ts'

/**
 * Enough that some partition has at most one controller among its brokers, so the quorum survives while those are down.
 */
const PARTITION_COUNT = 10
const CONTROLLER_COUNT = 3

interface Unopened {
  readonly topicId: string
  readonly partition: number
  readonly brokerIds: readonly number[]
}

/** Sends a command to a running broker; resolves when `isDone` holds for the partition in its metadata. */
async function carryOut(
  schedule: Schedule,
  partition: number,
  run: (controller: ControllerClient) => Promise<unknown>,
  isDone: (wanted: PartitionImage) => boolean,
): Promise<void> {
  schedule.sendCommand(run)
  await schedule.until(() => {
    const wanted = schedule.partitions()[partition]
    return wanted !== undefined && isDone(wanted)
  }, 'a command is applied')
}

/** Creates the topic, and kills all brokers of one partition as soon as they know of it. */
async function createUnopened(schedule: Schedule, replicationFactor: number): Promise<Unopened> {
  schedule.createTopic(PARTITION_COUNT, replicationFactor)
  let created: Unopened | null = null
  await schedule.until(() => {
    for (const broker of schedule.brokers) {
      const topic = broker.core?.controller.image.topicsByName.get(schedule.topic)
      if (topic === undefined) continue
      created ??= { topicId: topic.topicId, ...partitionToKill(topic.partitions) }
      if (created.brokerIds.includes(broker.id)) broker.kill()
    }
    return created?.brokerIds.every((id) => schedule.broker(id).process === null) === true
  }, 'the topic is created')
  const { topicId, partition, brokerIds } = created!
  for (const id of brokerIds) {
    const { store } = schedule.broker(id).disk
    assert.equal(store.durableValue(raftGroupKey(topicId, partition)), null, `broker ${id} has opened its replica`)
  }
  return created!
}

function settled(schedule: Schedule, partition: number): Promise<void> {
  return schedule.until(() => {
    const wanted = schedule.partitions()[partition]
    return wanted !== undefined && schedule.isSettled(wanted)
  }, 'the partition has a leader, and the replicas that it is to have')
}

function partitionToKill(partitions: readonly PartitionImage[]): Pick<Unopened, 'partition' | 'brokerIds'> {
  const found = partitions.find(
    ({ replicas }) => replicas.filter(({ brokerId }) => brokerId <= CONTROLLER_COUNT).length <= 1,
  )
  return { partition: found!.partition, brokerIds: found!.replicas.map(({ brokerId }) => brokerId) }
}

for (const replicationFactor of [1, 3]) {
  test(`a partition of ${replicationFactor} replicas that is moved before they have opened gets a leader`, async () => {
    const schedule = new Schedule(5)
    await schedule.startAll()
    const { partition, brokerIds } = await createUnopened(schedule, replicationFactor)
    const target = [1, 2, 3, 4, 5].filter((id) => !brokerIds.includes(id)).slice(0, replicationFactor)
    await carryOut(
      schedule,
      partition,
      (controller) => controller.movePartition(schedule.topic, partition, target),
      (wanted) => wanted.target !== null,
    )
    await schedule.startAll()
    await settled(schedule, partition)
  })
}

test('a partition whose first replica is replaced before the others have opened gets a leader', async () => {
  const schedule = new Schedule(5)
  await schedule.startAll()
  const { topicId, partition, brokerIds } = await createUnopened(schedule, 3)
  const brokerId = brokerIds[0]!
  await carryOut(
    schedule,
    partition,
    (controller) => controller.renewReplica(topicId, partition, { brokerId, generation: 0 }),
    (wanted) => wanted.replicas[0]!.generation === 1,
  )
  await schedule.startAll()
  await settled(schedule, partition)
})
