/** Upgrades a backup manifest of version 1, which release 0.2.0 wrote. The backup's record files are not changed. */
import { newGroup, type Omission } from '@stratalog/bucket'
import { BACKUP_VERSION, type BackupManifest, type BackupTopic } from './manifest.ts'

const OLD_FORMAT_OMISSION: Omission = {
  code: 'OLD_BACKUP',
  topicId: null,
  message:
    'release 0.2.0 saved no delayed jobs, schedules, group settings, dynamic settings or inherited topic settings; ' +
    "restored topics inherit the target cluster's defaults, including retention",
  hint: 'check the retention of restored topics; the next complete run of `stratalog backup` saves all of this',
}

/** @param old lacks the fields that version 2 has added. */
export function upgradeManifest(old: BackupManifest): BackupManifest {
  return {
    ...old,
    version: BACKUP_VERSION,
    foundingId: null,
    topics: old.topics.map(upgradeTopic),
    groups: old.groups.map(({ groupId, offsets }) => ({ ...newGroup(groupId), offsets })),
    settings: null,
    omissions: [OLD_FORMAT_OMISSION],
  }
}

function upgradeTopic(topic: BackupTopic): BackupTopic {
  // Release 0.2.0 missed tombstones that compaction removed between two backup runs, so deleted keys may remain.
  const isCompacted = topic.configs['cleanup.policy']?.includes('compact') ?? false
  const partitions = topic.partitions.map((partition) => {
    return {
      ...partition,
      compacted: null,
      hasStaleKeys: isCompacted && partition.files.length > 0,
      hasLostFiles: false,
    }
  })
  return { ...topic, inheritedConfigs: {}, delayedJobs: null, partitions }
}
