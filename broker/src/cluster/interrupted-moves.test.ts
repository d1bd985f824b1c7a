/** Moves whose Raft group is ahead of the controller, on simulated brokers that are checked at every deletion. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { Partition } from '../partition/partition.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { Schedule } from '../testing/simulation/schedule.ts'
import { TOPICS_DIRECTORY } from '../testing/simulation/sim-directories.ts'

/** Broker 1 is the only controller. */
class MovingCluster extends Schedule {
  static async on(brokerIds: readonly number[]): Promise<MovingCluster> {
    const cluster = new MovingCluster(5, { controllerCount: 1 })
    await cluster.startAll()
    const change = { set: { 'controller.count': '1' }, unset: [] }
    await cluster.command((controller) => controller.changeBrokerSettings('all', change))
    await cluster.until(() => cluster.broker(1).core!.controller.image.controllers.length === 1, 'one controller')
    const counts = { partitionCount: 1, replicationFactor: brokerIds.length }
    const topic = { name: cluster.topic, ...counts, configs: new Map([['retention.ms', '-1']]) }
    await cluster.command((controller) => controller.createTopic({ ...topic, assignments: [brokerIds] }))
    await cluster.settleOn(brokerIds)
    await cluster.write()
    return cluster
  }

  /** Resolves with `ok` or the error code. */
  async command(run: (controller: ControllerClient) => Promise<unknown>): Promise<string> {
    let outcome = ''
    this.sendCommand(async (controller) => {
      outcome = await run(controller).then(
        () => 'ok',
        (error: unknown) => (isStratalogError(error) ? error.code : String(error)),
      )
    })
    await this.until(() => outcome !== '', 'the command has ended')
    return outcome
  }

  replicaOn(brokerId: number): Partition | null {
    const found = this.broker(brokerId).core?.registry.get(this.topic, 0)
    return found === undefined || found instanceof Error ? null : found
  }

  get leaderId(): number | undefined {
    return this.brokers.findLast(({ id }) => this.replicaOn(id)?.isServing)?.id
  }

  /** The brokers that have a directory of the partition. */
  get holderIds(): number[] {
    const holders = this.brokers.filter(({ disk }) => disk.fileSystem.namesIn(TOPICS_DIRECTORY).length > 0)
    return holders.map(({ id }) => id)
  }

  /** Writes a record, and returns the high watermark after it. */
  async write(): Promise<number> {
    await this.until(() => this.leaderId !== undefined, 'there is a leader')
    const { process, id } = this.broker(this.leaderId!)
    const leader = this.replicaOn(id)!
    let outcome = ''
    const produce = (): void =>
      leader.produce(clientBatch('a'), { acks: 'all', timeoutMs: 10_000 }, ({ kind }) => {
        outcome = kind
      })
    this.world.after(0, () => process!.runEvent(produce))
    await this.until(() => outcome !== '', 'the write has ended')
    assert.equal(outcome, 'ok')
    return leader.bounds().highWatermark
  }

  /** Cuts the links between the controller and these brokers. */
  cutOff(brokerIds: readonly number[]): void {
    for (const id of brokerIds) {
      this.cluster.network.cut(1, id)
      this.cluster.network.cut(id, 1)
    }
  }

  /** Runs a move until the brokers `incomingIds` have taken over, unknown to the controller, and writes a record. */
  async takeOverUnreported(incomingIds: readonly number[]): Promise<number> {
    await this.until(() => incomingIds.every((id) => this.replicaOn(id) !== null), 'the move is known')
    this.cutOff(incomingIds)
    await this.until(() => {
      const members = incomingIds.includes(this.leaderId ?? 0) ? this.replicaOn(this.leaderId!)!.members() : null
      return members?.votersOutgoing.length === 0
    }, 'a new replica leads')
    await this.runFor(5000)
    return await this.write()
  }

  async settleOn(brokerIds: readonly number[]): Promise<void> {
    await this.until(() => this.partitions().some((each) => this.isSettled(each)), 'the partition has settled')
    assert.deepEqual(this.replicaOn(this.leaderId!)!.members().voters.map(brokerOfNode).sort(), brokerIds.toSorted())
  }

  /** Ends all faults. The partition must end up on these brokers alone, with its records. */
  async heal(brokerIds: readonly number[], highWatermark: number): Promise<void> {
    this.cluster.network.heal()
    await this.startAll()
    await this.settleOn(brokerIds)
    assert.ok((await this.write()) > highWatermark)
    await this.until(() => String(this.holderIds) === String(brokerIds.toSorted()), 'the other replicas are deleted')
  }
}

test('a move that is cancelled after its new replicas took over returns their records', async () => {
  const cluster = await MovingCluster.on([2, 1, 3])
  cluster.broker(3).kill()
  await cluster.command((controller) => controller.movePartition(cluster.topic, 0, [4, 5, 3]))
  const highWatermark = await cluster.takeOverUnreported([4, 5])
  assert.equal(await cluster.command((controller) => controller.cancelMove(cluster.topic, 0)), 'ok')
  await cluster.heal([2, 1, 3], highWatermark)
})

test('a broker that is down and may have the only current replica is not decommissioned', async () => {
  const cluster = await MovingCluster.on([2])
  await cluster.command((controller) => controller.movePartition(cluster.topic, 0, [3]))
  const highWatermark = await cluster.takeOverUnreported([3])
  cluster.broker(3).kill()
  const decommission = (): Promise<string> => cluster.command((controller) => controller.decommissionBroker(3, true))
  assert.equal(await decommission(), 'QUORUM_WOULD_BE_LOST')
  assert.equal(await cluster.command((controller) => controller.cancelMove(cluster.topic, 0)), 'ok')
  assert.equal(await decommission(), 'QUORUM_WOULD_BE_LOST')
  await cluster.heal([2], highWatermark)
})

test('a cancelled decommission brings back the records of the replica that had taken over', async () => {
  const cluster = await MovingCluster.on([2])
  for (const id of [1, 4, 5]) await cluster.command((controller) => controller.drainBroker(id, true, false, true))
  assert.equal(await cluster.command((controller) => controller.decommissionBroker(2, true)), 'ok')
  const highWatermark = await cluster.takeOverUnreported([3])
  assert.equal(await cluster.command((controller) => controller.decommissionBroker(2, false)), 'ok')
  await cluster.heal([2], highWatermark)
})

test('a leader that has missed a completed move does not make the old replicas voters again', async () => {
  const cluster = await MovingCluster.on([2, 3, 4])
  cluster.cutOff([3, 4])
  await cluster.command((controller) => controller.movePartition(cluster.topic, 0, [2, 3, 5]))
  await cluster.settleOn([2, 3, 5])
  cluster.broker(2).process!.runEvent(() => cluster.replicaOn(2)!.transferLeadership(3))
  await cluster.until(() => cluster.leaderId === 3, 'the uninformed replica leads')
  await cluster.runFor(5000)
  await cluster.heal([2, 3, 5], await cluster.write())
})

/** Leaves the only running copy of the partition on broker 3, to which it is no longer assigned. */
async function cancelWithoutSource(): Promise<MovingCluster> {
  const cluster = await MovingCluster.on([2])
  await cluster.command((controller) => controller.movePartition(cluster.topic, 0, [3]))
  await cluster.until(() => (cluster.replicaOn(3)?.bounds().highWatermark ?? 0) > 1, 'the learner has the record')
  cluster.broker(2).kill()
  await cluster.command((controller) => controller.cancelMove(cluster.topic, 0))
  assert.equal(cluster.partitions()[0]!.target, null)
  return cluster
}

test('a recovery continues from an unassigned replica that has the only copy', async () => {
  const cluster = await cancelWithoutSource()
  await cluster.runFor(5000)
  const recovery = cluster.broker(1).core!.clients.recovery.cluster
  const scope = { includesControllers: false, topic: cluster.topic, partitions: [] }
  assert.equal(await cluster.command(async () => recovery.run(scope, (await recovery.plan(scope)).planId, null)), 'ok')
  assert.equal(cluster.partitions()[0]!.recovery?.endOffset, cluster.replicaOn(3)!.bounds().highWatermark - 1)
  assert.ok(cluster.partitions()[0]!.recovery!.endOffset >= 2, 'the recovery keeps the record')
})

test('an unassigned replica is kept and reported while its partition has no leader, also across a restart', async () => {
  const cluster = await cancelWithoutSource()
  cluster.broker(3).kill()
  await cluster.startAll([cluster.broker(3)])
  for (const ms of [40_000, 40_000]) await cluster.runFor(ms)
  assert.deepEqual([cluster.holderIds, cluster.replicaOn(3)], [[2, 3], null])
  const { core, process } = cluster.broker(3)
  let problems: readonly string[] | undefined
  process!.runEvent(async () => {
    problems = (await core!.status.brokerStatuses()).find(({ brokerId }) => brokerId === 3)?.report?.problems
  })
  await cluster.until(() => problems !== undefined, 'the broker reports')
  assert.match(String(problems), /the removed replica of orders-0 is kept on disk, because the partition has no leader/)
  await cluster.heal([2], 1)
})
