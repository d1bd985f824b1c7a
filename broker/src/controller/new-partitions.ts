/** Places new partitions, and gives them their intent. Pure. */

import { pluralize, StratalogError } from '@stratalog/proto'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import type { PartitionIntent, PartitionRecord } from '../metadata/metadata-records.ts'
import { newPartition } from '../metadata/metadata-records.ts'
import { inActiveSite } from '../metadata/sites.ts'
import type { Assignments, DecisionContext } from './commands.ts'
import { quorumOf } from './commands.ts'
import { memberCountOf } from './intent.ts'
import { checkBrokerIds } from './move-decisions.ts'
import { ReplicaPlacer } from './placement.ts'
import { withInitialStandbys } from './sites/standby-placement.ts'

export interface NewPartitionsSpec {
  /** The topic's name. */
  readonly name: string
  /** Partitions [from, to). */
  readonly from: number
  readonly to: number
  readonly replicationFactor: number
  /** Whether nobody has chosen the factor, so that it follows the cluster's size. */
  readonly isDefault: boolean
  /** Whether the partitions may begin with less than a majority of their replicas. Default: if the factor is a default. */
  readonly mayLackReplicas?: boolean
  readonly assignments?: Assignments | undefined
}

/**
 * Places new partitions on the brokers that the client assigned, or else on brokers that the placer chooses.
 * @param topic the topic that they are added to; null for a new one.
 */
export function newPartitions(
  image: MetadataImage,
  topic: TopicImage | null,
  spec: NewPartitionsSpec,
  context: DecisionContext,
): readonly PartitionRecord[] | StratalogError {
  const { from, replicationFactor, isDefault, assignments } = spec
  const brokerIds =
    assignments === undefined
      ? chooseBrokers(image, topic, spec, context)
      : (checkAssignments(image, spec, assignments, context) ?? assignments)
  if (brokerIds instanceof StratalogError) return brokerIds
  const intent: PartitionIntent =
    assignments === undefined
      ? { replicationFactor: isDefault ? 0 : replicationFactor, placement: 'spread' }
      : { replicationFactor, placement: 'manual' }
  const partitions = brokerIds.map((ids, index) => ({
    ...newPartition(from + index, ids),
    ...(ids.length < replicationFactor && { wantedReplicaCount: replicationFactor }),
    ...intent,
  }))
  return withInitialStandbys(image, topic, partitions, context)
}

/** A partition gets fewer replicas than its factor only if no majority of them would be up, or a member has never been. */
function chooseBrokers(
  image: MetadataImage,
  topic: TopicImage | null,
  { name, from, to, replicationFactor: factor, isDefault, mayLackReplicas }: NewPartitionsSpec,
  context: DecisionContext,
): Assignments | StratalogError {
  const placer = ReplicaPlacer.onMembers(image, context)
  const { candidateCount, liveCount } = placer
  const memberCount = memberCountOf(image)
  const invalid = (text: string): StratalogError =>
    new StratalogError('INVALID_REPLICATION_FACTOR', `replication factor is ${factor}; ${text}`, { topic: name })
  const isStrict = !isDefault && !mayLackReplicas
  if (isStrict && !(Number.isInteger(factor) && factor >= 1 && factor <= memberCount))
    return invalid(`it must be 1 to ${memberCount}, the number of brokers${inActiveSite(image)}`)
  const neededCount = isStrict ? quorumOf(factor) : 1
  if (liveCount < neededCount)
    return invalid(
      `${pluralize(neededCount, 'broker')} must be up and not drained; available: ${liveCount} of ${memberCount}`,
    )
  const possibleCount = Math.min(factor, candidateCount)
  const count = liveCount >= quorumOf(possibleCount) ? possibleCount : liveCount
  if (topic !== null) placer.beginTopic(topic)
  return Array.from({ length: to - from }, () => placer.place(count))
}

function checkAssignments(
  image: MetadataImage,
  { name, from, to, replicationFactor }: NewPartitionsSpec,
  assignments: Assignments,
  context: DecisionContext,
): StratalogError | null {
  if (assignments.length !== to - from) {
    const text = `expected replica assignments for ${to - from} new partitions, got ${assignments.length}`
    return new StratalogError('INVALID_REPLICA_ASSIGNMENT', text, { topic: name })
  }
  for (const [i, brokerIds] of assignments.entries()) {
    const where = { topic: name, partition: from + i }
    const upCount = brokerIds.flatMap((id) => image.brokers.get(id) ?? []).filter(context.isBrokerUp).length
    const isBrokerUp = upCount >= quorumOf(brokerIds.length) ? () => true : context.isBrokerUp
    const error = checkBrokerIds(image, newPartition(where.partition, []), brokerIds, where, { ...context, isBrokerUp })
    if (error !== null) return error
    if (brokerIds.length === replicationFactor) continue
    const text = `${name}-${where.partition} would have ${brokerIds.length} replicas, but the topic's other partitions have ${replicationFactor}`
    return new StratalogError('INVALID_REPLICA_ASSIGNMENT', text, where)
  }
  return null
}
