/**
 * Estimates the size of a record in the log, so that the size of the live state is known without encoding it. Accurate
 * to a few bytes for ASCII names.
 */
import { classicBytes } from '../classic-groups/classic-value.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import type { Assignment } from './assignment.ts'
import { bindingBytes } from './group-controls.ts'
import type { CurrentValue, GroupValue, MemberValue, OffsetValue, OpenJob, StagedValue } from './group-records.ts'

/** Bytes of lengths, deltas and tags around a record. The constants below are also sizes in bytes. */
const FRAME = 16
const GROUP_VALUE = 24
const MEMBER_VALUE = 16
const CURRENT_VALUE = 12
const OFFSET_KEY = 24
const OFFSET_VALUE = 20
const INTERRUPTION = 10
const STAGED_KEY = 12
const QUEUE_END = 6
const CONTROLS = 12
const OPEN_JOB = 4
const STAGED_JOB = 6
const TOPIC = 22
const PARTITION = 2

export const bytesOf = {
  group: (groupId: string, value: GroupValue | null): number =>
    value === null
      ? 0
      : FRAME +
        groupId.length +
        GROUP_VALUE +
        value.assignor.length +
        (value.classic === undefined ? 0 : classicBytes(value.classic)),

  member: (groupId: string, memberId: string, value: MemberValue): number =>
    FRAME + MEMBER_VALUE + groupId.length + memberId.length + textBytes(value) + namesBytes(value.topics),

  target: (groupId: string, memberId: string, target: Assignment): number =>
    target.size === 0 ? 0 : FRAME + groupId.length + memberId.length + assignmentBytes(target),

  current: (groupId: string, memberId: string, { memberEpoch, assigned, revoking }: CurrentValue): number =>
    memberEpoch === 0
      ? 0
      : FRAME +
        CURRENT_VALUE +
        groupId.length +
        memberId.length +
        assignmentBytes(assigned) +
        assignmentBytes(revoking),

  offset: (groupId: string, value: OffsetValue | null): number =>
    value === null
      ? 0
      : FRAME +
        OFFSET_KEY +
        OFFSET_VALUE +
        groupId.length +
        value.metadata.length +
        (value.interruption === undefined ? 0 : INTERRUPTION),

  staged: (groupId: string, { offsets, memberId, jobs = [] }: StagedValue): number => {
    let bytes = FRAME + STAGED_KEY + groupId.length + memberId.length
    for (const { value } of offsets) bytes += bytesOfStaged(value)
    for (const each of jobs) bytes += TOPIC + PARTITION + STAGED_JOB * (1 + each.offsets.length)
    return bytes
  },

  settings: (groupId: string, settings: Readonly<Record<string, string>> | null): number =>
    settings === null ? 0 : FRAME + groupId.length + namesBytes(Object.entries(settings).flat()),

  controls: (groupId: string, controls: GroupControls | null): number =>
    controls === null ? 0 : FRAME + TOPIC + CONTROLS + groupId.length + bindingBytes(controls.bindings),

  queueEnd: (groupId: string): number => FRAME + OFFSET_KEY + QUEUE_END + groupId.length,

  queuePage: (groupId: string, jobs: readonly OpenJob[]): number =>
    FRAME + OFFSET_KEY + groupId.length + OPEN_JOB * jobs.length,
} as const

function bytesOfStaged({ metadata, interruption }: OffsetValue): number {
  return TOPIC + PARTITION + OFFSET_VALUE + metadata.length + (interruption === undefined ? 0 : INTERRUPTION)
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

function assignmentBytes(set: Assignment): number {
  let bytes = 0
  for (const partitions of set.values()) bytes += TOPIC + PARTITION * partitions.length
  return bytes
}
