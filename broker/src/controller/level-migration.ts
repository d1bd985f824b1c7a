/**
 * Raises a cluster of an earlier release to {@link FEATURE_LEVEL_MIN}. The controller decides nothing else before that,
 * so only this migration and the replay of metadata see a lower level. Pure.
 */

import { joinFirst, StratalogError } from '@stratalog/proto'
import { FEATURE_LEVEL_MIN } from '../config/feature-levels.ts'
import { agreeOn, type SharedSettings, sharedValue } from '../config/shared-settings.ts'
import { TOPIC_DEFAULTS_PREFIX } from '../config/topic-config.ts'
import { EFFECTIVE_TOPIC_KEYS } from '../config/topic-config-keys.ts'
import { brokerIdsOf, type MetadataImage } from '../metadata/metadata-image.ts'
import type { ClusterIntent, MetadataRecord } from '../metadata/metadata-records.ts'
import { controllerCountBeforeLoss } from '../metadata/recovery-state.ts'
import { assignedReplicas } from '../metadata/sites.ts'
import type { Command, DecisionContext } from './commands.ts'
import { memberCountOf, newClusterIntent, TOLERANT_COUNT } from './intent.ts'
import { keysMovedRecord } from './topic-decisions.ts'

/** From this level on, a leader promotes a replica only after the controller has approved it. */
const APPROVALS_LEVEL = 3
/** From this level on, the metadata holds the desired state, and all brokers apply the same topic defaults. */
const INTENT_LEVEL = 5
/** Maximum number of topics listed for a setting. */
const LISTED_COUNT_MAX = 3

/** The commands that raise the level. A recovery cannot wait for the lost brokers' settings. */
const MIGRATING_COMMANDS: ReadonlySet<Command['type']> = new Set<Command['type']>([
  'migrate-level',
  'recover-controllers',
  'recover-partitions',
  'promote-site',
])

export function needsMigration({ clusterId, featureLevel }: MetadataImage): boolean {
  return clusterId !== null && featureLevel < FEATURE_LEVEL_MIN
}

/** Whether the command would raise the level, for which it needs `DecisionContext.grownTopicIds`. */
export function migrates(image: MetadataImage, { type }: Command): boolean {
  return needsMigration(image) && MIGRATING_COMMANDS.has(type)
}

/** Whether each broker applies its own topic defaults until the migration. */
export function hasLocalTopicDefaults({ featureLevel }: MetadataImage): boolean {
  return featureLevel < INTENT_LEVEL
}

/** Returns the records that must precede those of a command, or a retriable error if it must wait for the migration. */
export function migrationRecords(
  image: MetadataImage,
  command: Command,
  context: DecisionContext,
): MetadataRecord[] | StratalogError {
  if (!needsMigration(image) || command.type === 'barrier') return []
  const { featureLevel } = image
  const { grownTopicIds } = context
  if (!migrates(image, command) || grownTopicIds === undefined) {
    const text = `the active controller must first raise the feature level from ${featureLevel} to ${FEATURE_LEVEL_MIN}`
    return new StratalogError('NOT_ENOUGH_REPLICAS', text, { hint: 'Its log gives the reason for the delay.' })
  }
  return [
    { type: 'feature-level-raised', featureLevel: FEATURE_LEVEL_MIN },
    ...(featureLevel < INTENT_LEVEL
      ? [{ type: 'cluster-intent-changed', intent: inheritedIntent(image) } as const]
      : []),
    ...(featureLevel < APPROVALS_LEVEL ? approvalsOfMoves(image) : []),
    // Below level 6, adding partitions did not set `keys.moved`.
    ...grownTopicIds.filter((topicId) => image.topicsById.has(topicId)).map(keysMovedRecord),
  ]
}

/** The present controllers become the desired ones, so nothing changes until the cluster grows. */
function inheritedIntent(image: MetadataImage): ClusterIntent {
  const controllerCount = Math.max(image.controllers.length, controllerCountBeforeLoss(image))
  if (controllerCount === 1 && memberCountOf(image) < TOLERANT_COUNT) return newClusterIntent(1)
  return { controllerCount, spreadsControllers: false, settings: null }
}

/** The incoming replicas of the moves in progress may have become voters without an approval. */
function approvalsOfMoves({ topicsById }: MetadataImage): MetadataRecord[] {
  return [...topicsById.values()].flatMap(({ topicId, partitions }) =>
    partitions.flatMap(({ partition, target }) =>
      target === null ? [] : [{ type: 'promotion-approved', topicId, partition } as const],
    ),
  )
}

/**
 * Describes each topic default that the migration would change for a replica. Before it, each broker applies its own
 * defaults; afterwards all apply the same.
 *
 * @param files the startup settings by broker id; at least one.
 */
export function changedTopicDefaults(image: MetadataImage, files: ReadonlyMap<number, SharedSettings>): string[] {
  const sorted = [...files].sort(([left], [right]) => left - right)
  const agreed = agreeOn(
    sorted.map(([, file]) => file),
    null,
  )
  return EFFECTIVE_TOPIC_KEYS.flatMap(({ key }) => {
    const name = TOPIC_DEFAULTS_PREFIX + key
    const changedIds = sorted
      .filter(([, file]) => sharedValue(file, name) !== sharedValue(agreed, name))
      .map(([brokerId]) => brokerId)
      .filter((brokerId) => !(['all', brokerId] as const).some((scope) => image.brokerSettings.get(scope)?.has(name)))
    if (changedIds.length === 0) return []
    const topics = [...image.topicsByName.values()]
      .filter(({ configs }) => !configs.has(key))
      .filter(({ partitions }) =>
        brokerIdsOf(partitions.flatMap(assignedReplicas)).some((id) => changedIds.includes(id)),
      )
      .map((topic) => topic.name)
    if (topics.length === 0) return []
    const values = sorted.map(([brokerId, file]) => `${sharedValue(file, name) || 'empty'} on broker ${brokerId}`)
    return `${name} is ${values.join(', ')}, and applies to ${joinFirst(topics.sort(), LISTED_COUNT_MAX)}`
  })
}
