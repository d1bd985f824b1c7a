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

type EnsureCommand = CommandOf<'ensure-offsets-topic' | 'ensure-transactions-topic' | 'ensure-schemas-topic'>

function specOf(
  command: EnsureCommand,
): [name: string, partitionCount: number, configs: Readonly<Record<string, string>>] {
  switch (command.type) {
    case 'ensure-offsets-topic':
      return [OFFSETS_TOPIC, command.partitionCount, OFFSETS_TOPIC_CONFIGS]
    case 'ensure-transactions-topic':
      return [TRANSACTIONS_TOPIC, TRANSACTIONS_PARTITION_COUNT, TRANSACTIONS_TOPIC_CONFIGS]
    case 'ensure-schemas-topic':
      return [SCHEMAS_TOPIC, 1, SCHEMAS_TOPIC_CONFIGS]
  }
}

/** Creates the topic unless it exists. Result: topicId. */
export function decideEnsureTopic(image: MetadataImage, command: EnsureCommand, context: DecisionContext): Decision {
  const [name, partitionCount, configs] = specOf(command)
  const existing = image.topicsByName.get(name)
  if (existing !== undefined) return accepted([], { topicId: existing.topicId })
  const spec = { name, from: 0, to: partitionCount, replicationFactor: internalReplicaCount(image), isDefault: true }
  const partitions = checkPartitionCount(name, partitionCount) ?? newPartitions(image, null, spec, context)
  if (partitions instanceof StratalogError) return partitions
  const topicId = context.newTopicId()
  return accepted([{ type: 'topic-created', name, topicId, partitions, configs }], { topicId })
}
