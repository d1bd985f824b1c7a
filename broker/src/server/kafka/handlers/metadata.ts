/** Metadata, DescribeCluster and DescribeTopicPartitions: broker addresses and partition locations. */

import {
  DescribeCluster,
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  DescribeTopicPartitions,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponse,
  type Draft,
  EncodedOnce,
  KAFKA_ERRORS,
  KafkaWriter,
  Metadata,
  type MetadataRequest,
  type MetadataResponse,
  NO_UUID,
} from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { LoopSlices } from '../../../runtime/loop-slices.ts'
import type { ClientServices } from '../../../service/client-services.ts'
import type { LocatedPartition, LocatedTopic } from '../../../service/topics/located-topics.ts'
import type { ClusterMember, TopicReference } from '../../../service/topics/topic-locator.ts'
import { authorizedOperations, clusterOperations, OPERATIONS_OMITTED } from '../authorized-operations.ts'
import { metadataErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'

type ResponseTopic = Draft<MetadataResponse['topics'][number]>
type ResponsePartition = ReturnType<typeof partitionMessage>

/** The locator returns the same object while a topic is unchanged, so its encoding is reused. */
const PARTITION_MESSAGES = new WeakMap<LocatedTopic, EncodedOnce<ResponsePartition>>()

/** Connections that have received a broker list without this broker. */
const REDIRECTED_CONNECTIONS = new WeakSet<KafkaContext['connection']>()

/** The first Metadata version in which topics can be requested by id. */
const TOPIC_IDS_VERSION_MIN = 12
/** The DescribeCluster endpoint type for brokers, the only one that is supported. */
const BROKER_ENDPOINT_TYPE = 1

const NO_BROKERS: readonly number[] = []

/** Maximum number of partitions in a DescribeTopicPartitions response. */
const PARTITION_COUNT_MAX = 2000

export function metadataHandlers(services: ClientServices): readonly KafkaHandler[] {
  return [
    kafkaHandler(Metadata, [0, 13], (context, request) => metadata(services, context, request)),
    kafkaHandler(DescribeCluster, [0, 2], (context, request) => describeCluster(services, context, request)),
    kafkaHandler(DescribeTopicPartitions, [0, 0], (context, request) => describePartitions(services, context, request)),
  ]
}

async function metadata(
  { locator, access }: ClientServices,
  context: KafkaContext,
  request: MetadataRequest,
): Promise<Draft<MetadataResponse>> {
  locator.assertReachesActiveSite()
  const { topics: requested, includeTopicAuthorizedOperations, includeClusterAuthorizedOperations } = request
  const operationsOn = (name: string): number =>
    includeTopicAuthorizedOperations ? authorizedOperations(access, context, 'topic', name) : OPERATIONS_OMITTED
  const isForAllTopics = requested === null || (context.apiVersion === 0 && requested.length === 0)
  const references = isForAllTopics ? [] : distinct(requested.map((topic) => referenceOf(topic, context.apiVersion)))
  const topics = isForAllTopics
    ? await locator.all(context)
    : await locator.find(context, references, request.allowAutoTopicCreation)
  const slices = new LoopSlices()
  const messages: ResponseTopic[] = []
  for (const [index, topic] of topics.entries()) {
    const isError = isStratalogError(topic)
    const turn = slices.take(
      isError || PARTITION_MESSAGES.get(topic)?.has(context.apiVersion) ? 1 : topic.partitions.length,
    )
    if (turn !== null) await turn
    if (isError) messages.push(topicErrorMessage(references[index]!, topic, operationsOn))
    else
      messages.push({ ...topicMessage(topic, operationsOn), partitions: encodedPartitions(topic, context.apiVersion) })
  }
  // Read the brokers after the topics, so that the list includes every leader.
  const { brokers, brokerId: ownId, clusterId, controllerId } = locator.members(context)
  // If this broker is cut off from the majority, also list the brokers that appear to be down. Clients forget unlisted
  // brokers, so they would otherwise be left with only this broker.
  const active = brokers.filter(({ isStandby }) => !isStandby)
  const isCutOff = 2 * active.filter(({ isUp }) => isUp).length < active.length
  const reachable = brokers.filter(({ isUp }) => isUp || isCutOff)
  const listed = withoutDiskFaults(reachable, topics, controllerId)
  if (!listed.some(({ brokerId }) => brokerId === ownId)) closeOnRepeatedMiss(context, topics)
  return {
    brokers: listed.map(({ brokerId, host, port, rack }) => ({
      nodeId: brokerId,
      host,
      port,
      rack: rack || null,
    })),
    clusterId,
    controllerId,
    topics: messages,
    ...(includeClusterAuthorizedOperations ? { clusterAuthorizedOperations: clusterOperations(access, context) } : {}),
  }
}

/**
 * Omits the brokers with a disk fault that the client does not need. Their metadata may be outdated, and a client keeps
 * asking a listed broker for as long as its connection is open.
 */
function withoutDiskFaults(
  brokers: readonly ClusterMember[],
  topics: readonly (LocatedTopic | StratalogError)[],
  controllerId: number,
): readonly ClusterMember[] {
  if (!brokers.some(({ hasDiskFault }) => hasDiskFault) || brokers.every(({ hasDiskFault }) => hasDiskFault))
    return brokers
  const leaderIds = new Set(
    topics.flatMap((topic) => (isStratalogError(topic) ? [] : topic.partitions.map(({ leaderId }) => leaderId))),
  )
  return brokers.filter(
    ({ brokerId, hasDiskFault }) => !hasDiskFault || brokerId === controllerId || leaderIds.has(brokerId),
  )
}

/**
 * Closes the connection, by throwing, if the client asks again for a topic that this broker cannot know. It has been
 * told the other brokers, but librdkafka keeps asking the one to which it is connected.
 */
function closeOnRepeatedMiss({ connection }: KafkaContext, topics: readonly (LocatedTopic | StratalogError)[]): void {
  // An attempt to create the topic fails with the second code.
  const error = topics.find(
    (topic) => isStratalogError(topic, 'BROKER_NOT_AVAILABLE') || isStratalogError(topic, 'NOT_CONTROLLER'),
  )
  if (error !== undefined && REDIRECTED_CONNECTIONS.has(connection)) throw error
  REDIRECTED_CONNECTIONS.add(connection)
}

function distinct(references: readonly TopicReference[]): TopicReference[] {
  const keyOf = (reference: TopicReference): string =>
    'name' in reference ? `name ${reference.name}` : reference.topicId
  return [...new Map(references.map((reference) => [keyOf(reference), reference])).values()]
}

function referenceOf(
  { name, topicId }: { readonly name: string | null; readonly topicId: string },
  version: number,
): TopicReference {
  return version >= TOPIC_IDS_VERSION_MIN && topicId !== NO_UUID ? { topicId } : { name: name ?? '' }
}

/** @param operationsOn returns the client's authorized operations on a topic. */
function topicErrorMessage(
  reference: TopicReference,
  error: StratalogError,
  operationsOn: (name: string) => number,
): ResponseTopic {
  const errorCode = metadataErrorCode(error)
  if (!('name' in reference)) return { errorCode, name: null, ...reference }
  const { name } = reference
  if (errorCode === KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED) return { errorCode, name }
  return { errorCode, name, topicAuthorizedOperations: operationsOn(name) }
}

function topicMessage(
  { name, topicId, isInternal }: LocatedTopic,
  operationsOn: (name: string) => number,
): ResponseTopic {
  return { name, topicId, isInternal, topicAuthorizedOperations: operationsOn(name) }
}

/** Encodes the partitions now, because the response is encoded in a single turn of the event loop. */
function encodedPartitions(topic: LocatedTopic, version: number): EncodedOnce<ResponsePartition> {
  const partitions = PARTITION_MESSAGES.get(topic) ?? new EncodedOnce(topic.partitions.map(partitionMessage))
  PARTITION_MESSAGES.set(topic, partitions)
  if (!partitions.has(version))
    Metadata.response.write(new KafkaWriter(), version, { topics: [{ name: '', partitions }] })
  return partitions
}

/** The fields that Metadata and DescribeTopicPartitions have in common. */
function partitionMessage({ partition, leaderId, leaderEpoch, replicas, ...located }: LocatedPartition) {
  const { liveReplicas, inSyncReplicas } = located
  return {
    errorCode: leaderId === null ? KAFKA_ERRORS.LEADER_NOT_AVAILABLE : KAFKA_ERRORS.NONE,
    partitionIndex: partition,
    leaderId: leaderId ?? -1,
    leaderEpoch,
    replicaNodes: replicas,
    isrNodes: inSyncReplicas,
    offlineReplicas:
      liveReplicas === replicas ? NO_BROKERS : replicas.filter((brokerId) => !liveReplicas.includes(brokerId)),
  }
}

function describeCluster(
  { locator, access }: ClientServices,
  context: KafkaContext,
  { endpointType, includeClusterAuthorizedOperations, includeFencedBrokers }: DescribeClusterRequest,
): Draft<DescribeClusterResponse> {
  if (endpointType !== BROKER_ENDPOINT_TYPE) {
    const errorMessage = 'controller endpoints are not supported; clients connect to brokers only'
    return { errorCode: KAFKA_ERRORS.MISMATCHED_ENDPOINT_TYPE, errorMessage }
  }
  const { brokers, clusterId, controllerId } = locator.members(context)
  return {
    clusterId,
    controllerId,
    brokers: brokers
      .filter(({ isUp }) => isUp || includeFencedBrokers)
      .map(({ brokerId, host, port, rack, isUp }) => {
        return { brokerId, host, port, rack: rack || null, ...(isUp ? {} : { isFenced: true }) }
      }),
    clusterAuthorizedOperations: includeClusterAuthorizedOperations
      ? clusterOperations(access, context)
      : OPERATIONS_OMITTED,
  }
}

async function describePartitions(
  { locator, access }: ClientServices,
  context: KafkaContext,
  { topics: requested, cursor, responsePartitionLimit }: DescribeTopicPartitionsRequest,
): Promise<Draft<DescribeTopicPartitionsResponse>> {
  const names = (requested.length === 0 ? await locator.all(context) : requested).map(({ name }) => name)
  const ordered = [...new Set(names)].sort().filter((name) => cursor === null || name >= cursor.topicName)
  const limit = Math.min(Math.max(1, responsePartitionLimit), PARTITION_COUNT_MAX)
  const references = ordered.map((name) => ({ name }))
  const page = pageOf(await locator.find(context, references, false), ordered, cursor, limit)
  const operationsOn = (name: string): number => authorizedOperations(access, context, 'topic', name)
  return {
    topics: page.topics.map(({ name, topic, partitions }) => {
      if (isStratalogError(topic)) return topicErrorMessage({ name }, topic, () => OPERATIONS_OMITTED)
      return {
        ...topicMessage(topic, operationsOn),
        partitions: partitions.map((partition) => ({
          ...partitionMessage(partition),
          eligibleLeaderReplicas: [],
          lastKnownElr: [],
        })),
      }
    }),
    nextCursor: page.next,
  }
}

type Cursor = NonNullable<DescribeTopicPartitionsRequest['cursor']>

interface Page {
  readonly topics: readonly PageTopic[]
  /** Where the next page begins; null after the last. */
  readonly next: Cursor | null
}

interface PageTopic {
  readonly name: string
  readonly topic: LocatedTopic | StratalogError
  readonly partitions: readonly LocatedPartition[]
}

/**
 * Returns up to `limit` partitions, starting at the cursor.
 * @param names the topics' names, in the same order.
 */
function pageOf(
  topics: readonly (LocatedTopic | StratalogError)[],
  names: readonly string[],
  cursor: Cursor | null,
  limit: number,
): Page {
  const pageTopics: PageTopic[] = []
  let remainingCount = limit
  for (const [index, topic] of topics.entries()) {
    const name = names[index]!
    if (remainingCount === 0) return { topics: pageTopics, next: { topicName: name, partitionIndex: 0 } }
    const first = name === cursor?.topicName ? Math.max(0, cursor.partitionIndex) : 0
    const remainingPartitions = isStratalogError(topic) ? [] : topic.partitions.slice(first)
    const partitions = remainingPartitions.slice(0, remainingCount)
    pageTopics.push({ name, topic, partitions })
    if (partitions.length < remainingPartitions.length) {
      return { topics: pageTopics, next: { topicName: name, partitionIndex: first + partitions.length } }
    }
    remainingCount -= partitions.length
  }
  return { topics: pageTopics, next: null }
}
