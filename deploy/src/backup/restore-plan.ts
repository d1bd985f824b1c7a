/** Plans a restore: selects which contents of a backup are restored, and under which names. Pure. */

import {
  type BackupGroup,
  type BackupQueueProgress,
  type BackupSettings,
  newGroup,
  type Omission,
} from '@stratalog/bucket'
import {
  type BackupAccess,
  type BackupFile,
  type BackupManifest,
  type BackupTopic,
  currentFiles,
  effectiveConfig,
  omissionsOf,
} from '@stratalog/bucket/backup'
import { DEAD_SUFFIX, StratalogError } from '@stratalog/proto'
import { usageError } from '../diagnostics/command-error.ts'
import type { Warning } from '../diagnostics/warning.ts'
import { formatNames } from './backup-summary.ts'
import { hasState } from './merge-manifest.ts'
import { inParts } from './omissions.ts'
import type { PlannedSchemas } from './schema-plan.ts'
import { tableLocationOf, withoutDefaultLocation, withoutTable } from './table-settings.ts'
import { untiered, withoutTiering, withValidLocalRetention } from './tiering-settings.ts'

/**
 * With `--with-deleted`, a topic whose `retention.ms` is below this is restored without that limit, because the limit
 * would leave too little time to read the restored records.
 */
const RETENTION_MS_MIN = 24 * 3_600_000

export interface RestoreSelection {
  /**
   * Topic names, or ids to choose among topics with the same name. Empty selects all topics that the cluster had at the
   * last backup run. A queue's dead letters are selected with it.
   */
  readonly topics: readonly string[]
  /** Topic names or ids to omit. A queue's dead letters are omitted with its name. */
  readonly excluded?: readonly string[]
  /** Maps old topic names to new ones. */
  readonly renamed: Readonly<Record<string, string>>
  /** Whether to include records that the cluster had deleted by the last run but the backup still has. */
  readonly withDeleted: boolean
  readonly withGroups: boolean
  /** Whether to restore users, ACLs and quotas. This and `withSettings` apply only to a restore of all topics. */
  readonly withAccess: boolean
  readonly withSettings: boolean
  /** Default true. */
  readonly withSchemas?: boolean
  /** If false, the settings of tiered storage are not restored, so all records go to the brokers' disks. Default true. */
  readonly withRemoteStorage?: boolean
}

export interface PlannedTopic {
  /** Name in the target cluster. */
  readonly name: string
  readonly saved: BackupTopic
  /** The location of the saved topic's table, which is not restored; null if it had none. */
  readonly tableLocation: string | null
  readonly partitions: readonly PlannedPartition[]
  readonly recordCount: number
  readonly bytes: number
}

export interface PlannedPartition {
  readonly partition: number
  /** The first offset that can be read after the restore. */
  readonly startOffset: number
  readonly endOffset: number
  readonly files: readonly BackupFile[]
}

export interface RestorePlan {
  readonly topics: readonly PlannedTopic[]
  /** The groups to restore, with `--rename` applied to topic names and to the default groups of queues. */
  readonly groups: readonly BackupGroup[]
  readonly access: BackupAccess | null
  readonly settings: readonly BackupSettings[]
  /** Null if the registry is neither read nor written. The check before a restore adds the schemas that records use. */
  schemas: PlannedSchemas | null
  /** What the backup lacks of the selected state. */
  readonly omissions: readonly Omission[]
  readonly warnings: readonly Warning[]
}

/**
 * Plans everything except the schemas, whose plan needs their files.
 * Errors: USAGE if `--rename` is invalid, such as giving two topics the same name; UNKNOWN_TOPIC_OR_PARTITION.
 */
export function planRestore(manifest: BackupManifest, choice: RestoreSelection): Omit<RestorePlan, 'schemas'> {
  const { withRemoteStorage = true, withSchemas = true } = choice
  // An unknown name is probably misspelled, and the topic that it means would be restored.
  const excluded = (choice.excluded ?? []).flatMap((nameOrId) => {
    const { name, missingSince } = findTopic(manifest, nameOrId)
    return missingSince === null ? [nameOrId, name + DEAD_SUFFIX] : nameOrId
  })
  const saved = chosenTopics(manifest, choice.topics)
    .filter((topic) => !isListed(topic, excluded))
    .map((topic) => (withRemoteStorage ? topic : untiered(topic)))
  const unusedRename = Object.keys(choice.renamed).find((name) => saved.every((topic) => topic.name !== name))
  if (unusedRename !== undefined)
    throw usageError(`--rename names ${unusedRename}, which is not restored`, 'name a topic that is being restored')
  const isFullRestore = choice.topics.length === 0
  const withAccess = isFullRestore && choice.withAccess
  const parts = { schemas: withSchemas, settings: isFullRestore && choice.withSettings, groups: choice.withGroups }
  const omissions = inParts(omissionsOf(manifest, saved), parts).filter(
    ({ code }) => withAccess || code !== 'USERS_NOT_SAVED',
  )
  const warnings = omittedTopicWarnings(manifest, saved, { ...choice, excluded })
  const topics = saved.map((topic) =>
    withRetentionDisabled(plannedTopic(withValidLocalRetention(topic, warnings), choice), warnings),
  )
  const duplicate = topics.find(({ name }, index) => topics.findIndex((other) => other.name === name) !== index)
  if (duplicate !== undefined)
    throw usageError(`two topics would have the name ${duplicate.name}`, 'restore them one by one, with --rename')
  const savedSettings = parts.settings ? (manifest.settings ?? []) : []
  const settings = savedSettings.map((scope) => withoutDefaultLocation(scope, warnings))
  return {
    topics,
    groups: choice.withGroups ? plannedGroups(includedGroups(manifest, excluded), topics, isFullRestore) : [],
    access: withAccess ? manifest.access : null,
    settings: withRemoteStorage
      ? settings
      : settings.map((each) => ({ ...each, settings: withoutTiering(each.settings) })),
    omissions,
    warnings,
  }
}

/** Whether the list has the topic's name or id, or the name of the queue whose dead letters it holds. */
export function isListed({ name, topicId }: Pick<BackupTopic, 'name' | 'topicId'>, list: readonly string[]): boolean {
  return list.some((each) => each === name || each === topicId || each + DEAD_SUFFIX === name)
}

/** Warns about omitted topics that the user may expect: deleted ones, or the possible dead letters of a deleted queue. */
function omittedTopicWarnings(
  { topics }: BackupManifest,
  chosen: readonly BackupTopic[],
  choice: RestoreSelection,
): Warning[] {
  const names = new Set(chosen.map(({ name }) => name))
  const omitted = topics.filter((topic) => !names.has(topic.name) && !isListed(topic, choice.excluded ?? []))
  const warning = (subject: string, labels: readonly string[]): Warning[] => {
    const message = `${subject} are not restored: ${formatNames([...new Set(labels)])}`
    return labels.length === 0 ? [] : [{ code: 'TOPICS_LEFT_OUT', message, hint: 'select them with --topic' }]
  }
  if (choice.topics.length === 0)
    return warning(
      'topics that were deleted before the last run',
      omitted.map(({ name }) => name),
    )
  const deletedQueues = chosen.filter(({ missingSince }) => missingSince !== null).map(({ name }) => name)
  const candidates = omitted.filter((topic) => isListed(topic, deletedQueues))
  return warning(
    'dead letters that may belong to another queue of that name',
    candidates.map(({ name, topicId }) => `${name} with the id ${topicId}`),
  )
}

/** Omits the groups whose offsets and queue progress are all in excluded topics. */
function includedGroups({ groups }: BackupManifest, excluded: readonly string[]): BackupGroup[] {
  return groups.filter(({ offsets, queues }) => {
    const positions = [...offsets, ...queues]
    return (
      positions.length === 0 || positions.some(({ topic, topicId }) => !isListed({ name: topic, topicId }, excluded))
    )
  })
}

/**
 * Returns the groups to restore, each with only its state in the restored topics.
 * @param isFullRestore if true, groups that have no offsets or queue progress in these topics are restored too.
 */
function plannedGroups(
  saved: readonly BackupGroup[],
  topics: readonly PlannedTopic[],
  isFullRestore: boolean,
): BackupGroup[] {
  const names = new Map(topics.map((topic) => [topic.saved.topicId, topic.name]))
  const selectAndRename = <Each extends { readonly topicId: string }>(
    all: readonly Each[],
  ): (Each & { topic: string })[] =>
    all.flatMap((each) => (names.has(each.topicId) ? [{ ...each, topic: names.get(each.topicId)! }] : []))
  const groups = new Map<string, BackupGroup>()
  const add = (group: BackupGroup): void => {
    const { offsets, queues, controls, settings, protocol } = groups.get(group.groupId) ?? newGroup(group.groupId)
    groups.set(group.groupId, {
      groupId: group.groupId,
      protocol: group.protocol ?? protocol,
      settings: { ...settings, ...group.settings },
      offsets: [...offsets, ...group.offsets],
      queues: [...queues, ...group.queues],
      controls: [...controls, ...group.controls],
    })
  }
  const partitionsById = new Map(topics.map(({ saved, partitions }) => [saved.topicId, partitions]))
  // Moves a queue group's progress up to the log start. The queue would skip the deleted jobs anyway, but until its
  // first worker connects it would count their offsets as waiting jobs.
  const fromLogStart = (progress: BackupQueueProgress): BackupQueueProgress => {
    const start = partitionsById.get(progress.topicId)?.[progress.partition]?.startOffset ?? 0
    // An entry with a negative time also stands for the following offsets whose bits are set in its attempts.
    const openJobs = progress.openJobs.filter(
      ([offset, bits, atMs]) => offset + (atMs < 0 ? 32 - Math.clz32(bits) : 0) >= start,
    )
    return { ...progress, endOffset: Math.max(progress.endOffset, start), openJobs }
  }
  for (const group of saved.map((each) => ({ ...each, queues: each.queues.map(fromLogStart) }))) {
    const { groupId } = group
    // A queue's default group has the queue's name, so renaming the queue renames that group too.
    const defaultGroupQueues = selectAndRename(group.queues.filter(({ topic }) => topic === groupId))
    const defaultGroupControls = selectAndRename(group.controls.filter(({ topic }) => topic === groupId))
    if (defaultGroupQueues[0] !== undefined)
      add({
        ...group,
        groupId: defaultGroupQueues[0].topic,
        offsets: [],
        queues: defaultGroupQueues,
        controls: defaultGroupControls,
      })
    const offsets = selectAndRename(group.offsets)
    const queues = selectAndRename(group.queues.filter(({ topic }) => topic !== groupId))
    const controls = selectAndRename(group.controls.filter(({ topic }) => topic !== groupId))
    if (offsets.length + queues.length > 0 || (isFullRestore && defaultGroupQueues.length === 0))
      add({ ...group, offsets, queues, controls })
  }
  return [...groups.values()].filter(hasState)
}

function chosenTopics(manifest: BackupManifest, names: readonly string[]): readonly BackupTopic[] {
  if (names.length === 0) return manifest.topics.filter(({ missingSince }) => missingSince === null)
  const named = names.map((name) => findTopic(manifest, name))
  const deadLetters = named
    .filter(({ name }) => named.every((topic) => topic.name !== name + DEAD_SUFFIX))
    .flatMap((queue) => deadLettersOf(manifest, queue))
  return [...new Set([...named, ...deadLetters])]
}

/** Only their name links dead letters to their queue, so those of a deleted queue are unknown if a name was reused. */
function deadLettersOf({ topics }: BackupManifest, queue: BackupTopic): BackupTopic[] {
  const candidates = topics.filter(({ name }) => name === queue.name + DEAD_SUFFIX)
  if (queue.missingSince === null) return candidates.filter(({ missingSince }) => missingSince === null)
  const isReused = candidates.length > 1 || topics.filter(({ name }) => name === queue.name).length > 1
  return isReused ? [] : candidates
}

/** Errors: UNKNOWN_TOPIC_OR_PARTITION. */
function findTopic({ topics }: BackupManifest, name: string): BackupTopic {
  const found = topics.filter((topic) => topic.name === name)
  // If several topics have this name, the most recent one is chosen.
  const newest = found.find(({ missingSince }) => missingSince === null) ?? found.sort(byDeletionTime).at(-1)
  const chosen = newest ?? topics.find(({ topicId }) => topicId === name)
  if (chosen !== undefined) return chosen
  const hint = '`stratalog restore --dry-run` lists the topics.'
  throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `the backup has no topic ${name}`, { topic: name, hint })
}

function byDeletionTime(a: BackupTopic, b: BackupTopic): number {
  return (a.missingSince ?? '') < (b.missingSince ?? '') ? -1 : 1
}

function plannedTopic(saved: BackupTopic, { renamed, withDeleted }: RestoreSelection): PlannedTopic {
  const partitions = saved.partitions.map((each) => {
    const { partition, logStartOffset, endOffset } = each
    const files = withDeleted ? each.files : currentFiles(each)
    const savedStart = Math.min(logStartOffset, endOffset)
    const startOffset = withDeleted ? (files[0]?.startOffset ?? savedStart) : savedStart
    return { partition, startOffset, endOffset, files: files.filter((file) => file.endOffset > startOffset) }
  })
  const files = partitions.flatMap((partition) => partition.files)
  return {
    name: newName(saved.name, renamed),
    saved: withoutTable(saved),
    tableLocation: tableLocationOf(saved),
    partitions,
    recordCount: files.reduce((sum, file) => sum + file.recordCount, 0),
    bytes: files.reduce((sum, file) => sum + file.bytes, 0),
  }
}

/** Disables retention limits that would soon delete the records that `--with-deleted` restores, and adds a warning. */
function withRetentionDisabled(topic: PlannedTopic, warnings: Warning[]): PlannedTopic {
  const { name, saved, partitions } = topic
  const hasDeleted = partitions.some(({ partition, startOffset, endOffset }) => {
    return startOffset < Math.min(saved.partitions[partition]!.logStartOffset, endOffset)
  })
  if (!hasDeleted) return topic
  const largestBytes = Math.max(...partitions.map(({ files }) => files.reduce((sum, file) => sum + file.bytes, 0)))
  const disabledLimits = Object.entries({ 'retention.bytes': largestBytes, 'retention.ms': RETENTION_MS_MIN }).flatMap(
    ([key, needed]) => {
      const limit = Number(effectiveConfig(saved, key) ?? -1)
      return limit >= 0 && limit < needed ? [{ key, limit }] : []
    },
  )
  if (disabledLimits.length === 0) return topic
  warnings.push({
    code: 'RETENTION_LIFTED',
    message: `${name} is restored without ${disabledLimits.map(({ key, limit }) => `${key}=${limit}`).join(' and ')}, which would delete its records again`,
    hint: 'set the retention that you want with `stratalog topic alter`',
  })
  const configs = { ...saved.configs, ...Object.fromEntries(disabledLimits.map(({ key }) => [key, '-1'])) }
  return { ...topic, saved: { ...saved, configs } }
}

/** Applies `--rename`. A dead-letter topic is renamed with its queue, unless it has its own `--rename`. */
function newName(name: string, renamed: RestoreSelection['renamed']): string {
  if (Object.hasOwn(renamed, name)) return renamed[name]!
  const queue = name.slice(0, -DEAD_SUFFIX.length)
  return name.endsWith(DEAD_SUFFIX) && Object.hasOwn(renamed, queue) ? renamed[queue] + DEAD_SUFFIX : name
}
