/**
 * Controller decisions that create the internal topics of the coordinators (groups, transactions, schemas). The
 * functions return metadata records and have no side effects.
 */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { OFFSETS_TOPIC, OFFSETS_TOPIC_CONFIGS } from '../metadata/offsets-topic.ts'
import { SCHEMAS_TOPIC, SCHEMAS_TOPIC_CONFIGS } from '../metadata/schemas-topic.ts'
import {
  TRANSACTIONS_PARTITION_COUNT,
  TRANSACTIONS_TOPIC,
  TRANSACTIONS_TOPIC_CONFIGS,
} from '../metadata/transactions-topic.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'
import { internalReplicaCount } from './intent.ts'
import { newPartitions } from './new-partitions.ts'
import { checkPartitionCount } from './topic-decisions.ts'

interface CoordinatorTopic {
  readonly name: string
  readonly partitionCount: number
  readonly configs: Readonly<Record<string, string>>
}

export function decideEnsureOffsetsTopic(
  image: MetadataImage,
  { partitionCount }: CommandOf<'ensure-offsets-topic'>,
  context: DecisionContext,
): Decision {
  return ensureTopic(image, { name: OFFSETS_TOPIC, partitionCount, configs: OFFSETS_TOPIC_CONFIGS }, context)
}

export function decideEnsureTransactionsTopic(
  image: MetadataImage,
  _: CommandOf<'ensure-transactions-topic'>,
  context: DecisionContext,
): Decision {
  const partitionCount = TRANSACTIONS_PARTITION_COUNT
  return ensureTopic(image, { name: TRANSACTIONS_TOPIC, partitionCount, configs: TRANSACTIONS_TOPIC_CONFIGS }, context)
}

export function decideEnsureSchemasTopic(
  image: MetadataImage,
  _: CommandOf<'ensure-schemas-topic'>,
  context: DecisionContext,
): Decision {
  return ensureTopic(image, { name: SCHEMAS_TOPIC, partitionCount: 1, configs: SCHEMAS_TOPIC_CONFIGS }, context)
}

/** Creates the topic unless it exists. Result: topicId. */
function ensureTopic(
  image: MetadataImage,
  { name, partitionCount, configs }: CoordinatorTopic,
  context: DecisionContext,
): Decision {
  const existing = image.topicsByName.get(name)
  if (existing !== undefined) return accepted([], { topicId: existing.topicId })
  const spec = { name, from: 0, to: partitionCount, replicationFactor: internalReplicaCount(image), isDefault: true }
  const partitions = checkPartitionCount(name, partitionCount) ?? newPartitions(image, null, spec, context)
  if (partitions instanceof StratalogError) return partitions
  const topicId = context.newTopicId()
  return accepted([{ type: 'topic-created', name, topicId, partitions, configs }], { topicId })
}
