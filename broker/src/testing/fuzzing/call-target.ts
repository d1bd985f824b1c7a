/**
 * A fuzz target for unary calls to an in-process broker. Every request must get a response or a typed error.
 *
 * The first byte of an input selects the method, and the remaining bytes are the request. Methods that would change the
 * broker itself, such as decommissioning, are excluded. Wait times and partition counts are capped to keep calls fast.
 */
import {
  AdminService,
  FetchService,
  GroupsService,
  MetadataService,
  ProduceService,
  type RpcMethod,
  StratalogError,
} from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { WireClient } from '../clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../test-broker.ts'

type AnyMethod = RpcMethod<Fields, Fields, never, unknown>
type Fields = Record<string, unknown>

const { createTopic, deleteTopic, alterTopicConfig, addPartitions, deleteRecords } = AdminService
const { describeTopicConfig, describePartitions, movePartition, cancelMove, transferLeader, describeQuorum } =
  AdminService
const { findCoordinator, heartbeat, commitOffsets, commitGroups, fetchOffsets, deleteOffsets, deleteGroup } =
  GroupsService
const METHODS = [
  ...[
    createTopic,
    deleteTopic,
    alterTopicConfig,
    addPartitions,
    deleteRecords,
    describeTopicConfig,
    describePartitions,
  ],
  ...[
    movePartition,
    cancelMove,
    transferLeader,
    describeQuorum,
    ProduceService.produceRecords,
    ProduceService.initProducerId,
  ],
  ...[
    FetchService.listOffsets,
    FetchService.planSplits,
    MetadataService.describeCluster,
    MetadataService.describeTopics,
  ],
  ...[findCoordinator, heartbeat, commitOffsets, commitGroups, fetchOffsets, deleteOffsets, deleteGroup],
  ...[GroupsService.listGroups, GroupsService.describeGroup, GroupsService.resetOffsets],
] as unknown as readonly AnyMethod[]

const PARTITION_COUNT_MAX = 3
const TOPIC = 'orders'

let running: { readonly broker: TestBroker; readonly client: WireClient } | null = null

async function ensureBrokerStarted(): Promise<WireClient> {
  if (running !== null) return running.client
  const broker = await startTestBroker({ settings: { 'offsets.topic.partitions': 1 } })
  running = { broker, client: new WireClient(broker.bootstrap) }
  return running.client
}

/** Builds a sample input for a method, with valid values in the fields that many methods have in common. */
function sampleOf(method: AnyMethod, index: number): Buffer {
  const builder = new RecordBatchBuilder()
  builder.append({ value: 'v' })
  const names = { topic: TOPIC, name: TOPIC, partition: 0, groupId: 'g', memberId: 'm', topics: [TOPIC] }
  const query = {
    topic: TOPIC,
    partition: 0,
    offset: 1,
    timestampMs: 5,
    startOffset: -1,
    endOffset: -1,
    targetBytes: 5,
  }
  const fields = {
    ...names,
    queries: [query],
    partitions: [],
    records: [{ value: builder.buildSync() }],
    partitionCount: 2,
  }
  const bytes = method.requestSerialize(fields as unknown as Fields) as Uint8Array
  return Buffer.concat([Buffer.of(index), bytes])
}

async function call(input: Buffer): Promise<void> {
  const client = await ensureBrokerStarted()
  const method = METHODS[(input[0] ?? 0) % METHODS.length]!
  let request: Fields
  try {
    request = method.requestDeserialize(input.subarray(1))
  } catch {
    return
  }
  const partitionCount = Number(request['partitionCount'] ?? 0)
  if (partitionCount > PARTITION_COUNT_MAX) request['partitionCount'] = PARTITION_COUNT_MAX
  for (const waitField of ['maxWaitMs', 'timeoutMs']) if (waitField in request) request[waitField] = 1
  const response = JSON.stringify(await client.call(method, request))
  if (response.includes('UNKNOWN_SERVER_ERROR'))
    throw new Error(`${method.path} responded with ${response.slice(0, 1_000)}`)
}

export const callTarget: FuzzTarget = {
  name: 'network/grpc-call',
  samples: () => METHODS.map(sampleOf),
  parse: call,
  isRefusal: (error) => error instanceof StratalogError && error.code !== 'UNKNOWN_SERVER_ERROR',
  weight: 100,
  close: async () => {
    running?.client[Symbol.dispose]()
    await running?.broker[Symbol.asyncDispose]()
    running = null
  },
}
