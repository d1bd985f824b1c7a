/**
 * Estimates the encoded size of each type of record in `__consumer_offsets` (group-records.ts), so that the size of the
 * groups' current state is known without encoding it. Accurate to a few bytes for ASCII names.
 */
import { estimateClassicValueBytes } from '../classic-groups/classic-value.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import type { Assignment } from './assignment.ts'
import { controlsBytes } from './group-controls.ts'
import type {
  CurrentAssignmentValue,
  GroupValue,
  MemberValue,
  OffsetValue,
  StagedValue,
  UnfinishedJob,
} from './group-records.ts'

/** The overhead of every record: lengths, deltas and tags. */
const RECORD_OVERHEAD_BYTES = 16
const GROUP_VALUE_BYTES = 24
const MEMBER_VALUE_BYTES = 16
const CURRENT_ASSIGNMENT_BYTES = 12
const OFFSET_KEY_BYTES = 24
const OFFSET_VALUE_BYTES = 20
/** An `interruption` is stored with a committed offset. It names the records that may have crashed a member. */
const INTERRUPTION_BYTES = 10
const STAGED_KEY_BYTES = 12
const QUEUE_END_BYTES = 6
const CONTROLS_BYTES = 12
const OPEN_JOB_BYTES = 4
const STAGED_JOB_BYTES = 6
const TOPIC_BYTES = 22
const PARTITION_BYTES = 2

/**
 * The size estimate for each record type:
 * - `target`, `current`: a member's target assignment and current assignment.
 * - `staged`: the offsets and jobs of an open transaction.
 * - `controls`: a queue group's pause flag, rate limit and bindings (job filters).
 * - `queueEnd`: the offset up to which a partition's jobs have been delivered to a queue group.
 * - `queuePage`: the delivered but unfinished ("open") jobs in a fixed range of offsets.
 */
export const estimatedBytesOf = {
  group: (groupId: string, value: GroupValue | null): number =>
    value === null
      ? 0
      : RECORD_OVERHEAD_BYTES +
        groupId.length +
        GROUP_VALUE_BYTES +
        value.assignor.length +
        (value.classic === undefined ? 0 : estimateClassicValueBytes(value.classic)),

  member: (groupId: string, memberId: string, value: MemberValue): number =>
    RECORD_OVERHEAD_BYTES +
    MEMBER_VALUE_BYTES +
    groupId.length +
    memberId.length +
    textBytes(value) +
    namesBytes(value.topics),

  target: (groupId: string, memberId: string, target: Assignment): number =>
    target.size === 0 ? 0 : RECORD_OVERHEAD_BYTES + groupId.length + memberId.length + assignmentBytes(target),

  current: (groupId: string, memberId: string, { memberEpoch, assigned, revoking }: CurrentAssignmentValue): number =>
    memberEpoch === 0
      ? 0
      : RECORD_OVERHEAD_BYTES +
        CURRENT_ASSIGNMENT_BYTES +
        groupId.length +
        memberId.length +
        assignmentBytes(assigned) +
        assignmentBytes(revoking),

  offset: (groupId: string, value: OffsetValue | null): number =>
    value === null
      ? 0
      : RECORD_OVERHEAD_BYTES +
        OFFSET_KEY_BYTES +
        OFFSET_VALUE_BYTES +
        groupId.length +
        value.metadata.length +
        (value.interruption === undefined ? 0 : INTERRUPTION_BYTES),

  staged: (groupId: string, { offsets, memberId, jobs = [] }: StagedValue): number => {
    let bytes = RECORD_OVERHEAD_BYTES + STAGED_KEY_BYTES + groupId.length + memberId.length
    for (const { value } of offsets) bytes += stagedOffsetBytes(value)
    for (const each of jobs) bytes += TOPIC_BYTES + PARTITION_BYTES + STAGED_JOB_BYTES * (1 + each.offsets.length)
    return bytes
  },

  settings: (groupId: string, settings: Readonly<Record<string, string>> | null): number =>
    settings === null ? 0 : RECORD_OVERHEAD_BYTES + groupId.length + namesBytes(Object.entries(settings).flat()),

  controls: (groupId: string, controls: GroupControls | null): number =>
    controls === null
      ? 0
      : RECORD_OVERHEAD_BYTES + TOPIC_BYTES + CONTROLS_BYTES + groupId.length + controlsBytes(controls),

  queueEnd: (groupId: string): number => RECORD_OVERHEAD_BYTES + OFFSET_KEY_BYTES + QUEUE_END_BYTES + groupId.length,

  queuePage: (groupId: string, jobs: readonly UnfinishedJob[]): number =>
    RECORD_OVERHEAD_BYTES + OFFSET_KEY_BYTES + groupId.length + OPEN_JOB_BYTES * jobs.length,
} as const

function stagedOffsetBytes({ metadata, interruption }: OffsetValue): number {
  return (
    TOPIC_BYTES +
    PARTITION_BYTES +
    OFFSET_VALUE_BYTES +
    metadata.length +
    (interruption === undefined ? 0 : INTERRUPTION_BYTES)
  )
}

function textBytes({ instanceId, clientId, address, rack, topicPattern, assignor, classic }: MemberValue): number {
  let bytes = clientId.length + address.length + (classic === undefined ? 0 : 4 + namesBytes(classic.protocols))
  for (const text of [instanceId, rack, topicPattern, assignor]) bytes += text?.length ?? 0
  return bytes
}

function namesBytes(names: readonly string[]): number {
  let bytes = 0
  for (const name of names) bytes += name.length + 2
  return bytes
}

function assignmentBytes(assignment: Assignment): number {
  let bytes = 0
  for (const partitions of assignment.values()) bytes += TOPIC_BYTES + PARTITION_BYTES * partitions.length
  return bytes
}
