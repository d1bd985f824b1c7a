/**
 * Generates trials that commit, fetch and delete the offsets of a group, which has either one member or none. A trial
 * is a random sequence of requests that is sent to both Kafka and Stratalog, so that the responses can be compared.
 */
import {
  DeleteGroups,
  DescribeGroups,
  FindCoordinator,
  OffsetCommit,
  OffsetDelete,
  OffsetFetch,
} from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import { GroupMember } from '../requests/group-member.ts'
import type { RequestTarget } from '../requests/request-case.ts'
import { createTopic } from '../requests/topics.ts'
import type { Choices, Step, Trial } from './trial.ts'

/** The topic to which a {@link GroupMember} subscribes. */
const SUBSCRIBED_TOPIC = 'committed'
const OTHER_TOPIC = 'committed-elsewhere'
/** The error codes COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE and NOT_COORDINATOR. */
const COORDINATOR_NOT_READY = [14, 15, 16]
const EDGE_CASE_OFFSETS = [-1, -2, -3, -1000, 2 ** 31, Number.MAX_SAFE_INTEGER, Number.POSITIVE_INFINITY]
const EDGE_CASE_METADATA = [null, 'note', 'ü'.repeat(4096), 'x'.repeat(4096), 'x'.repeat(4097)]

/** The member that the trial has added to its group on each of the compared brokers, by broker address. */
type Members = Map<string, Pick<GroupMember, 'memberId' | 'generationId'>>

export async function createCommitTopics(target: RequestTarget): Promise<void> {
  for (const name of [SUBSCRIBED_TOPIC, OTHER_TOPIC]) await createTopic(target, name, {}, 2)
}

export const commitTrial: Trial = (choices) => {
  const suffix = choices.usualOrOneOf('', [' with spaces', '/ü:€', '\t', 'x'.repeat(300), 'x'.repeat(20_000)])
  const groupId = choices.name + suffix
  const members: Members = new Map()
  const step = (): Step => {
    const commitStep = (): Step => commit(choices, groupId, members)
    return choices.usualOrOneOf(commitStep, [() => deleteOffset(choices, groupId), () => deleteGroup(groupId)])()
  }
  const start = prepare(groupId, choices.oneOf([false, false, true]), members)
  return [start, ...choices.arrayOf(3, 6, () => [step(), fetch(choices, groupId)]).flat(), describe(groupId)]
}

/**
 * Waits for the coordinator, and adds a member if `hasMember` is set. The member stays in the group until its session
 * times out, which is after the trial.
 */
function prepare(groupId: string, hasMember: boolean, members: Members): Step {
  return {
    api: hasMember ? 'JoinGroup' : 'FindCoordinator',
    input: { groupId },
    run: async (target) => {
      const rejection = await awaitCoordinator(target, groupId)
      if (rejection !== 0 || !hasMember) return rejection
      using member = await GroupMember.open(target, groupId)
      const { errorCode } = await member.join({ sessionTimeoutMs: 120_000 })
      members.set(target.address, member)
      return [errorCode, await member.sync()]
    },
  }
}

/** Waits for the coordinator. Returns the error code if the group id is rejected, otherwise 0. */
function awaitCoordinator({ connection }: RequestTarget, groupId: string): Promise<number> {
  return withRetries(async () => {
    const found = await connection.call(FindCoordinator, 2, { key: groupId })
    const errorCode = found.errorCode || (await connection.call(OffsetFetch, 7, { groupId, topics: [] })).errorCode
    if (COORDINATOR_NOT_READY.includes(errorCode)) throw new Error(`the coordinator responds with error ${errorCode}`)
    return errorCode
  })
}

function commit(choices: Choices, groupId: string, members: Members): Step {
  const version = choices.between(2, 9)
  const partition = {
    partitionIndex: choices.usualOrOneOf(choices.between(0, 1), [2, -1]),
    committedOffset: choices.oneOf([choices.between(0, 100), choices.oneOf(EDGE_CASE_OFFSETS)]),
    committedLeaderEpoch: version < 6 ? -1 : choices.usualOrOneOf(-1, [0, 7, -2, 2 ** 31 - 1]),
    committedMetadata: choices.usualOrOneOf<string | null>('', EDGE_CASE_METADATA),
  }
  const topics = [
    {
      name: choices.usualOrOneOf(SUBSCRIBED_TOPIC, [OTHER_TOPIC, OTHER_TOPIC, 'no-such-topic', 'a/b']),
      partitions: [partition],
    },
  ]
  const identity = {
    ...choices.usualOrOneOf<object>({}, [{ memberId: '' }, { memberId: 'unknown' }]),
    ...choices.usualOrOneOf<object>(
      {},
      [-2, -1, 0, 5].map((generationIdOrMemberEpoch) => ({ generationIdOrMemberEpoch })),
    ),
    ...(version >= 7 && choices.usualOrOneOf<object>({}, [{ groupInstanceId: 'instance' }])),
  }
  return {
    api: 'OffsetCommit',
    input: { version, identity, topics },
    run: async ({ address, connection }) => {
      const { memberId = '', generationId = -1 } = members.get(address) ?? {}
      const request = { groupId, memberId, generationIdOrMemberEpoch: generationId, ...identity, topics }
      return (await connection.call(OffsetCommit, version, request)).topics[0]?.partitions[0]?.errorCode
    },
  }
}

function fetch(choices: Choices, groupId: string): Step {
  const version = choices.between(2, 9)
  const named = [SUBSCRIBED_TOPIC, OTHER_TOPIC, 'no-such-topic'].map((name) => ({ name, partitionIndexes: [0, 1, 2] }))
  const topics = choices.oneOf([named, null])
  return {
    api: 'OffsetFetch',
    input: { version, isForAllTopics: topics === null },
    run: async ({ connection }) => {
      const request = version < 8 ? { groupId, topics } : { groups: [{ groupId, topics }] }
      const response = await connection.call(OffsetFetch, version, request)
      const group = version < 8 ? response : response.groups[0]!
      const rows = group.topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, errorCode, committedOffset, committedLeaderEpoch, metadata }) =>
          [name, partitionIndex, errorCode, committedOffset, committedLeaderEpoch, metadata?.length ?? 'null'].join(
            ' ',
          ),
        ),
      )
      return [group.errorCode, ...rows.sort()]
    },
  }
}

function deleteOffset(choices: Choices, groupId: string): Step {
  const partitions = [{ partitionIndex: choices.between(0, 2) }]
  const topics = [{ name: choices.oneOf([SUBSCRIBED_TOPIC, OTHER_TOPIC, 'no-such-topic']), partitions }]
  return {
    api: 'OffsetDelete',
    input: { topics },
    run: async ({ connection }) => {
      const response = await connection.call(OffsetDelete, 0, { groupId, topics })
      return [response.errorCode, response.topics[0]?.partitions[0]?.errorCode]
    },
  }
}

function deleteGroup(groupId: string): Step {
  return {
    api: 'DeleteGroups',
    input: {},
    run: async ({ connection }) =>
      (await connection.call(DeleteGroups, 2, { groupsNames: [groupId] })).results[0]?.errorCode,
  }
}

function describe(groupId: string): Step {
  return {
    api: 'DescribeGroups',
    input: {},
    run: async ({ connection }) => {
      const [group] = (await connection.call(DescribeGroups, 6, { groups: [groupId] })).groups
      return [group?.errorCode, group?.groupState, group?.protocolType, group?.members.length]
    },
  }
}
