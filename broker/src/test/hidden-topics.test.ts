/** Groups that subscribe by pattern do not reveal topics to members or other clients that may not describe them. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ConsumerGroupDescribe, ConsumerGroupHeartbeat, DescribeGroups, KAFKA_ERRORS } from '@stratalog/kafka'
import { GroupsService, type stratalog } from '@stratalog/proto'
import { testRandom, until } from '@stratalog/test-support'
import type { Operation, ResourceType } from '../metadata/security-image.ts'
import { AclCluster } from '../testing/permissions/acl-cluster.ts'
import { GROUP, NEW_TOPIC as HIDDEN, TOPIC } from '../testing/permissions/permission-rows.ts'

const random = testRandom('hidden-topics')

let cluster: AclCluster

async function allow(operation: Operation, resourceType: ResourceType, name: string): Promise<void> {
  const who = { principal: 'User:alice', host: '*', permission: 'allow' } as const
  const acl = {
    id: random.bytes(16).toString('hex'),
    resourceType,
    pattern: 'literal',
    name,
    operation,
    ...who,
  } as const
  await cluster.core.controller.changeSecurity([{ type: 'acl-added', ...acl }])
}

before(async () => {
  cluster = await AclCluster.start()
  await cluster.restore()
  await cluster.core.createTopic(HIDDEN)
  await allow('read', 'group', GROUP)
  await allow('describe', 'topic', TOPIC)
})
after(() => cluster.stop())

const idOf = (topic: string): string => cluster.core.controller.image.topicsByName.get(topic)!.topicId

/** Everything that was answered must be without the name and the id of the hidden topic. */
function assertHidden(responses: readonly unknown[]): void {
  const text = JSON.stringify(responses, (_, value) =>
    value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value,
  )
  assert.ok(!text.includes(HIDDEN) && !text.includes(idOf(HIDDEN)), text)
}

test('unauthorized topics are hidden from a gRPC member', async () => {
  const responses: stratalog.v1.GroupHeartbeatResponse.$Properties[] = []
  const beat = async (more: stratalog.v1.GroupHeartbeatRequest.$Properties): Promise<void> => {
    const request = { groupId: GROUP, memberId: 'reader', ...more }
    responses.push((await cluster.grpc(GroupsService.heartbeat, request)) as (typeof responses)[number])
  }
  await beat({ memberEpoch: 0, subscription: { topicPattern: '.*' }, owned: {} })
  const topicsOf = () => responses.flatMap(({ assignment }) => assignment?.partitions?.map(({ topic }) => topic) ?? [])
  await until(async () => {
    if (topicsOf().length > 0) return true
    await beat({ memberEpoch: Number(responses.at(-1)!.memberEpoch), owned: {} })
    return false
  }, 'an assignment')
  assert.deepEqual(topicsOf(), [TOPIC])
  assertHidden(responses)
})

test('unauthorized topics are hidden from a Kafka protocol member', async () => {
  const join = { groupId: GROUP, memberId: 'kafka-reader', memberEpoch: 0, rebalanceTimeoutMs: 60_000 }
  const response = await cluster.kafka(ConsumerGroupHeartbeat, 1, {
    ...join,
    subscribedTopicRegex: '.*',
    topicPartitions: [],
  })
  assert.equal(response.errorCode, KAFKA_ERRORS.NONE)
  const beat = { ...join, memberEpoch: response.memberEpoch, topicPartitions: [] }
  assertHidden([response, await cluster.kafka(ConsumerGroupHeartbeat, 1, beat)])
})

test('unauthorized topics are hidden from a client that describes the group or fetches its offsets', async () => {
  assertHidden([
    await cluster.grpc(GroupsService.describeGroup, { groupId: GROUP }),
    await cluster.grpc(GroupsService.fetchOffsets, { groupId: GROUP }),
    await cluster.grpc(GroupsService.listGroups, {}),
    await cluster.kafka(ConsumerGroupDescribe, 1, { groupIds: [GROUP] }),
    await cluster.kafka(DescribeGroups, 5, { groups: [GROUP] }),
  ])
})
