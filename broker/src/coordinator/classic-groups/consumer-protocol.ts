/**
 * Reads and writes the consumer protocol that is embedded in the metadata and assignments of classic groups. The broker
 * needs it to describe groups, and to serve classic members of groups that use server-side assignment. Other protocol
 * types, such as `connect`, stay opaque.
 *
 * The format starts with a two-byte version. New versions only append fields, so an unknown version is read as the
 * latest known version.
 */
import { type Draft, KafkaMessageError, KafkaReader, KafkaWriter, type MessageType } from '@stratalog/kafka'
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from '@stratalog/kafka/records'
import { type Assignment, assignmentOf, EMPTY_ASSIGNMENT } from '../consumer-groups/assignment.ts'
import type { TopicCatalog } from '../consumer-groups/topic-catalog.ts'
import type { ClassicGroup } from './classic-group.ts'
import type { ClassicProtocol } from './classic-value.ts'

export const CONSUMER_PROTOCOL = 'consumer'

export interface ConsumerSubscription {
  readonly version: number
  readonly topics: readonly string[]
  /** The partitions that the member keeps during a rebalance. Partitions of unknown topics are omitted. */
  readonly owned: Assignment
  /**
   * The generation in which the member received `owned`; -1 when unknown. The group leader ignores `owned` if the
   * member has missed a later generation.
   */
  readonly generation: number
  /** Empty when unknown. */
  readonly rack: string
}

/** Returns null if the bytes are not a consumer subscription. */
export function readSubscription(metadata: Buffer, topics: TopicCatalog): ConsumerSubscription | null {
  const read = readVersioned(ConsumerProtocolSubscription, metadata)
  if (read === null) return null
  const { message, version } = read
  const owned = partitionsOf(message.ownedPartitions, topics)
  return { version, topics: message.topics, owned, generation: message.generationId, rack: message.rackId ?? '' }
}

/** Whether any member reads the topic. If the members are not consumers, they are assumed to read every topic. */
export function isReadByClassicGroup(
  { members, protocolType }: ClassicGroup,
  topic: string,
  topics: TopicCatalog,
): boolean {
  if (protocolType !== CONSUMER_PROTOCOL) return members.size > 0
  return [...members.values()].some(({ value }) => subscriptionIn(value.protocols, topics)?.topics.includes(topic))
}

/**
 * Reads a member's subscription from the first of its protocols, which all carry the same subscription. Returns null if
 * the member is not a consumer.
 */
export function subscriptionIn(
  protocols: readonly ClassicProtocol[],
  topics: TopicCatalog,
): ConsumerSubscription | null {
  const [first] = protocols
  return first === undefined ? null : readSubscription(first.metadata, topics)
}

/** Whether the bytes are a consumer assignment. A member that the leader has omitted has an empty one. */
export function isConsumerAssignment(assignment: Buffer): boolean {
  return assignment.length === 0 || readVersioned(ConsumerProtocolAssignment, assignment) !== null
}

/** Returns the assigned partitions of existing topics; empty if the bytes are not a consumer assignment. */
export function readAssignment(assignment: Buffer, topics: TopicCatalog): Assignment {
  const read = readVersioned(ConsumerProtocolAssignment, assignment)
  return read === null ? EMPTY_ASSIGNMENT : partitionsOf(read.message.assignedPartitions, topics)
}

/**
 * Encodes an assignment.
 * @param version the version of the member's subscription.
 */
export function writeAssignment(assignment: Assignment, version: number, topics: TopicCatalog): Buffer {
  const message = { assignedPartitions: namedPartitions(assignment, topics), userData: null }
  return writeVersioned(ConsumerProtocolAssignment, message, version)
}

export function writeSubscription(subscription: ConsumerSubscription, topics: TopicCatalog): Buffer {
  const { version, owned, generation, rack } = subscription
  const message = {
    topics: subscription.topics,
    userData: null,
    ownedPartitions: namedPartitions(owned, topics),
    generationId: generation,
    rackId: rack === '' ? null : rack,
  }
  return writeVersioned(ConsumerProtocolSubscription, message, version)
}

function writeVersioned<Message>(type: MessageType<Message>, message: Draft<Message>, version: number): Buffer {
  const supportedVersion = Math.min(version, type.versions[1])
  const writer = new KafkaWriter()
  writer.int16(supportedVersion)
  type.write(writer, supportedVersion, message)
  return Buffer.concat(writer.finish())
}

function namedPartitions(
  assignment: Assignment,
  { byId }: TopicCatalog,
): { readonly topic: string; readonly partitions: readonly number[] }[] {
  return [...assignment].flatMap(([topicId, partitions]) => {
    const topic = byId.get(topicId)?.name
    return topic === undefined ? [] : [{ topic, partitions }]
  })
}

function readVersioned<Message>(
  type: MessageType<Message>,
  bytes: Buffer,
): { readonly message: Message; readonly version: number } | null {
  if (bytes.length === 0) return null
  try {
    const reader = new KafkaReader(bytes)
    const version = reader.int16()
    if (version < 0) return null
    return { message: type.read(reader, Math.min(version, type.versions[1])), version }
  } catch (error) {
    if (error instanceof KafkaMessageError) return null
    throw error
  }
}

function partitionsOf(
  named: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  { byName }: TopicCatalog,
): Assignment {
  return assignmentOf(
    named.flatMap(({ topic, partitions }) => {
      const known = byName.get(topic)
      return known === undefined ? [] : [[known.topicId, partitions.filter((partition) => partition >= 0)] as const]
    }),
  )
}
