/** Fits a group's saved state to tiered history, which may end before the records that the group had read. Pure. */
import type { BackupGroup, Omission } from '@stratalog/bucket'
import type { BackupTopic } from '@stratalog/bucket/backup'

/**
 * Lowers offsets and queue progress to the ends of their partitions. Otherwise the group would skip the new records
 * that get those offsets.
 * @param omissions receives one entry per topic in which the group was lowered.
 */
export function withinHistory(group: BackupGroup, topics: readonly BackupTopic[], omissions: Omission[]): BackupGroup {
  const lowered = new Map<string, string>()
  const lower = (where: { topic: string; topicId: string; partition: number }, offset: number): number => {
    const end = topics.find(({ topicId }) => topicId === where.topicId)?.partitions[where.partition]?.endOffset ?? 0
    if (offset > end) lowered.set(where.topicId, `${where.topic}-${where.partition} from ${offset} to ${end}`)
    return Math.min(offset, end)
  }
  const offsets = group.offsets.map((each) => ({ ...each, offset: lower(each, each.offset) }))
  const queues = group.queues.map((each) => ({
    ...each,
    openJobs: each.openJobs.filter(([offset]) => lower(each, offset + 1) > offset),
    endOffset: lower(each, each.endOffset),
  }))
  for (const [topicId, example] of lowered) {
    omissions.push({
      code: 'OFFSETS_LOWERED',
      topicId,
      message: `group ${group.groupId} was ahead of the uploaded records, so its position is lowered, as in ${example}`,
      hint: 'records after that are lost unless a backup or a data directory has them',
    })
  }
  return { ...group, offsets, queues }
}
