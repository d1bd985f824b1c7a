/**
 * The topic that stores consumer groups: members, assignments and committed offsets.
 *
 * The controller creates it on the first lookup of a group coordinator; clients cannot create, change, write to or
 * delete it. A group must always map to the same partition, so the partition count never changes.
 */

export const OFFSETS_TOPIC = '__consumer_offsets'

/**
 * The age at which a segment is closed. A checkpoint that begins this long after a job was removed therefore lets the
 * segments with that job be deleted.
 */
export const OFFSETS_SEGMENT_MS: number = 6 * 3_600_000

/**
 * Retention is off, because the coordinators trim the log after each checkpoint. Segments are small, because only whole
 * segments are deleted.
 */
export const OFFSETS_TOPIC_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'delete',
  'retention.ms': '-1',
  'retention.bytes': '-1',
  'segment.bytes': String(4 * 1024 * 1024),
  'max.message.bytes': String(8 * 1024 * 1024),
  'message.timestamp.type': 'CreateTime',
  'flush.policy': 'fsync',
}
