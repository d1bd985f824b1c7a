/**
 * The permissions that each Kafka request requires. In `need(denial, ...anyOf)`, `denial` is what a caller without the
 * permissions gets: the authorization error for a topic (29), group (30), cluster (31) or transactional id (53), or a
 * filtered response (`left out`). One permission of `anyOf` is enough; if `anyOf` is empty, every caller is denied.
 */
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  AlterClientQuotas,
  AlterConfigs,
  AlterPartitionReassignments,
  AlterReplicaLogDirs,
  AlterShareGroupOffsets,
  AlterUserScramCredentials,
  type Api,
  ApiVersions,
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  CreateAcls,
  CreatePartitions,
  CreateTopics,
  DeleteAcls,
  DeleteGroups,
  DeleteRecords,
  DeleteShareGroupOffsets,
  DeleteTopics,
  DescribeAcls,
  DescribeClientQuotas,
  DescribeCluster,
  DescribeConfigs,
  DescribeGroups,
  DescribeLogDirs,
  DescribeProducers,
  DescribeQuorum,
  DescribeShareGroupOffsets,
  DescribeTopicPartitions,
  DescribeTransactions,
  DescribeUserScramCredentials,
  type Draft,
  ElectLeaders,
  EndTxn,
  Fetch,
  FindCoordinator,
  Heartbeat,
  IncrementalAlterConfigs,
  InitProducerId,
  JoinGroup,
  LeaveGroup,
  ListConfigResources,
  ListGroups,
  ListOffsets,
  ListPartitionReassignments,
  ListTransactions,
  Metadata,
  OffsetCommit,
  OffsetDelete,
  OffsetFetch,
  OffsetForLeaderEpoch,
  Produce,
  SaslAuthenticate,
  SaslHandshake,
  ShareAcknowledge,
  ShareFetch,
  ShareGroupDescribe,
  ShareGroupHeartbeat,
  SyncGroup,
  TxnOffsetCommit,
  UpdateFeatures,
  WriteTxnMarkers,
} from '@stratalog/kafka'
import { ATTRIBUTES_POSITION, crc32c } from '@stratalog/proto/records'
import { dataBatch } from '../batches.ts'
import {
  type Denial,
  GROUP,
  type KafkaTarget,
  NEW_TOPIC,
  type PermissionName,
  type PermissionRow,
  type Requirement,
  TOPIC,
} from './permission-rows.ts'

type KafkaRow = PermissionRow<KafkaTarget>

/**
 * Creates one test case of the permission table.
 * @param isComplete returns whether the response omits nothing for lack of permission.
 */
function row<Request, Response>(
  [api, version, remark = '']: readonly [Api<Request, Response>, number, string?],
  request: Draft<Request> | ((target: KafkaTarget) => Draft<Request>),
  needs: readonly Requirement[],
  isComplete: (response: Response) => boolean = () => true,
): KafkaRow {
  const build = typeof request === 'function' ? (request as (target: KafkaTarget) => Draft<Request>) : () => request
  const send = (target: KafkaTarget): Promise<Response> => target.kafka(api, version, build(target))
  return { request: api.name, remark, needs, send, isComplete }
}

function need(denial: Denial, ...anyOf: PermissionName[]): Requirement {
  return { anyOf, denial }
}

function transactionalBatch(): Buffer {
  const batch = dataBatch({ baseOffset: 0, producerId: 1 })
  batch.writeInt16BE(TRANSACTIONAL_BIT, ATTRIBUTES_POSITION)
  batch.writeUInt32BE(crc32c(batch, ATTRIBUTES_POSITION), CRC_POSITION)
  return batch
}

const TIMEOUT_MS = 10_000
const CRC_POSITION = 17
const TRANSACTIONAL_BIT = 0x10
const TOPIC_PARTITIONS = [{ name: TOPIC, partitionIndexes: [0] }]
/** Each entry is: label, Kafka ConfigResource type, resource name, ACL resource type, authorization error code. */
const RESOURCES = [
  ['topic', 2, TOPIC, 'topic', 29],
  ['group', 32, GROUP, 'group', 30],
  ['broker', 4, '1', 'cluster', 31],
] as const

const RECORDS: readonly KafkaRow[] = [
  row([Produce, 12], () => {
    const records = dataBatch({ baseOffset: 0 })
    return { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }] }
  }, [need(29, 'write topic')]),
  row(
    [Produce, 13, 'by id'],
    ({ topicId }) => {
      const partitionData = [{ index: 0, records: dataBatch({ baseOffset: 0 }) }]
      return { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ topicId, partitionData }] }
    },
    [need(29, 'write topic')],
  ),
  row([Produce, 12, 'in a transaction'], () => {
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: transactionalBatch() }] }]
    return { transactionalId: 't', acks: -1, timeoutMs: TIMEOUT_MS, topicData }
  }, [need(53, 'write transactional-id'), need(29, 'write topic')]),
  row(
    [Fetch, 12],
    { maxBytes: 1000, topics: [{ topic: TOPIC, partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }] },
    [need(29, 'read topic')],
  ),
  row(
    [Fetch, 13, 'by id'],
    ({ topicId }) => {
      const partitions = [{ partition: 0, partitionMaxBytes: 1000 }]
      return { maxBytes: 1000, topics: [{ topicId, partitions }] }
    },
    [need(29, 'read topic')],
  ),
  row(
    [Fetch, 12, 'as a follower'],
    { replicaId: 2, maxBytes: 1000, topics: [{ topic: TOPIC, partitions: [{ partition: 0 }] }] },
    [need(29)],
  ),
  row([ListOffsets, 7], { topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }, [
    need(29, 'describe topic'),
  ]),
  row([OffsetForLeaderEpoch, 4], { topics: [{ topic: TOPIC, partitions: [{ partition: 0, leaderEpoch: 1 }] }] }, [
    need(29, 'describe topic'),
  ]),
  row([DeleteRecords, 2], { topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, offset: 0 }] }] }, [
    need(29, 'delete topic'),
  ]),
  row([InitProducerId, 4], { transactionalId: null }, [need(31, 'write topic', 'idempotent-write cluster')]),
  row([InitProducerId, 4, 'with a transactional id'], { transactionalId: 't' }, [need(53, 'write transactional-id')]),
  row([EndTxn, 5], { transactionalId: 't' }, [need(53, 'write transactional-id')]),
  row(
    [AddPartitionsToTxn, 3],
    { v3AndBelowTransactionalId: 't', v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }] },
    [need(53, 'write transactional-id'), need(29, 'write topic')],
  ),
  row(
    [ListTransactions, 1],
    {},
    [need('left out', 'describe transactional-id')],
    ({ transactionStates }) => transactionStates.length > 0,
  ),
  row([DescribeTransactions, 0], { transactionalIds: ['t'] }, [need(53, 'describe transactional-id')]),
  row([DescribeProducers, 0], { topics: [{ name: TOPIC, partitionIndexes: [0] }] }, [need(29, 'read topic')]),
  row([WriteTxnMarkers, 1], { markers: [{ producerId: 1, topics: [{ name: TOPIC, partitionIndexes: [0] }] }] }, [
    need(31, 'alter cluster'),
  ]),
  row([AddOffsetsToTxn, 3], { transactionalId: 't', groupId: GROUP }, [
    need(53, 'write transactional-id'),
    need(30, 'read group'),
  ]),
  row(
    [TxnOffsetCommit, 5],
    { transactionalId: 't', groupId: GROUP, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }] },
    [need(53, 'write transactional-id'), need(30, 'read group'), need(29, 'read topic')],
  ),
]

const TOPICS: readonly KafkaRow[] = [
  row([ApiVersions, 3], { clientSoftwareName: 'test', clientSoftwareVersion: '1' }, []),
  row([Metadata, 12], { topics: [{ name: TOPIC }] }, [need(29, 'describe topic')]),
  row([Metadata, 12, 'by id'], ({ topicId }) => ({ topics: [{ name: null, topicId }] }), [need(29, 'describe topic')]),
  row(
    [Metadata, 12, 'all topics'],
    { topics: null },
    [need('left out', 'describe topic')],
    ({ topics }) => topics.length > 0,
  ),
  row([Metadata, 12, 'with auto-creation'], { topics: [{ name: NEW_TOPIC }], allowAutoTopicCreation: true }, [
    need(29, 'describe topic'),
    need(29, 'create cluster', 'create topic'),
  ]),
  row([DescribeCluster, 1], {}, []),
  row(
    [DescribeCluster, 1, 'authorized operations'],
    { includeClusterAuthorizedOperations: true },
    [need('left out', 'describe cluster')],
    ({ clusterAuthorizedOperations }) => clusterAuthorizedOperations !== 0,
  ),
  row([DescribeTopicPartitions, 0], { topics: [{ name: TOPIC }], responsePartitionLimit: 10 }, [
    need(29, 'describe topic'),
  ]),
  row(
    [DescribeTopicPartitions, 0, 'all topics'],
    { topics: [], responsePartitionLimit: 10 },
    [need('left out', 'describe topic')],
    ({ topics }) => topics.length > 0,
  ),
  row(
    [CreateTopics, 7],
    { topics: [{ name: NEW_TOPIC, numPartitions: 1, replicationFactor: 1 }], validateOnly: true },
    [need(29, 'create cluster', 'create topic')],
  ),
  row(
    [CreateTopics, 7, 'settings in the response'],
    { topics: [{ name: NEW_TOPIC, numPartitions: 1, replicationFactor: 1 }], validateOnly: true },
    [need(29, 'create cluster', 'create topic'), need('left out', 'describe-configs topic')],
    ({ topics }) => (topics[0]!.configs?.length ?? 0) > 0 && topics[0]!.topicConfigErrorCode === 0,
  ),
  row([DeleteTopics, 6], { topics: [{ name: TOPIC }], timeoutMs: TIMEOUT_MS }, [
    need(29, 'describe topic'),
    need(29, 'delete topic'),
  ]),
  row([DeleteTopics, 6, 'unknown topic'], { topics: [{ name: NEW_TOPIC }], timeoutMs: TIMEOUT_MS }, [
    need(29, 'describe topic'),
  ]),
  row([DeleteTopics, 6, 'by id'], ({ topicId }) => ({ topics: [{ name: null, topicId }], timeoutMs: TIMEOUT_MS }), [
    need(29, 'delete topic'),
  ]),
  row([CreatePartitions, 3], { topics: [{ name: TOPIC, count: 2 }], timeoutMs: TIMEOUT_MS, validateOnly: true }, [
    need(29, 'alter topic'),
  ]),
  ...RESOURCES.flatMap(([remark, resourceType, resourceName, type, denial]) => {
    const change = { resources: [{ resourceType, resourceName, configs: [] }], validateOnly: true }
    return [
      row([DescribeConfigs, 4, remark], { resources: [{ resourceType, resourceName, configurationKeys: null }] }, [
        need(denial, `describe-configs ${type}`),
      ]),
      row([AlterConfigs, 2, remark], change, [need(denial, `alter-configs ${type}`)]),
      row([IncrementalAlterConfigs, 1, remark], change, [need(denial, `alter-configs ${type}`)]),
    ]
  }),
  row([ListConfigResources, 1], {}, [need(31, 'describe-configs cluster')]),
]

const REPLICAS: readonly KafkaRow[] = [
  row([ListPartitionReassignments, 0], { topics: null }, [need(31, 'describe cluster')]),
  row([AlterPartitionReassignments, 0], { topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }] }, [
    need(31, 'alter cluster'),
  ]),
  row([UpdateFeatures, 2], { featureUpdates: [{ feature: 'group.version', maxVersionLevel: 1 }] }, [
    need(31, 'alter cluster'),
  ]),
  row([ElectLeaders, 2], { topicPartitions: [{ topic: TOPIC, partitions: [0] }] }, [need(31, 'alter cluster')]),
  row([ElectLeaders, 2, 'all partitions'], { topicPartitions: null }, [need(31, 'alter cluster')]),
  row([AlterReplicaLogDirs, 2], { dirs: [{ path: '/other', topics: [{ name: TOPIC, partitions: [0] }] }] }, [
    need(31, 'alter cluster'),
  ]),
  row([DescribeLogDirs, 4], { topics: null }, [need(31, 'describe cluster')]),
  row([DescribeQuorum, 2], { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }, [
    need(31, 'describe cluster'),
  ]),
]

const ACL = { resourceType: 2, resourceName: NEW_TOPIC, resourcePatternType: 3, principal: 'User:bob', host: '*' }
/** A filter that matches all ACLs of the user bob. In Kafka's filters, both 1 and null match any value. */
const ACLS_OF_BOB = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: 'User:bob',
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}
const QUOTA = { entity: [{ entityType: 'user', entityName: 'bob' }], ops: [{ key: 'producer_byte_rate', value: 1000 }] }

const SECURITY: readonly KafkaRow[] = [
  row([DescribeAcls, 3], ACLS_OF_BOB, [need(31, 'describe cluster')]),
  row([CreateAcls, 3], { creations: [{ ...ACL, operation: 3, permissionType: 3 }] }, [need(31, 'alter cluster')]),
  row([DeleteAcls, 3], { filters: [ACLS_OF_BOB] }, [need(31, 'alter cluster')]),
  row([DescribeUserScramCredentials, 0], { users: [{ name: 'bob' }] }, [need(31, 'describe cluster')]),
  row([AlterUserScramCredentials, 0], { deletions: [{ name: 'bob', mechanism: 1 }] }, [need(31, 'alter cluster')]),
  row([DescribeClientQuotas, 1], { components: [] }, [need(31, 'describe-configs cluster')]),
  row([AlterClientQuotas, 1], { entries: [QUOTA], validateOnly: true }, [need(31, 'alter-configs cluster')]),
]

const GROUPS: readonly KafkaRow[] = [
  row([FindCoordinator, 4], { keyType: 0, coordinatorKeys: [GROUP] }, [need(30, 'describe group')]),
  row([FindCoordinator, 4, 'transactional id'], { keyType: 1, coordinatorKeys: ['t'] }, [
    need(53, 'describe transactional-id'),
  ]),
  row([JoinGroup, 9], { groupId: 'joined', sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: [] }, [
    need(30, 'read group'),
  ]),
  row(
    [SyncGroup, 5],
    { groupId: GROUP, memberId: 'm', generationId: 1, protocolType: 'consumer', protocolName: 'range' },
    [need(30, 'read group')],
  ),
  row([Heartbeat, 4], { groupId: GROUP, memberId: 'm', generationId: 1 }, [need(30, 'read group')]),
  row([LeaveGroup, 5], { groupId: GROUP, members: [{ memberId: 'm' }] }, [need(30, 'read group')]),
  row(
    [ConsumerGroupHeartbeat, 1],
    {
      groupId: 'subscribed',
      memberId: 'm',
      memberEpoch: 0,
      rebalanceTimeoutMs: 10_000,
      subscribedTopicNames: [TOPIC],
      topicPartitions: [],
    },
    [need(30, 'read group'), need(29, 'describe topic')],
  ),
  row(
    [OffsetCommit, 9],
    { groupId: GROUP, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 0 }] }] },
    [need(30, 'read group'), need(29, 'read topic')],
  ),
  row([OffsetFetch, 9], { groups: [{ groupId: GROUP, topics: TOPIC_PARTITIONS }] }, [
    need(30, 'describe group'),
    need(29, 'describe topic'),
  ]),
  row(
    [OffsetFetch, 9, 'all topics'],
    { groups: [{ groupId: GROUP, topics: null }] },
    [need(30, 'describe group'), need('left out', 'describe topic')],
    ({ groups }) => groups[0]!.topics.length > 0,
  ),
  row([OffsetDelete, 0], { groupId: GROUP, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }] }, [
    need(30, 'delete group'),
    need(29, 'read topic'),
  ]),
  row([DeleteGroups, 2], { groupsNames: [GROUP] }, [need(30, 'delete group')]),
  row([DescribeGroups, 5], { groups: [GROUP] }, [need(30, 'describe group')]),
  row([ConsumerGroupDescribe, 1], { groupIds: [GROUP] }, [need(30, 'describe group')]),
  row([ListGroups, 4], {}, [need('left out', 'describe cluster', 'describe group')], ({ groups }) => groups.length > 0),
]

const SHARE_MEMBER = { groupId: 'sharers', memberId: 'm' }
const SHARED_TOPICS = [{ topicName: TOPIC, partitions: [0] }]

const SHARES: readonly KafkaRow[] = [
  row([ShareGroupHeartbeat, 1], { ...SHARE_MEMBER, subscribedTopicNames: [TOPIC] }, [
    need(30, 'read group'),
    need(29, 'describe topic'),
  ]),
  row([ShareGroupDescribe, 1], { groupIds: [GROUP] }, [need(30, 'describe group')]),
  row(
    [ShareFetch, 2, 'by id'],
    ({ topicId }) => {
      const topics = [{ topicId, partitions: [{ partitionIndex: 0 }] }]
      return { ...SHARE_MEMBER, maxRecords: 1, maxBytes: 1000, topics }
    },
    [need(30, 'read group'), need(29, 'read topic')],
  ),
  row([ShareAcknowledge, 2], SHARE_MEMBER, [need(30, 'read group')]),
  row([DescribeShareGroupOffsets, 1], { groups: [{ groupId: GROUP, topics: SHARED_TOPICS }] }, [
    need(30, 'describe group'),
    need(29, 'describe topic'),
  ]),
  row(
    [AlterShareGroupOffsets, 0],
    { groupId: GROUP, topics: [{ topicName: TOPIC, partitions: [{ partitionIndex: 0, startOffset: 0 }] }] },
    [need(30, 'read group'), need(29, 'read topic')],
  ),
  row([DeleteShareGroupOffsets, 0], { groupId: GROUP, topics: [{ topicName: TOPIC }] }, [
    need(30, 'delete group'),
    need(29, 'read topic'),
  ]),
]

/** The connection handles SASL requests before the client is authenticated, so they require no permission. */
const SASL_ROWS = [SaslHandshake, SaslAuthenticate].map(({ name }): KafkaRow => {
  return { request: name, remark: '', needs: [], send: async () => null, isComplete: () => true }
})

export const KAFKA_ROWS: readonly KafkaRow[] = [
  ...SASL_ROWS,
  ...RECORDS,
  ...TOPICS,
  ...REPLICAS,
  ...SECURITY,
  ...GROUPS,
  ...SHARES,
]
