import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { Schedule } from '../testing/simulation/schedule.ts'

test('a broker that has joined follows a controller whose registration it has missed', async () => {
  const schedule = new Schedule(4)
  const { network } = schedule.cluster
  const [late, joined] = [schedule.broker(3), schedule.broker(4)]
  joined.joinId = 1
  await schedule.startAll(schedule.brokers.filter((broker) => broker !== late))
  for (const id of [1, 2, 3]) network.cut(id, joined.id)
  await schedule.startAll([late])
  const leader = () => schedule.brokers.find(({ core }) => core?.controller.isLeader)
  while (leader() !== late) {
    leader()?.kill()
    await schedule.until(() => leader() !== undefined, 'a controller is elected')
    await schedule.startAll()
  }
  network.heal()
  await schedule.until(() => joined.core!.image.brokers.has(late.id), 'the broker catches up')
})

test('an empty controller forms no majority with one that cannot tell whether it has lost its disk', async () => {
  const schedule = new Schedule(3)
  const [survivor, down, empty] = [schedule.broker(1), schedule.broker(2), schedule.broker(3)]
  await schedule.startAll([survivor, down])
  for (const broker of [survivor, down]) broker.kill()
  for (const broker of [survivor, empty]) schedule.world.after(0, () => broker.start())
  await schedule.runFor(20_000)
  assert.deepEqual([survivor.isRegistered, empty.isRegistered], [false, false])
  await schedule.startAll()
})

/** Replaces controller 3 by the new broker 4, while controller 2 is cut off. */
async function replaceControllerUnnoticed(): Promise<Schedule> {
  const schedule = new Schedule(4)
  await schedule.startAll(schedule.brokers.slice(0, 3))
  for (const id of [1, 3, 4]) schedule.cluster.network.cut(id, 2)
  await schedule.startAll()
  schedule.sendCommand((controller) => controller.decommissionBroker(3, true))
  await schedule.until(() => !schedule.broker(4).image()!.brokers.has(3), 'the controller is replaced')
  schedule.broker(3).kill()
  assert.equal(schedule.broker(2).image()!.brokers.has(4), false)
  return schedule
}

test('a broker follows a leader that joined while it was cut off', async () => {
  const schedule = await replaceControllerUnnoticed()
  const { core, process } = schedule.broker(1)
  const [metadata] = core!.partitions()
  await schedule.runFor(5000)
  if (core!.controller.isLeader) process!.runEvent(() => metadata!.transferLeadership(4))
  await schedule.until(() => schedule.broker(4).core!.controller.isLeader, 'the new broker leads')
  schedule.cluster.network.heal()
  await schedule.until(() => schedule.broker(2).image()!.brokers.has(4), 'the broker catches up')
})

test('a controller votes for a candidate that joined while it was cut off', async () => {
  const schedule = await replaceControllerUnnoticed()
  for (const id of [1, 4]) schedule.broker(id).kill()
  schedule.cluster.network.heal()
  await schedule.startAll([schedule.broker(4)])
})

test('a controller rebuilds its metadata log after the controllers in its settings were replaced', async () => {
  const schedule = new Schedule(5)
  await schedule.startAll()
  const broker = schedule.broker(2)
  for (const id of [1, 3]) {
    schedule.sendCommand((controller) => controller.decommissionBroker(id, true))
    await schedule.until(() => !broker.image()!.brokers.has(id), 'the controller is replaced')
    schedule.broker(id).kill()
  }
  await schedule.runFor(5000)
  const group = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)
  broker.markCorrupt(group)
  broker.kill()
  broker.disk.fileSystem.truncateDurably(join(broker.directoryOf(group)!, '00000000000000000000.log'), 100)
  await schedule.startAll([broker])
  assert.equal(broker.image()!.brokers.get(broker.id)!.metadataGeneration, 1)
})
