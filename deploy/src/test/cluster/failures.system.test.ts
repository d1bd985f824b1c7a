import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it, test } from 'node:test'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

async function leaderOf(cluster: ProcessCluster, partition: number): Promise<number> {
  const [topic] = await cluster.client.admin.describeTopics([TOPIC])
  const leaderId = topic?.partitions[partition]?.leaderId
  assert.ok(leaderId)
  return leaderId
}

function awaitOtherLeader(cluster: ProcessCluster, partition: number, formerLeaderId: number): Promise<void> {
  return cluster.until(
    async () => (await leaderOf(cluster, partition)) !== formerLeaderId,
    `no other broker than ${formerLeaderId} became the leader of partition ${partition}`,
  )
}

/** Directory of a partition's segments on a broker. */
function directoryOf(cluster: ProcessCluster, brokerId: number, partition: number): string {
  return join(cluster.dataDir(brokerId), 'topics', `${TOPIC}-${partition}`)
}

async function generations(cluster: ProcessCluster, brokerId: number): Promise<number[]> {
  const partitions = await cluster.client.admin.describePartitions({ topics: [TOPIC] })
  return partitions.flatMap(({ replicas }) =>
    replicas.filter((replica) => replica.brokerId === brokerId).map(({ generation }) => generation),
  )
}

/** Resolves when each replica on a broker is of the second generation, and the first has left its Raft group. */
async function rebuilt(cluster: ProcessCluster, brokerId: number): Promise<void> {
  let last: readonly number[] = []
  await cluster.until(
    async () => {
      last = await generations(cluster, brokerId)
      return last.join() === '1,1,1'
    },
    () => `the copies on broker ${brokerId} are of the generations ${last.join()}`,
  )
}

describe('brokers that restart with their data', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
    await cluster.createTopic(TOPIC)
  })
  after(() => cluster[Symbol.asyncDispose]())
  beforeEach(() => cluster.waitForPreferredLeaders())

  it('all brokers are killed simultaneously, and restart with all data', async () => {
    await cluster.send(TOPIC, 1000)
    await Promise.all([1, 2, 3].map((id) => cluster.broker(id).kill()))
    await Promise.all([1, 2, 3].map((id) => cluster.restart(id)))
    await cluster.send(TOPIC, 100)
    await cluster.waitUntilHealthy()
    await cluster.assertNoRecordLost(TOPIC)
  })

  it('a broker paused past the election timeout neither serves nor acknowledges when it resumes', async () => {
    const victim = await leaderOf(cluster, 0)
    await cluster.whileSending(TOPIC, async () => {
      process.kill(cluster.broker(victim).pid, 'SIGSTOP')
      try {
        await awaitOtherLeader(cluster, 0, victim)
        await cluster.send(TOPIC, 30)
      } finally {
        process.kill(cluster.broker(victim).pid, 'SIGCONT')
      }
      await cluster.waitUntilHealthy()
    })
    await cluster.assertNoRecordLost(TOPIC)
  })
})

test('a broker whose disk was wiped rejoins with new replicas and catches up from the others', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 500)
  await cluster.whileSending(TOPIC, async () => {
    await cluster.broker(2).kill()
    rmSync(cluster.dataDir(2), { recursive: true })
    await cluster.restart(2)
    await cluster.waitUntilHealthy()
  })
  await rebuilt(cluster, 2)
  const { voters } = await cluster.client.admin.describeQuorum()
  assert.deepEqual(
    voters.map(({ brokerId, generation }) => [brokerId, generation]),
    [
      [1, 0],
      [2, 1],
      [3, 0],
    ],
  )
  await cluster.assertNoRecordLost(TOPIC)
  // The rebuilt replica is a voter: with another broker down, it is needed for the majority.
  await cluster.broker(3).kill()
  await cluster.send(TOPIC, 100)
  await cluster.assertNoRecordLost(TOPIC)
})

test('a stale copy of a data directory is detected', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 300)
  await cluster.broker(3).kill()
  const copy = join(cluster.path, 'copy-of-3')
  cpSync(cluster.dataDir(3), copy, { recursive: true })
  await cluster.restart(3)
  await cluster.send(TOPIC, 300)
  await cluster.waitUntilHealthy()
  await cluster.waitUntilReplicated()
  await cluster.broker(3).kill()
  rmSync(cluster.dataDir(3), { recursive: true })
  cpSync(copy, cluster.dataDir(3), { recursive: true })
  await cluster.restart(3)
  await cluster.waitUntilHealthy()
  await rebuilt(cluster, 3)
  await cluster.send(TOPIC, 100)
  await cluster.assertNoRecordLost(TOPIC)
})

test('a flipped bit is repaired, and a truncated or missing log is rebuilt, while the others serve', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 2000)
  await cluster.waitUntilReplicated()
  const victim = await leaderOf(cluster, 0)
  await cluster.broker(victim).kill()
  const damages: Array<(segment: string) => void> = [
    (segment) => flipBit(segment, 0.3),
    (segment) => truncateSync(segment, Math.floor(readFileSync(segment).length / 2)),
    (segment) => rmSync(join(segment, '..'), { recursive: true }),
  ]
  const flippedSegment = segmentOf(directoryOf(cluster, victim, 0))
  const intactBytes = readFileSync(flippedSegment)
  for (const [partition, damage] of damages.entries()) damage(segmentOf(directoryOf(cluster, victim, partition)))
  await cluster.send(TOPIC, 100)
  await cluster.restart(victim)
  await cluster.assertNoRecordLost(TOPIC)
  let isRepaired = false
  let lastGenerations = ''
  await cluster.until(
    async () => {
      isRepaired = readFileSync(flippedSegment).subarray(0, intactBytes.length).equals(intactBytes)
      lastGenerations = (await generations(cluster, victim)).join()
      if (isRepaired && lastGenerations === '0,1,1') return true
      // A flipped bit is found when it is read, which clients do at the leader.
      if (!isRepaired) await cluster.client.admin.transferLeader(TOPIC, 0, victim)
      await cluster.assertNoRecordLost(TOPIC)
      return false
    },
    () => `the bit is ${isRepaired ? 'repaired' : 'not repaired'}, and the generations are ${lastGenerations}`,
  )
  await cluster.waitUntilHealthy()
  await cluster.assertNoRecordLost(TOPIC)
})

test('the broker detects a flipped bit in an unread replica, and repairs it in place', async () => {
  await using cluster = await ProcessCluster.start(3, {
    'log.scrub.interval.ms': '500',
    'log.scrub.bytes.per.second': '100000000',
  })
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 2000)
  await cluster.waitForPreferredLeaders()
  await cluster.waitUntilReplicated()
  const leader = await leaderOf(cluster, 0)
  const victim = [1, 2, 3].find((id) => id !== leader)!
  flipBit(segmentOf(directoryOf(cluster, victim, 0)), 0.5)
  await cluster.until(async () => {
    const logs = [1, 2, 3].map((id) => readFileSync(segmentOf(directoryOf(cluster, id, 0))))
    return logs.every((log) => log.equals(logs[0]!))
  }, 'the replicas differ')
  await cluster.waitUntilHealthy()
  assert.deepEqual(await generations(cluster, victim), [0, 0, 0])
  assert.equal(await leaderOf(cluster, 0), leader)
  await cluster.assertNoRecordLost(TOPIC)
})

function segmentOf(directory: string): string {
  const name = readdirSync(directory).find((each) => each.endsWith('.log'))
  assert.ok(name)
  return join(directory, name)
}

function flipBit(file: string, part: number): void {
  const bytes = readFileSync(file)
  const at = Math.floor(bytes.length * part)
  bytes[at] = bytes[at]! ^ 1
  writeFileSync(file, bytes)
}
