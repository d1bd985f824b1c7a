/**
 * Test cases that compare how Kafka and Stratalog validate share group heartbeats, fetches, acknowledgements and admin
 * requests. The third argument of `requestCase`, if any, says why Stratalog deliberately responds differently.
 */
import {
  AlterShareGroupOffsets,
  DeleteRecords,
  DeleteShareGroupOffsets,
  DescribeShareGroupOffsets,
  type Draft,
  ListGroups,
  OffsetCommit,
  type ShareFetchRequest,
  ShareGroupDescribe,
  type ShareGroupHeartbeatRequest,
} from '@stratalog/kafka'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import {
  type Acknowledgement,
  awaitCoordinator,
  configureGroup,
  partitionWithAcks,
  ShareMember,
} from './share-member.ts'
import { batchOf, createTopic, produce } from './topics.ts'

const [GAP, ACCEPT, RELEASE, RENEW] = [0, 1, 2, 4] as const
const UNKNOWN_TOPIC_ID = 'ab'.repeat(16)

/** Start offsets, by topic and then by partition. */
type StartOffsets = Readonly<Record<string, Readonly<Record<number, number>>>>

/** Creates a topic with three batches of two records in partition 0, and returns its id. */
async function createFilledTopic(target: RequestTarget, name: string, partitionCount = 1): Promise<string> {
  const topicId = await createTopic(target, name, { 'retention.ms': '-1' }, partitionCount)
  for (let batch = 0; batch < 3; batch++) await produce(target, name, batchOf(2))
  await awaitCoordinator(target, name)
  return topicId
}

/**
 * Creates a topic with {@link createFilledTopic}, and a share group of the same name that reads from the start.
 * Returns the group's only member and the topic id.
 */
async function createGroupWithMember(
  target: RequestTarget,
  name: string,
  settings: Readonly<Record<string, string>> = {},
): Promise<[ShareMember, string]> {
  const topicId = await createFilledTopic(target, name)
  await configureGroup(target, name, { 'share.auto.offset.reset': 'earliest', ...settings })
  const member = await ShareMember.open(target, name, topicId)
  await member.join(name)
  return [member, topicId]
}

/** Creates a topic and a consumer group of the same name, by committing an offset. Returns the topic id. */
async function createConsumerGroup(target: RequestTarget, name: string): Promise<string> {
  const topicId = await createFilledTopic(target, name)
  const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }]
  await target.connection.call(OffsetCommit, 8, { groupId: name, generationIdOrMemberEpoch: -1, topics })
  return topicId
}

/** Runs the steps in order, and returns their outcomes by name. */
async function runSteps<Step>(steps: Readonly<Record<string, Step>>, run: (step: Step) => Promise<unknown>) {
  const outcomes: Record<string, unknown> = {}
  for (const [name, step] of Object.entries(steps)) outcomes[name] = await run(step)
  return outcomes
}

async function alterOffsets({ connection }: RequestTarget, groupId: string, starts: StartOffsets) {
  const topics = Object.entries(starts).map(([topicName, offsets]) => ({
    topicName,
    partitions: Object.entries(offsets).map(([index, startOffset]) => ({ partitionIndex: Number(index), startOffset })),
  }))
  const { errorCode, responses } = await connection.call(AlterShareGroupOffsets, 0, { groupId, topics })
  const results = responses.flatMap(({ topicName, topicId, partitions }) =>
    partitions.map((each) => `${topicName} ${idPresenceText(topicId)} ${each.partitionIndex}: ${each.errorCode}`),
  )
  return [errorCode, ...results.sort()]
}

/** Sends DescribeShareGroupOffsets, and returns the group's error code and a line for each partition. */
async function describeOffsets(
  { connection }: RequestTarget,
  groupId: string,
  requested: Record<string, number[]> | null,
) {
  const topics = requested && Object.entries(requested).map(([topicName, partitions]) => ({ topicName, partitions }))
  const [group] = (await connection.call(DescribeShareGroupOffsets, 1, { groups: [{ groupId, topics }] })).groups
  const results = group?.topics.flatMap(({ topicName, topicId, partitions }) =>
    partitions.map(({ partitionIndex, errorCode, startOffset }) => {
      return `${topicName} ${idPresenceText(topicId)} ${partitionIndex}: ${errorCode} at ${startOffset}`
    }),
  )
  return [group?.errorCode, ...(results ?? []).sort()]
}

async function deleteOffsets({ connection }: RequestTarget, groupId: string, names: readonly string[]) {
  const topics = names.map((topicName) => ({ topicName }))
  const { errorCode, responses } = await connection.call(DeleteShareGroupOffsets, 0, { groupId, topics })
  return [
    errorCode,
    ...responses.map((each) => `${each.topicName} ${idPresenceText(each.topicId)}: ${each.errorCode}`).sort(),
  ]
}

/** Sends ShareGroupDescribe, and returns the group's error code, state and members. */
async function describeGroup({ connection }: RequestTarget, groupId: string) {
  const [group] = (await connection.call(ShareGroupDescribe, 1, { groupIds: [groupId] })).groups
  const members = group?.members.map(({ memberId, rackId, subscribedTopicNames }) => {
    return [memberId, rackId, subscribedTopicNames]
  })
  return [group?.errorCode, group?.groupState, members]
}

function idPresenceText(topicId: string): string {
  return /[^0]/.test(topicId) ? 'with id' : 'without id'
}

const membershipCases: readonly RequestCase[] = [
  requestCase('ShareGroupHeartbeat: invalid fields', async (target) => {
    using member = await ShareMember.open(target, 'share-invalid', await createFilledTopic(target, 'share-invalid'))
    const join = { memberEpoch: 0, subscribedTopicNames: ['share-invalid'] }
    const requests: Record<string, Draft<ShareGroupHeartbeatRequest>> = {
      'empty group id': { ...join, groupId: '' },
      'blank group id': { ...join, groupId: ' ' },
      'empty member id': { ...join, memberId: '' },
      'blank member id': { ...join, memberId: ' ' },
      'leave without a member id': { memberEpoch: -1, memberId: '' },
      'empty rack': { ...join, rackId: '' },
      'no topics': { ...join, subscribedTopicNames: [] },
      'null topics': { ...join, subscribedTopicNames: null },
      'epoch -2': { ...join, memberEpoch: -2 },
      'member id of 37 characters': { ...join, memberId: 'm'.repeat(37) },
      'impossible topic names': { ...join, subscribedTopicNames: ['', 'a b', 'x'.repeat(300)] },
      'unknown member': { memberEpoch: 1, memberId: 'other' },
      'epoch from the future': { memberEpoch: 1000 },
    }
    return await runSteps(requests, async (fields) => (await member.heartbeat(fields)).errorCode)
  }),
  requestCase(
    'ShareGroupHeartbeat: an unknown group',
    async (target) => {
      using member = await ShareMember.open(target, 'share-unknown', UNKNOWN_TOPIC_ID)
      return await runSteps(
        { stay: 3, leave: -1 },
        async (memberEpoch) => (await member.heartbeat({ memberEpoch })).errorCode,
      )
    },
    'share group members are not stored',
  ),
  requestCase('ShareGroupHeartbeat: a member that joins again receives its assignment', async (target) => {
    using member = (await createGroupWithMember(target, 'share-rejoined'))[0]
    const rejoinResponse = await member.heartbeat({ memberEpoch: 0, subscribedTopicNames: ['share-rejoined'] })
    const unchanged = await member.heartbeat()
    const full = await member.heartbeat({ subscribedTopicNames: ['share-rejoined'] })
    const none = await member.heartbeat({ subscribedTopicNames: [] })
    const leaveResponse = await member.heartbeat({ memberEpoch: -1 })
    const counts = [rejoinResponse, unchanged, full, leaveResponse].map(
      ({ assignment }) => assignment?.topicPartitions.length,
    )
    return [counts, none.errorCode, leaveResponse.memberEpoch]
  }),
  requestCase('ShareGroupDescribe: groups in each state', async (target) => {
    using member = (await createGroupWithMember(target, 'share-described'))[0]
    await member.heartbeat({ rackId: 'east' })
    const stable = await describeGroup(target, 'share-described')
    await member.heartbeat({ memberEpoch: -1 })
    using waiting = await ShareMember.open(target, 'share-waiting', UNKNOWN_TOPIC_ID)
    await waiting.heartbeat({ subscribedTopicNames: ['share-absent'] })
    const groups = { empty: 'share-described', unknown: 'share-absent', unnamed: '', 'no topic': 'share-waiting' }
    return { stable, ...(await runSteps(groups, (groupId) => describeGroup(target, groupId))) }
  }),
  requestCase('share requests about a consumer group', async (target) => {
    const name = 'share-of-consumers'
    using member = await ShareMember.open(target, name, await createConsumerGroup(target, name))
    return {
      heartbeat: (await member.heartbeat({ subscribedTopicNames: [name] })).errorCode,
      described: await describeGroup(target, name),
      offsets: await describeOffsets(target, name, { [name]: [0] }),
      all: await describeOffsets(target, name, null),
      altered: await alterOffsets(target, name, { [name]: { 0: 1 } }),
      removed: await deleteOffsets(target, name, [name]),
    }
  }),
]

const fetchCases: readonly RequestCase[] = [
  requestCase('ShareFetch: invalid fields', async (target) => {
    const [opened, topicId] = await createGroupWithMember(target, 'share-fetched')
    using member = opened
    await member.fetchUntilRecords()
    const renewal = { isRenewAck: true, maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 }
    const requests: Record<string, Draft<ShareFetchRequest>> = {
      'null group id': { groupId: null },
      'empty group id': { groupId: '' },
      'null member id': { memberId: null },
      'empty member id': { memberId: '' },
      'member id of 37 characters': { memberId: 'm'.repeat(37), shareSessionEpoch: 0 },
      'unknown session': { memberId: 'other' },
      'close of an unknown session': { memberId: 'other', shareSessionEpoch: -1 },
      'wrong epoch': { shareSessionEpoch: 1000 },
      'epoch -2': { shareSessionEpoch: -2 },
      renewal,
      'renewal with a wait': { ...renewal, maxWaitMs: 1 },
      'renewal with a batch size': { ...renewal, batchSize: 1 },
      'no bytes': { maxBytes: 0 },
      'negative wait': { maxWaitMs: -1 },
      'no topics': { topics: [] },
      'unknown partition': { shareSessionEpoch: 0, topics: [{ topicId, partitions: [partitionWithAcks(7, [])] }] },
      close: { shareSessionEpoch: -1, topics: [] },
    }
    return await runSteps(requests, (fields) => member.fetch(fields))
  }),
  requestCase('ShareFetch: only the first batch may exceed max_bytes', async (target) => {
    const limits = { 'one byte': 1, 'a batch and a half': Math.floor(1.5 * batchOf(2).length) }
    return await runSteps(limits, async (maxBytes) => {
      using member = (await createGroupWithMember(target, `share-bytes-${maxBytes}`))[0]
      return [
        await member.fetchUntilRecords({ maxBytes }),
        await member.fetchUntilRecords({ maxBytes }),
        await member.fetchUntilRecords(),
      ]
    })
  }),
  requestCase('ShareFetch: deleted records are skipped', async (target) => {
    using member = (await createGroupWithMember(target, 'share-deleted'))[0]
    const first = await member.fetchUntilRecords({ maxRecords: 2 })
    const topics = [{ name: 'share-deleted', partitions: [{ partitionIndex: 0, offset: 4 }] }]
    await target.connection.call(DeleteRecords, 2, { topics, timeoutMs: 10_000 })
    return [first, await member.fetchUntilRecords({ maxRecords: 2 })]
  }),
  requestCase('ShareAcknowledge: invalid batches', async (target) => {
    using member = (await createGroupWithMember(target, 'share-batches'))[0]
    await member.fetchUntilRecords()
    const batches: Record<string, readonly Acknowledgement[]> = {
      none: [],
      'no types': [[0, 0]],
      'too few types': [[0, 2, ACCEPT, ACCEPT]],
      'unknown type': [[0, 0, 5]],
      reversed: [[1, 0, ACCEPT]],
      descending: [
        [3, 3, ACCEPT],
        [1, 1, ACCEPT],
      ],
      'renewal without its flag': [[0, 0, RENEW]],
      valid: [[1, 3, GAP, ACCEPT, RELEASE]],
      twice: [[2, 2, ACCEPT]],
    }
    return await runSteps(batches, (acks) => member.acknowledge(acks))
  }),
  requestCase(
    'ShareAcknowledge: records that the member does not hold',
    async (target) => {
      using member = (await createGroupWithMember(target, 'share-not-held'))[0]
      await member.fetchUntilRecords()
      const batches = { held: [0, 0, ACCEPT], finished: [0, 0, ACCEPT], unwritten: [50, 60, ACCEPT] } as const
      return await runSteps(batches, (batch) => member.acknowledge([batch]))
    },
    'a session knows only the records that it holds',
  ),
  requestCase('ShareAcknowledge: a group can forbid renewals', async (target) => {
    using member = (
      await createGroupWithMember(target, 'share-strict', { 'share.renew.acknowledge.enable': 'false' })
    )[0]
    await member.fetchUntilRecords()
    return await member.acknowledge([[0, 0, RENEW]], { isRenewAck: true })
  }),
  requestCase('ShareAcknowledge: invalid fields', async (target) => {
    using member = (await createGroupWithMember(target, 'share-acks'))[0]
    await member.fetchUntilRecords()
    const acks = [[0, 0, ACCEPT]] as const
    const requests = {
      'null group id': { groupId: null },
      'empty member id': { memberId: '' },
      'unknown session': { memberId: 'other' },
      'epoch 0': { shareSessionEpoch: 0 },
      'wrong epoch': { shareSessionEpoch: 1000 },
      'renewal flag': { isRenewAck: true },
      close: { shareSessionEpoch: -1, topics: [] },
      'after the close': { shareSessionEpoch: 1 },
    }
    return await runSteps(requests, (fields) => member.acknowledge(acks, fields))
  }),
]

const adminCases: readonly RequestCase[] = [
  requestCase('AlterShareGroupOffsets: creates the group', async (target) => {
    const name = 'share-started'
    const topicId = await createFilledTopic(target, name)
    const altered = await alterOffsets(target, name, { [name]: { 0: 4 } })
    const { groups } = await target.connection.call(ListGroups, 5, { typesFilter: ['share'] })
    const before = [await describeGroup(target, name), await describeOffsets(target, name, null)]
    using member = await ShareMember.open(target, name, topicId)
    await member.join(name)
    const withMember = [
      await alterOffsets(target, name, { [name]: { 0: 0 } }),
      await deleteOffsets(target, name, [name]),
    ]
    const listed = groups.find(({ groupId }) => groupId === name)?.groupState
    return { altered, listed, before, withMember, records: await member.fetchUntilRecords() }
  }),
  requestCase('AlterShareGroupOffsets: other partitions start at their first record', async (target) => {
    const name = 'share-partly'
    using member = await ShareMember.open(target, name, await createFilledTopic(target, name, 2))
    await alterOffsets(target, name, { [name]: { 1: 0 } })
    await member.join(name)
    const fetched = []
    for (let count = 0; count < 5; count++) fetched.push(...(await member.fetch()).acquired)
    return fetched
  }),
  requestCase('AlterShareGroupOffsets: invalid fields', async (target) => {
    const name = 'share-altered'
    await createFilledTopic(target, name)
    const requests: Record<string, readonly [string, StartOffsets]> = {
      'empty group id': ['', { [name]: { 0: 1 } }],
      'no topics': [name, {}],
      'no partitions': [name, { [name]: {} }],
      'unknown topic': [name, { 'share-absent': { 0: 1 }, [name]: { 0: 2 } }],
      'unknown partition': [name, { [name]: { 0: 3, 7: 1 } }],
      'offset -1': [name, { [name]: { 0: -1 } }],
    }
    return await runSteps(requests, async ([groupId, starts]) => {
      return [await alterOffsets(target, groupId, starts), await describeOffsets(target, name, { [name]: [0] })]
    })
  }),
  requestCase(
    'AlterShareGroupOffsets: offsets outside the log',
    async (target) => {
      const name = 'share-outside'
      await createFilledTopic(target, name)
      return await runSteps({ beyond: 100, negative: -5 }, async (offset) => {
        return [
          await alterOffsets(target, name, { [name]: { 0: offset } }),
          await describeOffsets(target, name, { [name]: [0] }),
        ]
      })
    },
    'a start offset beyond the end would skip future records',
  ),
  requestCase('DescribeShareGroupOffsets: unknown groups and topics', async (target) => {
    const name = 'share-positions'
    await createFilledTopic(target, name)
    await createFilledTopic(target, 'share-untouched')
    await alterOffsets(target, name, { [name]: { 0: 1 } })
    const requests: Record<string, readonly [string, Record<string, number[]> | null]> = {
      'empty group id': ['', null],
      'unknown group': ['share-absent', null],
      'topic of an unknown group': ['share-absent', { [name]: [0] }],
      'unknown topic': [name, { 'share-absent': [0] }],
      'unread topic': [name, { 'share-untouched': [0] }],
    }
    return await runSteps(requests, ([groupId, topics]) => describeOffsets(target, groupId, topics))
  }),
  requestCase('DeleteShareGroupOffsets: unknown groups and topics', async (target) => {
    const name = 'share-removed'
    await createFilledTopic(target, name)
    await createFilledTopic(target, 'share-other')
    await alterOffsets(target, name, { [name]: { 0: 1 } })
    const requests: Record<string, readonly [string, readonly string[]]> = {
      'empty group id': ['', [name]],
      'unknown group': ['share-absent', [name]],
      'no topics': [name, []],
      'unknown topic': [name, ['share-absent']],
      'unread topic': [name, ['share-other']],
      valid: [name, [name]],
    }
    const removed = await runSteps(requests, ([groupId, topics]) => deleteOffsets(target, groupId, topics))
    return [removed, await describeOffsets(target, name, null)]
  }),
]

export const shareCases: readonly RequestCase[] = [...membershipCases, ...fetchCases, ...adminCases]
