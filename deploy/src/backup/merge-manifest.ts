/** Updates a backup's manifest: merges in what a backup run has read, and prunes obsolete entries. It does no I/O. */

import { type BackupGroup, newGroup } from '@stratalog/bucket'
import { type BackupManifest, type BackupPartition, type BackupTopic, currentFiles } from '@stratalog/bucket/backup'
import type { BackupPass } from './backup-run.ts'

interface PartitionRef {
  readonly topicId: string
  readonly partition: number
}

/**
 * Merges the result of a pass into the manifest.
 *
 * @param coversAllTopics whether the run covered all topics. If not, the other topics keep their saved state.
 */
export function mergePass(manifest: BackupManifest, pass: BackupPass, coversAllTopics: boolean): BackupManifest {
  const topics = manifest.topics.map((topic) => {
    const delayedJobs = pass.delayedJobs.get(topic.topicId)
    return delayedJobs === undefined ? topic : { ...topic, delayedJobs }
  })
  const hasReadAll = topics.every(({ topicId, missingSince }) => missingSince !== null || pass.topicIds.has(topicId))
  const keptOmissions = manifest.omissions.filter(({ topicId, part, loss }) => {
    // A run that reads the registry has already replaced the omissions of schemas.
    if (loss !== undefined || part === 'schemas') return true
    if (part === 'settings') return pass.settings === null
    return topicId === null ? !coversAllTopics && !hasReadAll : !pass.topicIds.has(topicId)
  })
  const omissions = new Map(
    [...keptOmissions, ...pass.omissions].map((each) => [`${each.topicId} ${each.message}`, each]),
  )
  return {
    ...manifest,
    topics,
    groups: clampToSavedEnds(mergeGroups(manifest.groups, pass, coversAllTopics), topics),
    access: pass.access ?? manifest.access,
    settings: pass.settings ?? manifest.settings,
    omissions: [...omissions.values()],
  }
}

/** Merges the groups. A group keeps its saved positions in topics that the run did not read, including deleted ones. */
function mergeGroups(
  saved: readonly BackupGroup[],
  pass: BackupPass,
  coversAllTopics: boolean,
): readonly BackupGroup[] {
  const found = pass.groups
  if (found === null) return saved
  const wasReadInPass = ({ topicId }: Pick<PartitionRef, 'topicId'>): boolean => pass.topicIds.has(topicId)
  const mergeByTopic = <Each extends Pick<PartitionRef, 'topicId'>>(
    fresh: readonly Each[],
    old: readonly Each[],
  ): Each[] => [...fresh.filter(wasReadInPass), ...old.filter((each) => !wasReadInPass(each))]
  const savedById = new Map(saved.map((group) => [group.groupId, group]))
  return [...new Set([...savedById.keys(), ...found.keys()])].sort().map((groupId) => {
    const fresh = found.get(groupId) ?? newGroup(groupId)
    const old = savedById.get(groupId) ?? newGroup(groupId)
    const isInRun = coversAllTopics || [...fresh.offsets, ...fresh.queues].some(wasReadInPass)
    return {
      ...(isInRun ? fresh : old),
      offsets: mergeByTopic(fresh.offsets, old.offsets),
      queues: mergeByTopic(fresh.queues, old.queues),
      controls: mergeByTopic(fresh.controls, old.controls),
    }
  })
}

/**
 * Caps each group's offsets at the saved end of the partition, because a restored partition continues from there.
 * Drops groups that have no state left.
 */
function clampToSavedEnds(groups: readonly BackupGroup[], topics: readonly BackupTopic[]): BackupGroup[] {
  const partitionsById = new Map(topics.map(({ topicId, partitions }) => [topicId, partitions]))
  const clampEach = <Each extends PartitionRef>(
    all: readonly Each[],
    limit: (each: Each, end: number) => Each,
  ): Each[] =>
    all.flatMap((each) => {
      const end = partitionsById.get(each.topicId)?.[each.partition]?.endOffset
      return end === undefined ? [] : [limit(each, end)]
    })
  return groups
    .map((group) => ({
      ...group,
      offsets: clampEach(group.offsets, (each, end) => ({ ...each, offset: Math.min(each.offset, end) })),
      queues: clampEach(group.queues, (each, end) => ({
        ...each,
        endOffset: Math.min(each.endOffset, end),
        openJobs: each.openJobs.filter(([offset]) => offset < end),
      })),
      controls: group.controls.filter(({ topicId }) => partitionsById.has(topicId)),
    }))
    .filter(hasState)
}

export function hasState({ protocol, settings, offsets, queues }: BackupGroup): boolean {
  return protocol !== null || Object.keys(settings).length + offsets.length + queues.length > 0
}

/**
 * Drops deleted topics and schemas, and files whose records the cluster has deleted or that a compacted copy has replaced.
 * @param isSelected other topics stay as they are, and so do the deleted schemas if one of those topics may need them.
 */
export function pruneManifest(manifest: BackupManifest, isSelected: (name: string) => boolean): BackupManifest {
  const topics = manifest.topics.flatMap((topic) => {
    if (!isSelected(topic.name)) return topic
    return topic.missingSince === null ? { ...topic, partitions: topic.partitions.map(prunePartition) } : []
  })
  const byId = new Map(topics.map((topic) => [topic.topicId, topic]))
  const keepsDeletedSchemas = topics.some(({ missingSince }) => missingSince !== null)
  // The loss of what would be pruned is no loss.
  const omissions = manifest.omissions.filter(({ topicId, range, loss }) => {
    if (topicId === null) return loss === undefined || keepsDeletedSchemas
    const topic = byId.get(topicId)
    if (topic === undefined || loss === undefined || !isSelected(topic.name)) return topic !== undefined
    return range!.endOffset > topic.partitions[range!.partition]!.logStartOffset
  })
  return {
    ...manifest,
    topics,
    groups: clampToSavedEnds(manifest.groups, topics),
    deletedSchemas: keepsDeletedSchemas ? manifest.deletedSchemas : undefined,
    omissions,
  }
}

function prunePartition(partition: BackupPartition): BackupPartition {
  const files = currentFiles(partition).filter(({ endOffset }) => endOffset > partition.logStartOffset)
  return { ...partition, files, compacted: null }
}
