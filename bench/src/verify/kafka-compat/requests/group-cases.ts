/** Kafka compatibility test cases for classic groups: joining, the responses to each member, and offset commits. */
import {
  CreatePartitions,
  DeleteGroups,
  DescribeGroups,
  FindCoordinator,
  ListGroups,
  OffsetDelete,
  OffsetFetch,
} from '@stratalog/kafka'
import { assignmentOf, GroupMember, subscriptionTo } from './group-member.ts'
import { groupSettingCases } from './group-setting-cases.ts'
import { groupValidationCases } from './group-validation-cases.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { createTopic } from './topics.ts'

const TOPIC = 'committed'
const OTHER_PROTOCOL = { name: 'other', metadata: Buffer.from('x') }

/** Creates a group with one member, and returns that member, which is the group's leader. */
async function createStableGroup(target: RequestTarget, groupId: string): Promise<GroupMember> {
  const member = await GroupMember.open(target, groupId)
  await member.join()
  await member.sync({ [member.memberId]: 'all' })
  return member
}

async function fetchCommittedOffset({ connection }: RequestTarget, groupId: string, version = 7) {
  const topics = [{ name: TOPIC, partitionIndexes: [0] }]
  const request = version < 8 ? { groupId, topics } : { groups: [{ groupId, topics }] }
  const response = await connection.call(OffsetFetch, version, request)
  const group = version < 8 ? response : response.groups[0]
  const partition = group?.topics[0]?.partitions[0]
  return [group?.errorCode, partition?.errorCode, partition?.committedOffset, partition?.metadata]
}

async function describeGroup({ connection }: RequestTarget, groupId: string, version = 5) {
  const [group] = (await connection.call(DescribeGroups, version, { groups: [groupId] })).groups
  const members = group?.members.map(({ clientId, memberMetadata, memberAssignment }) => [
    clientId,
    memberMetadata.toString(),
    memberAssignment.toString(),
  ])
  return [group?.errorCode, group?.groupState, group?.protocolType, group?.protocolData, members]
}

const joining: readonly RequestCase[] = [
  requestCase('JoinGroup: from version 4 on, the first attempt returns a member id', async (target) => {
    const outcomes = []
    for (const version of [0, 1, 3, 4, 5, 7, 9]) {
      using member = await GroupMember.open(target, `joined-${version}`)
      const first = await member.tryJoin({}, version)
      const hasId = first.memberId !== ''
      const joined = first.errorCode === 0 ? first : await member.tryJoin({}, version)
      const { errorCode, generationId, protocolName, members, leader } = joined
      const leads = leader === member.memberId
      outcomes.push({
        first: first.errorCode,
        hasId,
        errorCode,
        generationId,
        protocolName,
        leads,
        members: members.length,
      })
      await member.leave()
    }
    return outcomes
  }),
  requestCase('JoinGroup: rejected requests', async (target) => {
    using member = await createStableGroup(target, 'refusing')
    using other = await GroupMember.open(target, 'refusing')
    const joinErrorCode = async (request: object) => (await other.tryJoin(request, 3)).errorCode
    return [
      await joinErrorCode({ protocols: [OTHER_PROTOCOL] }),
      await joinErrorCode({ protocolType: 'connect' }),
      await joinErrorCode({ protocols: [] }),
      await joinErrorCode({ sessionTimeoutMs: 10 }),
      await joinErrorCode({ sessionTimeoutMs: 100_000_000 }),
      await joinErrorCode({ memberId: 'nobody' }),
      await joinErrorCode({ groupId: '' }),
      await member.heartbeat(),
    ]
  }),
  requestCase(
    'a second member: the first is notified by its heartbeat, and both get the next generation',
    async (target) => {
      using first = await createStableGroup(target, 'two')
      using second = await GroupMember.open(target, 'two')
      const joining = second.join()
      let heartbeat = 0
      while (heartbeat === 0) heartbeat = await first.heartbeat()
      const commit = await first.commit('no-such-topic', 1)
      const joined = [await first.join(), await joining]
      const leaderIndex = joined.findIndex(({ leader, memberId }) => leader === memberId)
      const members = [first, second] as const
      const [leader, follower] = leaderIndex === 0 ? members : [second, first]
      const assigned = { [first.memberId]: 'one', [second.memberId]: 'other' }
      const waiting = follower.sync()
      const synced = [await leader.sync(assigned), await waiting].map(([code]) => code)
      const counts = joined.map((each) => each.members.length).sort()
      const outcome = { heartbeat, commit, generations: joined.map(({ generationId }) => generationId), counts, synced }
      await first.leave()
      return { ...outcome, afterLeaving: await second.heartbeat() }
    },
  ),
  requestCase('static members rejoin without a rebalance', async (target) => {
    const groupInstanceId = 'instance'
    using first = await GroupMember.open(target, 'static')
    const joined = await first.join({ groupInstanceId })
    await first.sync({ [first.memberId]: 'all' })
    using restarted = await GroupMember.open(target, 'static')
    const returned = await restarted.join({ groupInstanceId })
    return {
      generations: [joined.generationId, returned.generationId],
      isOtherId: joined.memberId !== returned.memberId,
      synced: await restarted.sync(),
      earlier: await first.heartbeat(),
    }
  }),
  requestCase(
    'a partition is added while a static leader restarts',
    async (target) => {
      const topic = 'growing'
      await createTopic(target, topic)
      const request = { groupInstanceId: 'instance', protocols: [{ name: 'range', metadata: subscriptionTo([topic]) }] }
      using first = await GroupMember.open(target, 'static-leader')
      const joined = await first.join(request, 9)
      await first.sync({ [first.memberId]: assignmentOf(topic, [0]) })
      const topics = [{ name: topic, count: 2, assignments: null }]
      const { results } = await target.connection.call(CreatePartitions, 3, { topics, timeoutMs: 10_000 })
      using restarted = await GroupMember.open(target, 'static-leader')
      const returned = await restarted.join(request, 9)
      return [results[0]?.errorCode, joined.generationId, returned.generationId, returned.skipAssignment]
    },
    'a restarted leader would overlook them',
  ),
]

const members: readonly RequestCase[] = [
  requestCase('requests of unknown members and old generations', async (target) => {
    await createTopic(target, TOPIC)
    using member = await createStableGroup(target, 'strict')
    return {
      heartbeats: [await member.heartbeat({ memberId: 'nobody' }), await member.heartbeat({ generationId: 77 })],
      commits: [
        await member.commit(TOPIC, 1, { memberId: 'nobody' }),
        await member.commit(TOPIC, 1, { generationIdOrMemberEpoch: 77 }),
        await member.commit(TOPIC, 1, { generationIdOrMemberEpoch: -1, memberId: '' }),
      ],
      leaving: [await member.leave('nobody'), await member.leave(), await member.leave()],
    }
  }),
  requestCase('DescribeGroups, ListGroups: a group with a member, and one without', async (target) => {
    using member = await createStableGroup(target, 'seen')
    const listedEntries = async () => {
      const { groups } = await target.connection.call(ListGroups, 5, {})
      return groups
        .filter(({ groupId }) => groupId === 'seen')
        .map(({ groupState, groupType, protocolType }) => [groupState, groupType, protocolType])
    }
    const whileStable = [await describeGroup(target, 'seen'), await listedEntries()]
    await member.leave()
    return [...whileStable, await describeGroup(target, 'seen'), await listedEntries()]
  }),
  requestCase('groups that do not exist', async (target) => [
    await describeGroup(target, 'no-such-group'),
    await describeGroup(target, 'no-such-group', 6),
    await fetchCommittedOffset(target, 'no-such-group'),
    (await target.connection.call(DeleteGroups, 2, { groupsNames: ['no-such-group'] })).results[0]?.errorCode,
  ]),
]

const offsets: readonly RequestCase[] = [
  requestCase('committed offsets, with and without a member', async (target) => {
    using member = await createStableGroup(target, 'offsets')
    const outcomes = [await member.commit(TOPIC, 5), await fetchCommittedOffset(target, 'offsets')]
    await member.leave()
    const withoutMembership = { generationIdOrMemberEpoch: -1, memberId: '' }
    outcomes.push(await member.commit(TOPIC, 7, withoutMembership), await fetchCommittedOffset(target, 'offsets', 8))
    outcomes.push(
      await member.commit('no-such-topic', 7, withoutMembership),
      await member.commit(TOPIC, 7, { ...withoutMembership, groupId: 'new' }),
    )
    return outcomes
  }),
  requestCase('DeleteGroups and OffsetDelete: only without members', async (target) => {
    using member = await createStableGroup(target, 'deleted')
    await member.commit(TOPIC, 1)
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }]
    const remove = async () => {
      const offset = await target.connection.call(OffsetDelete, 0, { groupId: 'deleted', topics })
      const group = await target.connection.call(DeleteGroups, 2, { groupsNames: ['deleted'] })
      return [offset.errorCode, offset.topics[0]?.partitions[0]?.errorCode, group.results[0]?.errorCode]
    }
    const before = await remove()
    await member.leave()
    return [before, await remove()]
  }),
  requestCase('FindCoordinator: several keys, and unknown key types', async ({ connection }) => {
    const send = async (keyType: number, coordinatorKeys: readonly string[]) =>
      (await connection.call(FindCoordinator, 4, { keyType, coordinatorKeys })).coordinators.map(
        ({ key, errorCode }) => [key, errorCode],
      )
    return [await send(0, ['a', 'b']), await send(0, ['']), await send(7, ['a'])]
  }),
]

export const groupCases: readonly RequestCase[] = [
  ...joining,
  ...members,
  ...offsets,
  ...groupValidationCases,
  ...groupSettingCases,
]
