/** Replica placement, leadership and disk usage: reassignments, ElectLeaders, log directories and DescribeQuorum. */

import { resolve } from 'node:path'
import {
  AlterPartitionReassignments,
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponse,
  AlterReplicaLogDirs,
  type AlterReplicaLogDirsRequest,
  type AlterReplicaLogDirsResponse,
  DescribeLogDirs,
  type DescribeLogDirsRequest,
  type DescribeLogDirsResponse,
  DescribeQuorum,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
  type Draft,
  ElectLeaders,
  type ElectLeadersRequest,
  type ElectLeadersResponse,
  KAFKA_ERRORS,
  ListPartitionReassignments,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
  NO_UUID,
} from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { PartitionName } from '../../../service/cluster/cluster-api.ts'
import type { QuorumMember, ReplicaApi } from '../../../service/cluster/replica-api.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { mapItemResults, orAuthorizationError, outcomeFields, topLevelError } from '../item-results.ts'

type ErrorCodeOf = (path: string, topic: string, partition: number) => number

/** Election types of ElectLeaders: preferred (the first replica) or unclean (any replica). */
const PREFERRED = 0
const UNCLEAN = 1
/** From this version on ElectLeaders has a top-level error. */
const TOP_LEVEL_ERROR_VERSION_MIN = 1
/** The only partition that DescribeQuorum supports. */
const METADATA_PARTITION = { topic: '__cluster_metadata', partition: 0 }

export function replicaHandlers(services: ClientServices): readonly KafkaHandler[] {
  const { replicas } = services
  return [
    kafkaHandler(ListPartitionReassignments, [0, 0], (context, request) =>
      orAuthorizationError(() => listReassignments(replicas, context, request)),
    ),
    kafkaHandler(AlterPartitionReassignments, [0, 1], (context, request) =>
      alterReassignments(services, context, request),
    ),
    kafkaHandler(ElectLeaders, [0, 2], async (context, request) => {
      const response = await orAuthorizationError(() => electLeaders(replicas, context, request))
      return context.apiVersion >= TOP_LEVEL_ERROR_VERSION_MIN
        ? response
        : { ...response, errorCode: KAFKA_ERRORS.NONE }
    }),
    kafkaHandler(DescribeLogDirs, [1, 5], (context, request) =>
      orAuthorizationError(() => describeLogDirs(replicas, context, request)),
    ),
    kafkaHandler(DescribeQuorum, [0, 2], (context, request) =>
      orAuthorizationError(() => describeQuorum(replicas, context, request)),
    ),
    kafkaHandler(AlterReplicaLogDirs, [1, 2], (context, request) =>
      alterLogDirs(request, errorCodeResolver(replicas, context)),
    ),
  ]
}

function listReassignments(
  replicas: ReplicaApi,
  context: KafkaContext,
  { topics }: ListPartitionReassignmentsRequest,
): Draft<ListPartitionReassignmentsResponse> {
  const requested =
    topics?.flatMap(({ name, partitionIndexes }) =>
      partitionIndexes.map((partition) => ({ topic: name, partition })),
    ) ?? null
  const moves = replicas.moves(context, requested)
  return {
    errorMessage: null,
    topics: groupByTopic(moves, (name, partitions) => ({
      name,
      partitions: partitions.map(({ partition, replicas: currentReplicas, targetReplicas }) => {
        const removingReplicas = currentReplicas.filter((brokerId) => !targetReplicas.includes(brokerId))
        return {
          partitionIndex: partition,
          replicas: [...targetReplicas, ...removingReplicas],
          addingReplicas: targetReplicas.filter((brokerId) => !currentReplicas.includes(brokerId)),
          removingReplicas,
        }
      }),
    })),
  }
}

async function alterReassignments(
  { cluster }: ClientServices,
  context: KafkaContext,
  { topics, allowReplicationFactorChange }: AlterPartitionReassignmentsRequest,
): Promise<Draft<AlterPartitionReassignmentsResponse>> {
  const wanted = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, replicas }) => ({ topic: name, partition: partitionIndex, replicas })),
  )
  const results = await mapItemResults(
    wanted,
    async ({ topic, partition, replicas }) => {
      if (replicas === null) await cluster.cancelMove(context, { topic, partition }, '')
      else {
        const keepsReplicaCount = !allowReplicationFactorChange
        const move = { topic, partition, replicas: [...replicas], validateOnly: false, keepsReplicaCount }
        await cluster.movePartition(context, move)
      }
      return { topic, partition, error: null }
    },
    ({ topic, partition }, error) => ({ topic, partition, error }),
  )
  return {
    errorMessage: null,
    ...topLevelError(results),
    allowReplicationFactorChange,
    responses: groupByTopic(results, (name, partitions) => ({
      name,
      partitions: partitions.map(({ partition, error }) => ({
        partitionIndex: partition,
        ...outcomeFields(error),
      })),
    })),
  }
}

interface Election extends PartitionName {
  readonly error: StratalogError | null
  readonly isNeeded: boolean
}

async function electLeaders(
  replicas: ReplicaApi,
  context: KafkaContext,
  { electionType, topicPartitions }: ElectLeadersRequest,
): Promise<Draft<ElectLeadersResponse>> {
  if (electionType !== PREFERRED && electionType !== UNCLEAN) return { errorCode: KAFKA_ERRORS.INVALID_REQUEST }
  const requested = topicPartitions?.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
  const elections = await mapItemResults(
    requested ?? replicas.electablePartitions(context),
    async (name): Promise<Election> => {
      if (electionType === PREFERRED) {
        return { ...name, isNeeded: await replicas.electPreferredLeader(context, name), error: null }
      }
      await replicas.assertHasLeader(context, name)
      return { ...name, isNeeded: false, error: null }
    },
    (name, error): Election => ({ ...name, isNeeded: true, error }),
  )
  return {
    ...topLevelError(elections),
    replicaElectionResults: groupByTopic(elections, (topic, partitions) => ({
      topic,
      // If the request names no partitions, the response lists only the partitions that needed an election.
      partitionResult: partitions
        .filter(({ isNeeded }) => isNeeded || requested !== undefined)
        .map(({ partition, ...election }) => ({ partitionId: partition, ...electionResult(election) })),
    })),
  }
}

function electionResult({ error, isNeeded }: Pick<Election, 'error' | 'isNeeded'>) {
  if (isNeeded || error !== null) {
    const fields = outcomeFields(error)
    if (!isStratalogError(error, 'INELIGIBLE_REPLICA')) return fields
    return { ...fields, errorCode: KAFKA_ERRORS.PREFERRED_LEADER_NOT_AVAILABLE }
  }
  return { errorCode: KAFKA_ERRORS.ELECTION_NOT_NEEDED, errorMessage: 'The partition already has that leader.' }
}

function describeLogDirs(
  replicas: ReplicaApi,
  context: KafkaContext,
  { topics }: DescribeLogDirsRequest,
): Draft<DescribeLogDirsResponse> {
  const wanted = topics && new Map(topics.map(({ topic, partitions }) => [topic, new Set(partitions)]))
  const { path, disk, partitions } = replicas.logDirectory(context)
  const stored = partitions.filter(({ topic, partition }) => wanted === null || wanted.get(topic)?.has(partition))
  return {
    results: [
      {
        logDir: path,
        topics: groupByTopic(stored, (name, storedPartitions) => ({
          name,
          partitions: storedPartitions.map(({ partition, logBytes, lagOffsets }) => {
            return { partitionIndex: partition, partitionSize: logBytes, offsetLag: lagOffsets }
          }),
        })),
        ...(disk === null ? {} : { totalBytes: disk.totalBytes, usableBytes: disk.freeBytes }),
      },
    ],
  }
}

async function describeQuorum(
  replicas: ReplicaApi,
  context: KafkaContext,
  { topics }: DescribeQuorumRequest,
): Promise<Draft<DescribeQuorumResponse>> {
  const requested = topics.flatMap(({ topicName, partitions }) => {
    return partitions.map(({ partitionIndex }) => ({ topic: topicName, partition: partitionIndex }))
  })
  const unsupported = requested.filter(
    ({ topic, partition }) => topic !== METADATA_PARTITION.topic || partition !== METADATA_PARTITION.partition,
  )
  if (unsupported.length > 0) return { topics: groupByTopic(unsupported, noQuorumResult) }
  const { leaderId, leaderEpoch, highWatermark, voters, learners, endpoints } = await replicas.quorum(context)
  const includesDirectoryIds = context.apiVersion >= 2
  const partition = {
    partitionIndex: METADATA_PARTITION.partition,
    leaderId: leaderId ?? -1,
    leaderEpoch,
    highWatermark,
    currentVoters: voters.map((member) => memberMessage(member, includesDirectoryIds)),
    observers: learners.map((member) => memberMessage(member, includesDirectoryIds)),
  }
  const nodes = endpoints.map(({ brokerId, host, port }) => {
    return { nodeId: brokerId, listeners: [{ name: 'PEER', host, port }] }
  })
  return {
    topics: [{ topicName: METADATA_PARTITION.topic, partitions: [partition] }],
    ...(includesDirectoryIds ? { nodes } : {}),
  }
}

function noQuorumResult(topicName: string, partitions: readonly PartitionName[]) {
  const errorCode = KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION
  const errorMessage = `only ${METADATA_PARTITION.topic}-${METADATA_PARTITION.partition} has a quorum of its own`
  return {
    topicName,
    partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, errorCode, errorMessage })),
  }
}

function memberMessage(member: QuorumMember, includesDirectoryId: boolean) {
  const { brokerId, directoryId, logEndOffset, lastResponseAtMs, caughtUpAtMs } = member
  const digits = directoryId.replaceAll('-', '')
  return {
    replicaId: brokerId,
    ...(includesDirectoryId ? { replicaDirectoryId: /^[0-9a-f]{32}$/.test(digits) ? digits : NO_UUID } : {}),
    logEndOffset: logEndOffset ?? -1,
    lastFetchTimestamp: lastResponseAtMs ?? -1,
    lastCaughtUpTimestamp: caughtUpAtMs ?? -1,
  }
}

function groupByTopic<Item extends PartitionName, Message>(
  items: readonly Item[],
  message: (topic: string, partitions: readonly Item[]) => Message,
): Message[] {
  return [...Map.groupBy(items, ({ topic }) => topic)].map(([topic, partitions]) => message(topic, partitions))
}

function errorCodeResolver(replicas: ReplicaApi, context: KafkaContext): ErrorCodeOf {
  try {
    const directory = replicas.directoryForMoves(context)
    const stored = new Set(directory.partitions.map(({ topic, partition }) => `${topic}/${partition}`))
    const matches = new Map<string, boolean>()
    return (path, topic, partition) => {
      if (!matches.getOrInsertComputed(path, () => resolve(path) === resolve(directory.path)))
        return KAFKA_ERRORS.LOG_DIR_NOT_FOUND
      // Kafka's tool retries this error until a reassignment has created the replica.
      return stored.has(`${topic}/${partition}`) ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.REPLICA_NOT_AVAILABLE
    }
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    return () => KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED
  }
}

/** `kafka-reassign-partitions` sends AlterReplicaLogDirs for a plan that names log directories. */
function alterLogDirs(
  { dirs }: AlterReplicaLogDirsRequest,
  errorCodeOf: ErrorCodeOf,
): Draft<AlterReplicaLogDirsResponse> {
  const results = dirs.flatMap(({ path, topics }) =>
    topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        errorCode: errorCodeOf(path, name, partitionIndex),
      })),
    })),
  )
  return { results }
}
