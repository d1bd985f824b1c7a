/**
 * The permissions that each gRPC method requires. In `need(denial, ...anyOf)`, `denial` is what a caller without the
 * permissions gets: Kafka's authorization error for a topic (29), group (30) or cluster (31), or a filtered response.
 */
import {
  ACL_OPERATIONS,
  AdminService,
  BackupService,
  FetchService,
  GroupsService,
  HealthService,
  KeysService,
  MetadataService,
  ProduceService,
  QueueAdminService,
  QueuesService,
  RESOURCE_TYPES,
  type RpcMethod,
  SCRAM_MECHANISMS,
  SchemasService,
  stratalog,
  TablesService,
  TransactionsService,
} from '@stratalog/proto'
import { dataBatch } from '../batches.ts'
import {
  DELETED_TOPIC,
  type Denial,
  GROUP,
  type GrpcTarget,
  NEW_TABLE_LOCATION,
  NEW_TOPIC,
  type PermissionName,
  type PermissionRow,
  type Requirement,
  TABLE_TOPIC,
  TOPIC,
} from './permission-rows.ts'

type GrpcRow = PermissionRow<GrpcTarget>

function row<In, Out>(
  [method, remark = '']: readonly [RpcMethod<In, unknown, never, Out>, string?],
  request: NoInfer<In>,
  needs: readonly Requirement[],
  isComplete: (response: NoInfer<Out>) => boolean = () => true,
): GrpcRow {
  const send = (target: GrpcTarget): Promise<unknown> => target.grpc(method, request)
  return { request: method.path, remark, needs, send, isComplete }
}

function need(denial: Denial, ...anyOf: PermissionName[]): Requirement {
  return { anyOf, denial }
}

const { OffsetAnchor } = stratalog.v1
const PARTITION = { topic: TOPIC, partition: 0 }
const PARTITIONS = [{ topic: TOPIC, partitions: [0] }]
const FROM_START = { ...PARTITION, anchor: OffsetAnchor.OFFSET_ANCHOR_EARLIEST }
const NEEDS_ALTER_CLUSTER = [need(31, 'alter cluster')]
const NEEDS_DESCRIBE_CLUSTER = [need(31, 'describe cluster')]

const RECORDS: readonly GrpcRow[] = [
  row([ProduceService.produceStream], { batches: [{ ...PARTITION, recordBatch: dataBatch({ baseOffset: 0 }) }] }, [
    need(29, 'write topic'),
  ]),
  row([ProduceService.produceRecords], { topic: TOPIC, records: [{ value: Buffer.from('paid') }] }, [
    need(29, 'write topic'),
  ]),
  row([ProduceService.initProducerId], { producerId: -1, producerEpoch: -1 }, [
    need(31, 'write topic', 'idempotent-write cluster'),
  ]),
  row([ProduceService.restoreBatches], PARTITION, NEEDS_ALTER_CLUSTER),
  row([ProduceService.holdStandbys], {}, NEEDS_ALTER_CLUSTER),
  row([FetchService.fetchStream], { starts: [{ handle: 1, ...PARTITION, creditBytes: 1000 }] }, [
    need(29, 'read topic'),
  ]),
  row([FetchService.fetchRecords], { partitions: [FROM_START] }, [need(29, 'read topic')]),
  row([FetchService.listOffsets], { queries: [FROM_START] }, [need(29, 'describe topic')]),
  row([FetchService.planSplits], { queries: [{ ...PARTITION, startOffset: -1, endOffset: -1 }] }, [
    need(29, 'read topic'),
  ]),
]

const KEY = { topic: TOPIC, key: Buffer.from('k') }
const KEY_APPEND = { ...KEY, records: [{ value: Buffer.from('paid') }] }
const CONDITIONAL_APPEND = { ...KEY_APPEND, ifPresent: false }
const NEEDS_WRITE_AND_READ = [need(29, 'write topic'), need(29, 'read topic')]

const KEYS: readonly GrpcRow[] = [
  row([KeysService.get], KEY, [need(29, 'read topic')]),
  row([KeysService.history], KEY, [need(29, 'read topic')]),
  row([KeysService.append], KEY_APPEND, [need(29, 'write topic')]),
  row([KeysService.append, 'with a condition'], CONDITIONAL_APPEND, NEEDS_WRITE_AND_READ),
  row([KeysService.stream, 'get'], { operations: [{ get: KEY }] }, [need(29, 'read topic')]),
  row([KeysService.stream, 'history'], { operations: [{ history: KEY }] }, [need(29, 'read topic')]),
  row([KeysService.stream, 'append'], { operations: [{ append: KEY_APPEND }] }, [need(29, 'write topic')]),
  row(
    [KeysService.stream, 'append with a condition'],
    { operations: [{ append: CONDITIONAL_APPEND }] },
    NEEDS_WRITE_AND_READ,
  ),
  row([KeysService.describeIndex], { topic: TOPIC }, [need(29, 'describe topic')]),
]

const METADATA: readonly GrpcRow[] = [
  row([HealthService.check], {}, []),
  row([HealthService.watch], {}, []),
  row([MetadataService.describeCluster], {}, []),
  row([MetadataService.describeHistory], {}, []),
  row([MetadataService.describeHosts], {}, NEEDS_DESCRIBE_CLUSTER),
  row(
    [MetadataService.describeCluster, 'process details'],
    {},
    [need('left out', 'describe cluster')],
    ({ brokers }) => brokers[0]!.pid !== 0,
  ),
  ...[MetadataService.describeTopics, MetadataService.watchTopics].flatMap((method) => [
    row([method], { topics: [TOPIC] }, [need(29, 'describe topic')]),
    row([method, 'all topics'], {}, [need('left out', 'describe topic')], ({ topics }) => topics.length > 0),
  ]),
]

const ADMIN: readonly GrpcRow[] = [
  row([AdminService.createTopic], { name: NEW_TOPIC, validateOnly: true }, [
    need(29, 'create cluster', 'create topic'),
  ]),
  row([AdminService.deleteTopic], { name: TOPIC }, [need(29, 'describe topic'), need(29, 'delete topic')]),
  row([AdminService.deleteTopic, 'unknown topic'], { name: NEW_TOPIC }, [need(29, 'describe topic')]),
  row([AdminService.forkTopic], { source: TOPIC, name: NEW_TOPIC, validateOnly: true }, [
    need(29, 'read topic'),
    need(29, 'describe-configs topic'),
    need(29, 'create cluster', 'create topic'),
  ]),
  row([AdminService.listDeletedTopics], {}, [need('left out', 'describe topic')], ({ topics }) => topics.length > 0),
  row([AdminService.undeleteTopic], { name: DELETED_TOPIC, validateOnly: true }, [
    need(29, 'delete topic'),
    need(29, 'create cluster', 'create topic'),
  ]),
  row([AdminService.undeleteTopic, 'new name'], { name: DELETED_TOPIC, newName: NEW_TOPIC, validateOnly: true }, [
    need(29, 'delete topic'),
    need(29, 'read topic'),
    need(29, 'create cluster', 'create topic'),
  ]),
  row([AdminService.purgeTopic], { name: DELETED_TOPIC, validateOnly: true }, [need(29, 'delete topic')]),
  row([AdminService.changeReplicationFactor], { name: TOPIC, replicationFactor: 1, validateOnly: true }, [
    ...NEEDS_ALTER_CLUSTER,
    need(29, 'describe topic'),
  ]),
  row([AdminService.alterTopicConfig], { name: TOPIC, set: { 'retention.ms': '1000' }, validateOnly: true }, [
    need(29, 'alter-configs topic'),
  ]),
  row([AdminService.addPartitions], { name: TOPIC, partitionCount: 2, validateOnly: true }, [need(29, 'alter topic')]),
  row([AdminService.deleteRecords], { ...PARTITION, beforeOffset: 0, validateOnly: true }, [need(29, 'delete topic')]),
  row([AdminService.describeTopicConfig], { name: TOPIC }, [need(29, 'describe-configs topic')]),
  row([AdminService.describePartitions], { topics: [TOPIC] }, [need(29, 'describe topic')]),
  row(
    [AdminService.describePartitions, 'all topics'],
    {},
    [need('left out', 'describe topic')],
    ({ partitions }) => partitions.length > 0,
  ),
  row([AdminService.movePartition], { ...PARTITION, replicas: [1], validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.cancelMove], PARTITION, NEEDS_ALTER_CLUSTER),
  row([AdminService.transferLeader], PARTITION, NEEDS_ALTER_CLUSTER),
  row([AdminService.drainBroker], { brokerId: 1, validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.decommissionBroker], { brokerId: 1, validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.upgradeCluster], { validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.describeQuorum], {}, NEEDS_DESCRIBE_CLUSTER),
  row([AdminService.describeSites], {}, NEEDS_DESCRIBE_CLUSTER),
  row([AdminService.switchSite], { site: 'B' }, NEEDS_ALTER_CLUSTER),
  row([AdminService.describeBalance], {}, NEEDS_DESCRIBE_CLUSTER),
  row([AdminService.changeBalance], { action: stratalog.v1.BalanceAction.BALANCE_ACTION_RESUME }, NEEDS_ALTER_CLUSTER),
  row([AdminService.planRecovery], {}, NEEDS_ALTER_CLUSTER),
  row([AdminService.runRecovery], { planId: 'outdated' }, NEEDS_ALTER_CLUSTER),
  row([AdminService.checkBucket], {}, NEEDS_ALTER_CLUSTER),
  row([AdminService.describeBucket], { topic: TOPIC }, [need(29, 'describe topic')]),
  row(
    [AdminService.describeBucket, 'all topics'],
    {},
    [need('left out', 'describe topic')],
    ({ partitions }) => partitions.length > 0,
  ),
  row([AdminService.syncBucket], { topic: TOPIC }, [need(29, 'alter topic')]),
  row([AdminService.syncBucket, 'overwrite'], { topic: TOPIC, overwrite: true }, [
    need(29, 'delete topic'),
    need(29, 'alter topic'),
  ]),
  // An authorized caller gets an error, because the broker has no bucket.
  row(
    [AdminService.syncBucket, 'all topics'],
    {},
    [need('left out', 'describe topic'), need(29, 'alter topic')],
    (response) => 'code' in response,
  ),
]

const ACL = {
  resourceType: RESOURCE_TYPES.topic,
  resourceName: NEW_TOPIC,
  principal: 'User:bob',
  operation: ACL_OPERATIONS.read,
}
const SCRAM_VERIFIER = {
  mechanism: SCRAM_MECHANISMS['SCRAM-SHA-256'],
  iterations: 4096,
  salt: Buffer.from('salt'),
  storedKey: Buffer.alloc(32, 1),
  serverKey: Buffer.alloc(32, 2),
}

const SECURITY: readonly GrpcRow[] = [
  row(
    [AdminService.setPassword],
    { user: 'bob', verifiers: [SCRAM_VERIFIER], validateOnly: true },
    NEEDS_ALTER_CLUSTER,
  ),
  row([AdminService.removeUser], { user: 'bob', validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.listUsers], {}, NEEDS_DESCRIBE_CLUSTER),
  row([AdminService.exportUsers], {}, NEEDS_ALTER_CLUSTER),
  row([AdminService.createAcls], { acls: [ACL], validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.deleteAcls], { filters: [{ principal: 'User:bob' }], validateOnly: true }, NEEDS_ALTER_CLUSTER),
  row([AdminService.listAcls], {}, NEEDS_DESCRIBE_CLUSTER),
  row([AdminService.setQuotas], { entity: { user: 'bob' }, set: { producer_byte_rate: 1000 }, validateOnly: true }, [
    need(31, 'alter-configs cluster'),
  ]),
  row([AdminService.listQuotas], {}, [need(31, 'describe-configs cluster')]),
  row([AdminService.describeBrokerConfig], { brokerId: 1 }, [need(31, 'describe-configs cluster')]),
  row([AdminService.alterBrokerConfig], { set: { 'group.max.size': '900' }, validateOnly: true }, [
    need(31, 'alter-configs cluster'),
  ]),
]

const GROUPS: readonly GrpcRow[] = [
  row([GroupsService.findCoordinator], { groupId: GROUP }, [need(30, 'describe group')]),
  row(
    [GroupsService.heartbeat],
    { groupId: 'subscribed too', memberId: 'm', subscription: { topics: [TOPIC] }, owned: { partitions: [] } },
    [need(30, 'read group'), need(29, 'describe topic')],
  ),
  row([GroupsService.commitOffsets], { groupId: GROUP, offsets: [{ ...PARTITION, offset: 0 }] }, [
    need(30, 'read group'),
    need(29, 'read topic'),
  ]),
  row([GroupsService.commitGroups], { commits: [{ groupId: GROUP, offsets: [{ ...PARTITION, offset: 0 }] }] }, [
    need(30, 'read group'),
    need(29, 'read topic'),
  ]),
  row([GroupsService.resetOffsets], { groupId: GROUP, partitions: PARTITIONS, earliest: true, dryRun: true }, [
    need(30, 'read group'),
    need(29, 'read topic'),
  ]),
  row(
    [GroupsService.resetOffsets, 'all topics'],
    { groupId: GROUP, earliest: true, dryRun: true },
    [need(30, 'read group'), need('left out', 'describe topic'), need(29, 'read topic')],
    ({ resets }) => resets.length > 0,
  ),
  row([GroupsService.resetOffsets, "to another group's offsets"], { groupId: GROUP, group: 'other', dryRun: true }, [
    need(30, 'read group'),
  ]),
  row([GroupsService.fetchOffsets], { groupId: GROUP, partitions: PARTITIONS }, [
    need(30, 'describe group'),
    need(29, 'describe topic'),
  ]),
  row(
    [GroupsService.fetchOffsets, 'all topics'],
    { groupId: GROUP },
    [need(30, 'describe group'), need('left out', 'describe topic')],
    ({ offsets }) => offsets.length > 0,
  ),
  row([GroupsService.deleteOffsets], { groupId: GROUP, partitions: PARTITIONS }, [
    need(30, 'delete group'),
    need(29, 'read topic'),
  ]),
  row([GroupsService.deleteGroup], { groupId: GROUP }, [need(30, 'delete group')]),
  row([GroupsService.describeGroup], { groupId: GROUP }, [need(30, 'describe group'), need(29, 'describe topic')]),
  row(
    [GroupsService.listGroups],
    {},
    [need('left out', 'describe cluster', 'describe group')],
    ({ groups }) => groups.length > 0,
  ),
]

const QUEUE = { queue: TOPIC, group: 'workers' }
const WORKER_NEEDS = [need(29, 'read topic'), need(30, 'read group')]

const QUEUES: readonly GrpcRow[] = [
  row([QueuesService.createQueue], { queue: NEW_TOPIC }, [need(29, 'create cluster', 'create topic')]),
  row([QueuesService.createQueue, 'existing queue'], { queue: TOPIC }, [need(29, 'describe topic')]),
  row([QueueAdminService.alterQueue], { ...QUEUE, paused: false }, WORKER_NEEDS),
  row([QueueAdminService.listQueues], {}, [need('left out', 'describe topic')], ({ queues }) => queues.length > 0),
  row([QueuesService.work], { start: QUEUE, stop: true }, WORKER_NEEDS),
  row([QueuesService.takeJobs], { start: QUEUE }, WORKER_NEEDS),
  row([QueuesService.settleJobs], QUEUE, WORKER_NEEDS),
  row([QueuesService.delayJobs], { queue: TOPIC }, [need(29, 'write topic')]),
  row([QueueAdminService.listDelayedJobs], { queue: TOPIC }, [need(29, 'read topic')]),
  row([QueueAdminService.redriveJobs], { queue: TOPIC }, [need(29, 'write topic'), ...WORKER_NEEDS]),
  row([QueuesService.requestJob], { queue: TOPIC, timeoutMs: 1 }, [need(29, 'write topic')]),
  row([QueuesService.answerJob], { queue: TOPIC }, WORKER_NEEDS),
  row([QueuesService.cancelJob], { queue: TOPIC, id: 'x' }, [need(29, 'write topic')]),
  row([QueuesService.describeQueue], QUEUE, [need(29, 'describe topic'), need(30, 'describe group')]),
  row([QueuesService.peekJobs], QUEUE, WORKER_NEEDS),
  row([QueueAdminService.listJobs], QUEUE, WORKER_NEEDS),
  row([QueueAdminService.getJob], { ...QUEUE, id: 'x' }, WORKER_NEEDS),
  row([QueueAdminService.removeJob], { ...QUEUE, id: 'x' }, WORKER_NEEDS),
  row([QueuesService.purgeQueue], QUEUE, [need(29, 'delete topic'), ...WORKER_NEEDS]),
]

const TRANSACTION = { producerId: 1, producerEpoch: 0 }
const END_REQUEST = { transaction: TRANSACTION, partitions: [PARTITION], groupIds: [GROUP] }

const TRANSACTIONS: readonly GrpcRow[] = [
  row([TransactionsService.init], {}, [need(31, 'write topic', 'idempotent-write cluster')]),
  row([TransactionsService.end], { endings: [END_REQUEST] }, [need(29, 'write topic'), need(30, 'read group')]),
  row([TransactionsService.list], {}, NEEDS_DESCRIBE_CLUSTER),
  row([TransactionsService.abort], { transaction: TRANSACTION }, NEEDS_ALTER_CLUSTER),
]

const BACKUP: readonly GrpcRow[] = [
  row(
    [BackupService.exportGroups],
    {},
    [need('left out', 'describe group'), need('left out', 'describe topic')],
    ({ entries }) => entries.some(({ offset }) => offset),
  ),
  row([BackupService.importGroupState], { groupId: GROUP, settings: {} }, NEEDS_ALTER_CLUSTER),
  row([BackupService.exportDelayedJobs], { queue: TOPIC }, [need(29, 'read topic')]),
  row([BackupService.importDelayedJobs], { queue: TOPIC, importId: 'x' }, NEEDS_ALTER_CLUSTER),
  row([BackupService.attachHistory], { name: NEW_TOPIC }, [
    ...NEEDS_ALTER_CLUSTER,
    need(29, 'create cluster', 'create topic'),
  ]),
  row([BackupService.exportSettings], {}, [need(31, 'describe-configs cluster')]),
]

const SUBJECT_PATH = `/subjects/${TOPIC}-value`
const SCHEMA_BODY = JSON.stringify({ schema: '"string"' })

/** The HTTP API of the registry has the same handlers. */
function registryRow(line: string, body: string, needs: readonly Requirement[]): GrpcRow {
  const [method = '', path = ''] = line.split(' ')
  const remark = `\`${method} ${path.replace(`${TOPIC}-value`, 'TOPIC-value')}\``
  return row([SchemasService.call, remark], { method, path, body }, needs)
}

const SCHEMAS: readonly GrpcRow[] = [
  registryRow(`POST ${SUBJECT_PATH}/versions`, SCHEMA_BODY, [need(29, 'write topic')]),
  registryRow(`GET ${SUBJECT_PATH}/versions`, '', [need(29, 'describe topic')]),
  registryRow(`DELETE ${SUBJECT_PATH}`, '', [need(29, 'delete topic')]),
  registryRow(`PUT /config/${TOPIC}-value`, '{"compatibility":"NONE"}', [need(29, 'alter-configs topic')]),
  registryRow('PUT /mode', '{"mode":"READWRITE"}', [need(31, 'alter-configs cluster')]),
  row([SchemasService.export], {}, [need(31, 'describe-configs cluster')]),
  row([SchemasService.import], {}, NEEDS_ALTER_CLUSTER),
]

const NEEDS_ALTER_CLUSTER_CONFIGS = need(31, 'alter-configs cluster')

const TABLES: readonly GrpcRow[] = [
  row([TablesService.heartbeat], { writerName: 'w', topics: [TABLE_TOPIC], supportsCatalog: true }, [
    need(30, 'read group'),
    need(29, 'read topic'),
  ]),
  row([TablesService.list], { topics: [TABLE_TOPIC] }, [need(29, 'describe topic')]),
  row([TablesService.list, 'all tables'], {}, [need('left out', 'describe topic')], ({ tables }) => tables.length > 0),
  row(
    [TablesService.list, 'location, fields, columns and error messages'],
    {},
    [need('left out', 'describe topic'), need('left out', 'read topic', 'describe-configs topic')],
    ({ tables }) => Boolean(tables[0]?.location),
  ),
  row(
    [AdminService.createTopic, 'with `table.location`'],
    { name: NEW_TOPIC, configs: NEW_TABLE_LOCATION, validateOnly: true },
    [need(29, 'create cluster', 'create topic'), NEEDS_ALTER_CLUSTER_CONFIGS],
  ),
  row(
    [AdminService.alterTopicConfig, 'a new `table.location`'],
    { name: TOPIC, set: NEW_TABLE_LOCATION, validateOnly: true },
    [need(29, 'alter-configs topic'), NEEDS_ALTER_CLUSTER_CONFIGS],
  ),
]

export const GRPC_ROWS: readonly GrpcRow[] = [
  ...RECORDS,
  ...KEYS,
  ...METADATA,
  ...ADMIN,
  ...SECURITY,
  ...GROUPS,
  ...QUEUES,
  ...TRANSACTIONS,
  ...BACKUP,
  ...SCHEMAS,
  ...TABLES,
]
