/**
 * The scenario `groups`: many consumer groups on one coordinator. For Stratalog only.
 *
 * Members join and keep sending heartbeats, and commits are measured in a closed loop. Then the coordinator is killed.
 * The scenario measures the time until the new coordinator accepts a commit, and until it has returned the offsets of
 * every group. No acknowledged offset may be lost.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { GroupsClient } from '@stratalog/broker/testing'
import { GroupsService } from '@stratalog/proto'
import type { DevCluster } from 'stratalog'
import { z } from 'zod'
import { GroupMember } from '../groups/group-member.ts'
import { LatencyHistogram } from '../load/latency-histogram.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import type { RunningSystem } from '../systems/system.ts'
import { measureServerUsage } from './idle-servers.ts'
import { defineScenario, NS_PER_MS, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  groupCount: positiveInteger.default(1000),
  /** Members per group. */
  memberCount: positiveInteger.default(4),
  /** Partitions of the topic that all groups subscribe to; a multiple of `memberCount`. */
  partitionCount: positiveInteger.default(16),
  /** Number of concurrent commit loops. */
  committerCount: positiveInteger.default(64),
  /** Duration of each measurement: first heartbeats alone, then commits. */
  measuredSeconds: z.number().positive().default(15),
})

type Figures = ContenderSample['figures']

const TOPIC = 'grouped'
const MS_PER_SECOND = 1000
/** Number of concurrent joins, and of concurrent offset checks. */
const CONCURRENCY = 64

/** One partition of the offsets topic, so that one broker coordinates all groups. */
const SETTINGS = { 'offsets.topic.partitions': '1' }

export const groupsScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender({ ...context, brokerSettings: { ...SETTINGS, ...context.brokerSettings } }, async ({ system }) => {
    const { partitionCount, memberCount, committerCount } = parameters
    const groupCount = Math.ceil(parameters.groupCount * context.scale)
    const seconds = parameters.measuredSeconds * context.scale
    const cluster = stratalogCluster(system)
    await system.createTopic({ name: TOPIC, partitionCount })
    using client = new GroupsClient(cluster.bootstrap.split(','))
    const members = Array.from({ length: groupCount * memberCount }, (_, i) => {
      return new GroupMember({ client, groupId: `group-${i % groupCount}`, memberId: `member-${i}`, topic: TOPIC })
    })
    try {
      const joinFigures = { joinSeconds: await joinAll(members, partitionCount / memberCount) }
      context.onProgress(`  ${members.length} members joined`)
      const heartbeatFigures = await watchHeartbeats(system, members, seconds)
      context.onProgress('  commits')
      const commits = await measureCommits(system, members, committerCount, seconds)
      const samples: ContenderSample[] = [
        { cell: `${members.length} members`, figures: { ...joinFigures, ...heartbeatFigures } },
        { cell: 'commits', figures: commits },
      ]
      if (cluster.brokers.length === 1) return samples
      context.onProgress('  the coordinator is killed')
      return [...samples, { cell: 'coordinator killed', figures: await measureFailover(cluster, client, members) }]
    } finally {
      for (const member of members) member.stop()
    }
  }),
)

async function joinAll(members: readonly GroupMember[], partitionsPerMember: number): Promise<number> {
  const startedAtMs = performance.now()
  await forEachConcurrently(members, (member) => member.join())
  // The first members of a group release partitions for later ones.
  while (members.some((member) => !member.hasPartitionCount(partitionsPerMember))) await sleep(100)
  return (performance.now() - startedAtMs) / MS_PER_SECOND
}

async function watchHeartbeats(
  system: RunningSystem,
  members: readonly GroupMember[],
  seconds: number,
): Promise<Figures> {
  const totalHeartbeats = (): number => members.reduce((sum, { heartbeatCount }) => sum + heartbeatCount, 0)
  const before = totalHeartbeats()
  const { serverCores, idleRssMebibytes } = await measureServerUsage(system, seconds)
  return {
    operationsPerSecond: (totalHeartbeats() - before) / seconds,
    serverCores: serverCores!,
    idleRssMebibytes: idleRssMebibytes!,
  }
}

async function measureCommits(
  system: RunningSystem,
  members: readonly GroupMember[],
  committerCount: number,
  seconds: number,
): Promise<Figures> {
  const histogram = new LatencyHistogram()
  let next = 0
  const endAtMs = performance.now() + seconds * MS_PER_SECOND
  const committer = async (): Promise<void> => {
    while (performance.now() < endAtMs) {
      const member = members[next++ % members.length]!
      const sentAtMs = performance.now()
      await member.commit()
      histogram.record((performance.now() - sentAtMs) * NS_PER_MS)
    }
  }
  const committing = Array.from({ length: committerCount }, committer)
  const [{ serverCores }] = await Promise.all([measureServerUsage(system, seconds), ...committing])
  const { count: commitCount, p50, p99 } = histogram.summary()
  return {
    operationsPerSecond: commitCount / seconds,
    p50Microseconds: p50,
    p99Microseconds: p99,
    serverCores: serverCores!,
  }
}

/**
 * Measures the time until the next coordinator accepts a commit, and until it has returned the offsets of every
 * group. Throws when an offset is lost.
 */
async function measureFailover(
  cluster: DevCluster,
  client: GroupsClient,
  members: readonly GroupMember[],
): Promise<Figures> {
  const { brokerId } = await client.coordinatorOf(members[0]!.groupId)
  await cluster.broker(brokerId).kill()
  const killedAtMs = performance.now()
  await members[0]!.commit()
  const unavailableMillisecondsMax = performance.now() - killedAtMs
  const groupIds = [...new Set(members.map(({ groupId }) => groupId))]
  await forEachConcurrently(groupIds, async (groupId) => {
    const { offsets } = await client.call(GroupsService.fetchOffsets, { groupId })
    const fetchedOffsets = new Map(offsets.map(({ partition, offset }) => [partition!, offset!]))
    const groupMembers = members.filter((member) => member.groupId === groupId)
    for (const [partition, offset] of groupMembers.flatMap(({ acknowledgedOffsets }) => [...acknowledgedOffsets])) {
      if ((fetchedOffsets.get(partition) ?? -1) < offset)
        throw new Error(`${groupId} has lost offset ${offset} of ${partition}`)
    }
  })
  return { unavailableMillisecondsMax, allGroupsMilliseconds: performance.now() - killedAtMs }
}

async function forEachConcurrently<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < items.length) await work(items[next++]!)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
}
