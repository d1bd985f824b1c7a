/** Compares how Stratalog and Kafka validate group requests with unusual ids, offsets, epochs and subscriptions. */
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
  DeleteGroups,
  DescribeGroups,
  type Draft,
  FindCoordinator,
  Heartbeat,
  KAFKA_ERRORS,
  LeaveGroup,
  ListGroups,
  OffsetCommit,
  type OffsetCommitRequest,
  OffsetDelete,
  OffsetFetch,
  SyncGroup,
} from '@stratalog/kafka'
import { GroupMember } from './group-member.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { createTopic } from './topics.ts'

const TOPIC = 'validated'
const UNUSUAL_GROUP_IDS = {
  empty: '',
  blank: ' ',
  long: 'g'.repeat(32_000),
  control: 'a\n\0b',
  unicode: 'gr\u00fcn/\u{1f600}',
}

type Commit = Draft<OffsetCommitRequest['topics'][number]['partitions'][number]>
type Step = () => Promise<unknown>

/** Runs the steps in order, and returns their results by name. */
async function runSteps(steps: Readonly<Record<string, Step>>): Promise<Record<string, unknown>> {
  const results: Record<string, unknown> = {}
  for (const [name, step] of Object.entries(steps)) results[name] = await step()
  return results
}

function runEach<Value>(
  values: Readonly<Record<string, Value>>,
  run: (value: Value, name: string) => Promise<unknown>,
) {
  return runSteps(Object.fromEntries(Object.entries(values).map(([name, value]) => [name, () => run(value, name)])))
}

function groupCase(name: string, run: (requests: GroupRequests) => Promise<unknown>, difference?: string): RequestCase {
  return requestCase(
    name,
    async (target) => {
      using _ready = await GroupMember.open(target, 'ready')
      // Cases can run alone, so each creates the topic and ignores the error if it exists.
      await createTopic(target, TOPIC, {}, 2).catch(() => undefined)
      return await run(new GroupRequests(target))
    },
    difference,
  )
}

/** Sends individual group requests, and returns the error codes and other comparable parts of their responses. */
class GroupRequests {
  readonly target: RequestTarget
  readonly call: RequestTarget['connection']['call']

  constructor(target: RequestTarget) {
    this.target = target
    this.call = target.connection.call.bind(target.connection)
  }

  async commit(groupId: string, request: Draft<OffsetCommitRequest> = {}, offset: Commit = {}, version = 9) {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 1, ...offset }] }]
    return (await this.call(OffsetCommit, version, { groupId, topics, ...request })).topics[0]?.partitions[0]?.errorCode
  }

  async fetch(groupId: string, request: object = {}) {
    const topics = [{ name: TOPIC, partitionIndexes: [0] }]
    const [group] = (await this.call(OffsetFetch, 9, { groups: [{ groupId, topics, ...request }] })).groups
    const offsets = group?.topics.flatMap(({ partitions }) => partitions)
    return [
      group?.errorCode,
      offsets?.map((each) => [each.errorCode, each.committedOffset, each.committedLeaderEpoch, each.metadata?.length]),
    ]
  }

  async deleteOffset(groupId: string, name = TOPIC, partitionIndex = 0) {
    const response = await this.call(OffsetDelete, 0, { groupId, topics: [{ name, partitions: [{ partitionIndex }] }] })
    return [response.errorCode, response.topics[0]?.partitions[0]?.errorCode]
  }

  async deleteGroup(groupId: string) {
    return (await this.call(DeleteGroups, 2, { groupsNames: [groupId] })).results[0]?.errorCode
  }

  /** Describes the group, including the type and state that ListGroups reports. */
  async describe(groupId: string) {
    const [classic] = (await this.call(DescribeGroups, 6, { groups: [groupId] })).groups
    const [consumer] = (await this.call(ConsumerGroupDescribe, 1, { groupIds: [groupId] })).groups
    const listed = (await this.call(ListGroups, 5, {})).groups.find((each) => each.groupId === groupId)
    // Skip the DescribeGroups result for consumer groups, which a separate case compares.
    const state = listed?.groupType === 'consumer' ? null : [classic?.errorCode, classic?.groupState]
    return [state, consumer?.errorCode, listed?.groupType, listed?.protocolType]
  }

  /** Sends a ConsumerGroupHeartbeat whose defaults are those of a joining member. */
  join(groupId: string, request: Draft<ConsumerGroupHeartbeatRequest> = {}, version = 1) {
    const joinDefaults = { rebalanceTimeoutMs: 10_000, subscribedTopicNames: [TOPIC], topicPartitions: [] }
    return this.call(ConsumerGroupHeartbeat, version, {
      groupId,
      memberId: 'm',
      memberEpoch: 0,
      ...joinDefaults,
      ...request,
    })
  }

  async heartbeat(groupId: string, memberEpoch: number, request: Draft<ConsumerGroupHeartbeatRequest> = {}) {
    return (await this.call(ConsumerGroupHeartbeat, 1, { groupId, memberId: 'm', memberEpoch, ...request })).errorCode
  }
}

const REJOIN_ERRORS: ReadonlySet<number> = new Set([KAFKA_ERRORS.UNKNOWN_MEMBER_ID, KAFKA_ERRORS.GROUP_ID_NOT_FOUND])

const OFFSETS: Readonly<Record<string, Commit>> = {
  latest: { committedOffset: -1, committedMetadata: 'reset' },
  earliest: { committedOffset: -2 },
  invalid: { committedOffset: -1001 },
  large: { committedOffset: Number.MAX_SAFE_INTEGER },
  largest: { committedOffset: Number.POSITIVE_INFINITY },
  smallest: { committedOffset: Number.NEGATIVE_INFINITY },
  negativeEpoch: { committedLeaderEpoch: -7 },
  largestEpoch: { committedLeaderEpoch: 2 ** 31 - 1 },
  nullMetadata: { committedMetadata: null },
  wideMetadata: { committedMetadata: '\u20ac'.repeat(4096) },
  longMetadata: { committedMetadata: 'x'.repeat(4097) },
  unknownPartition: { partitionIndex: 9 },
  negativePartition: { partitionIndex: -1 },
}

const JOINS: Readonly<Record<string, Draft<ConsumerGroupHeartbeatRequest>>> = {
  emptyMemberId: { memberId: '' },
  blankMemberId: { memberId: ' ' },
  longMemberId: { memberId: 'm'.repeat(5000) },
  controlMemberId: { memberId: 'a\nb' },
  emptyInstanceId: { instanceId: '' },
  longInstanceId: { instanceId: 'i'.repeat(5000) },
  emptyRack: { rackId: '' },
  longRack: { rackId: 'r'.repeat(5000) },
  noRebalanceTimeout: { rebalanceTimeoutMs: -1 },
  zeroRebalanceTimeout: { rebalanceTimeoutMs: 0 },
  negativeRebalanceTimeout: { rebalanceTimeoutMs: -5 },
  noOwnedPartitions: { topicPartitions: null },
  ownedPartitions: { topicPartitions: [{ topicId: '1'.repeat(32), partitions: [0] }] },
  noSubscription: { subscribedTopicNames: null },
  emptySubscription: { subscribedTopicNames: [] },
  invalidTopics: { subscribedTopicNames: ['', 'a b', 't'.repeat(300), 'unknown', 'unknown'] },
  regex: { subscribedTopicNames: null, subscribedTopicRegex: 'valid.*' },
  emptyRegex: { subscribedTopicNames: null, subscribedTopicRegex: '' },
  longRegex: { subscribedTopicRegex: Array.from({ length: 500 }, (_, n) => `(^topic-${n}.*)`).join('|') },
  invalidRegex: { subscribedTopicRegex: '(' },
  range: { serverAssignor: 'range' },
  unknownAssignor: { serverAssignor: 'sticky' },
  emptyAssignor: { serverAssignor: '' },
  invalidEpoch: { memberEpoch: -3 },
  leaveUnknownGroup: { memberEpoch: -1 },
  leaveWithoutInstanceId: { memberEpoch: -2 },
}

const CLASSIC_JOINS: Readonly<Record<string, object>> = {
  emptyInstanceId: { groupInstanceId: '' },
  longInstanceId: { groupInstanceId: 'i'.repeat(5000) },
  unusualInstanceId: { groupInstanceId: 'a b\n' },
  emptyProtocolType: { protocolType: '' },
  longProtocolType: { protocolType: 'p'.repeat(5000) },
  noProtocols: { protocols: [] },
  emptyProtocolName: { protocols: [{ name: '', metadata: Buffer.alloc(0) }] },
  unknownMember: { memberId: 'unknown' },
}

/** Commits and fetches offsets with valid and invalid member ids and epochs. */
function runIdentitySteps(requests: GroupRequests, groupId: string, memberId: string, epoch: number) {
  const commit = (
    id: string,
    generationIdOrMemberEpoch: number,
    version = 9,
    groupInstanceId: string | null = null,
  ) => {
    return () => requests.commit(groupId, { memberId: id, generationIdOrMemberEpoch, groupInstanceId }, {}, version)
  }
  const fetch = (id: string | null, memberEpoch: number) => async () => {
    return (await requests.fetch(groupId, { memberId: id, memberEpoch }))[0]
  }
  return runSteps({
    fetchUnknown: fetch('unknown', 3),
    commitUnknownV8: commit('unknown', 3, 8),
    commitUnknown: commit('unknown', 3),
    commitEpochOnly: commit('', 0),
    commitAnonymous: commit('', -1),
    commitNegative: commit('unknown', -1),
    commitVeryNegative: commit('unknown', -9),
    commitInstance: commit('', -1, 9, 'instance'),
    commitMember: commit(memberId, epoch),
    commitMemberNegative: commit(memberId, -1),
    commitAhead: commit(memberId, epoch + 5),
    fetchAnonymous: fetch(null, -1),
    fetchEmpty: fetch('', -1),
    fetchNegative: fetch('unknown', -1),
    fetchMember: fetch(memberId, epoch),
    fetchAhead: fetch(memberId, epoch + 5),
  })
}

async function classicErrorCodes({ call }: GroupRequests, groupId: string) {
  const identity = { groupId, memberId: 'unknown', generationId: 1 }
  const leaveResponse = await call(LeaveGroup, 4, { groupId, members: [{ memberId: 'unknown' }] })
  return {
    heartbeat: (await call(Heartbeat, 4, identity)).errorCode,
    sync: (await call(SyncGroup, 4, identity)).errorCode,
    syncWithoutProtocol: (await call(SyncGroup, 5, identity)).errorCode,
    leave: [leaveResponse.errorCode, leaveResponse.members.map(({ errorCode }) => errorCode)],
    leaveV1: (await call(LeaveGroup, 1, { groupId, memberId: 'unknown' })).errorCode,
  }
}

/** Sends each kind of group request to a group in a given state, and returns the responses. */
function runAllGroupRequests(requests: GroupRequests, groupId: string, memberId = 'm', epoch = 1) {
  return runSteps({
    describe: () => requests.describe(groupId),
    classic: () => classicErrorCodes(requests, groupId),
    // Kafka may respond with GROUP_ID_NOT_FOUND instead; see docs/kafka.md.
    heartbeat: async () => REJOIN_ERRORS.has(await requests.heartbeat(groupId, 5, { memberId: 'unknown' })),
    leave: () => requests.heartbeat(groupId, -1, { memberId: 'unknown' }),
    deleteUnknownOffset: () => requests.deleteOffset(groupId, 'unknown'),
    deleteUnknownPartition: () => requests.deleteOffset(groupId, TOPIC, 9),
    deleteNoOffsets: async () => (await requests.call(OffsetDelete, 0, { groupId, topics: [] })).errorCode,
    identities: () => runIdentitySteps(requests, groupId, memberId, epoch),
    commitOther: () => requests.commit(groupId, {}, { partitionIndex: 1 }),
    deleteOffset: () => requests.deleteOffset(groupId),
    describeAgain: () => requests.describe(groupId),
    deleteGroup: () => requests.deleteGroup(groupId),
  })
}

export const groupValidationCases: readonly RequestCase[] = [
  groupCase('OffsetCommit: unusual offsets, epochs and metadata are read back', (requests) =>
    runEach(OFFSETS, async (offset, name) => [
      await requests.commit(`offset-${name}`, {}, offset),
      await requests.fetch(`offset-${name}`),
      await requests.fetch(`offset-${name}`, { topics: null }),
    ]),
  ),
  groupCase('OffsetFetch: unknown topics and partitions', (requests) =>
    runEach(
      { topic: ['unknown', 0], invalid: ['a b', 0], beyond: [TOPIC, 9], negative: [TOPIC, -1] },
      ([name, index]) => requests.fetch('offset-latest', { topics: [{ name, partitionIndexes: [index] }] }),
    ),
  ),
  groupCase('unusual group ids', (requests) =>
    runEach(UNUSUAL_GROUP_IDS, (groupId) =>
      runSteps({
        find: async () => (await requests.call(FindCoordinator, 3, { key: groupId })).errorCode,
        absent: async () => [await requests.fetch(groupId), await requests.deleteGroup(groupId)],
        commit: () => requests.commit(groupId),
        commitOther: () => requests.commit(groupId, {}, { partitionIndex: 1 }),
        fetch: () => requests.fetch(groupId),
        describe: () => requests.describe(groupId),
        classic: () => classicErrorCodes(requests, groupId),
        deleteOffset: () => requests.deleteOffset(groupId),
        join: async () => (await requests.join(groupId)).errorCode,
        deleteGroup: () => requests.deleteGroup(groupId),
      }),
    ),
  ),
  groupCase('ConsumerGroupHeartbeat: validation of a join', (requests) =>
    runEach(JOINS, async (request, name) => (await requests.join(`join-${name}`, request)).errorCode),
  ),
  groupCase(
    'ConsumerGroupHeartbeat: a member of a group that does not exist',
    async (requests) => (await requests.join('join-unknownGroup', { memberEpoch: 5 })).errorCode,
    'the member rejoins after a restore into a new cluster',
  ),
  groupCase('JoinGroup: unusual fields', ({ target }) =>
    runEach(CLASSIC_JOINS, async (request, name) => {
      using member = await GroupMember.open(target, `classic-${name}`)
      return (await member.join(request)).errorCode
    }),
  ),
  groupCase('requests to a group that does not exist', (requests) => runAllGroupRequests(requests, 'state-absent')),
  groupCase('requests to a group that has only offsets', async (requests) => {
    await requests.commit('state-simple')
    return await runAllGroupRequests(requests, 'state-simple')
  }),
  groupCase('requests to a classic group', async (requests) => {
    using member = await GroupMember.open(requests.target, 'state-classic')
    await member.join()
    await member.sync()
    const stable = await runAllGroupRequests(requests, 'state-classic', member.memberId, member.generationId)
    await member.leave()
    return { stable, empty: await runAllGroupRequests(requests, 'state-classic') }
  }),
  groupCase(
    'DescribeGroups: an empty consumer group',
    async (requests) => {
      await requests.join('described-consumer')
      await requests.heartbeat('described-consumer', -1)
      return (await requests.call(DescribeGroups, 5, { groups: ['described-consumer'] })).groups[0]?.groupState
    },
    'older tools can describe and reset such a group',
  ),
  groupCase('OffsetDelete: the last offset of a group that never had members', async (requests) => {
    await requests.commit('last-offset')
    return [await requests.deleteOffset('last-offset'), await requests.deleteGroup('last-offset')]
  }),
  groupCase('requests to a consumer group', async (requests) => {
    const { memberEpoch } = await requests.join('state-consumer')
    const stable = await runAllGroupRequests(requests, 'state-consumer', 'm', memberEpoch)
    await requests.heartbeat('state-consumer', -1)
    return { stable, empty: await runAllGroupRequests(requests, 'state-consumer') }
  }),
]
