/**
 * Encodes and decodes the records of `__consumer_offsets` (coordinator.proto). Equal keys always encode to the same
 * bytes. Unknown records are rejected, because skipping them would lose state.
 */
import { bufferOf, stratalog } from '@stratalog/proto'
import type { ClassicMemberValue, ClassicValue } from '../classic-groups/classic-value.ts'
import { type Assignment, assignmentOf, checkAssignment } from './assignment.ts'
import { controlsMessage, controlsOf } from './controls-codec.ts'
import type {
  CheckpointMark,
  ClassicMembership,
  CoordinatorRecord,
  CrashRange,
  CurrentAssignmentValue,
  DelayedJob,
  GroupRecord,
  GroupValue,
  JobDispatch,
  MemberValue,
  OffsetValue,
  StagedJobs,
  StagedValue,
  UnfinishedJob,
} from './group-records.ts'
import { OFFSETS_PER_QUEUE_PAGE, ownerField } from './group-records.ts'
import { GroupRecordError } from './record-error.ts'

const {
  CheckpointValue,
  CoordinatorKey,
  CurrentValue: CurrentMessage,
  DelayedJobValue: DelayedJobMessage,
  GroupSettingsValue: SettingsMessage,
  GroupValue: GroupMessage,
  JobDispatchValue: JobDispatchMessage,
  MemberValue: MemberMessage,
  OffsetValue: OffsetMessage,
  QueueControls: ControlsMessage,
  QueueEndValue: QueueEndMessage,
  QueuePageValue: QueuePageMessage,
  StagedOffsetsValue: StagedMessage,
  TargetValue: TargetMessage,
} = stratalog.v1

type Key = stratalog.v1.CoordinatorKey.$Properties

/** A GroupRecord whose value is not null. */
type LiveRecord = GroupRecord extends infer Each
  ? Each extends { readonly value: infer Value }
    ? Omit<Each, 'value'> & { readonly value: NonNullable<Value> }
    : never
  : never

const TOPIC_ID_BYTES = 16

export interface EncodedRecord {
  readonly key: Buffer
  /** Null is a tombstone, which removes the key. */
  readonly value: Buffer | null
}

export function encodeRecord(record: CoordinatorRecord): EncodedRecord {
  return { key: bufferOf(CoordinatorKey.encode(keyOf(record)).finish()), value: encodeValue(record) }
}

export function decodeRecord(key: Uint8Array, value: Uint8Array | null): CoordinatorRecord {
  try {
    return recordOf(CoordinatorKey.decode(key), value)
  } catch (cause) {
    if (cause instanceof GroupRecordError) throw cause
    throw new GroupRecordError('GROUP_RECORD_CORRUPT', 'a record of the offsets topic cannot be read', { cause })
  }
}

function keyOf(record: CoordinatorRecord): Key {
  switch (record.type) {
    case 'group':
      return { group: { groupId: record.groupId } }
    case 'member':
      return { member: { groupId: record.groupId, memberId: record.memberId } }
    case 'target':
      return { target: { groupId: record.groupId, memberId: record.memberId } }
    case 'current':
      return { current: { groupId: record.groupId, memberId: record.memberId } }
    case 'offset': {
      const { groupId, topicId, partition } = record
      return { offset: { groupId, topicId: Buffer.from(topicId, 'hex'), partition } }
    }
    case 'queue-end': {
      const { groupId, topicId, partition } = record
      return { queueEnd: { groupId, topicId: Buffer.from(topicId, 'hex'), partition } }
    }
    case 'queue-page': {
      const { groupId, topicId, partition, page } = record
      return { queuePage: { groupId, topicId: Buffer.from(topicId, 'hex'), partition, page } }
    }
    case 'queue-controls':
      return { queueControls: { groupId: record.groupId, topicId: Buffer.from(record.topicId, 'hex') } }
    case 'delayed-job': {
      const { groupId, jobId, dueMs, sequence = null } = record
      return { delayedJob: { groupId, jobId, dueMs, sequence } }
    }
    case 'job-dispatch':
      return { jobDispatch: { groupId: record.groupId } }
    case 'group-settings':
      return { groupSettings: { groupId: record.groupId } }
    case 'staged-offsets': {
      const { groupId, producerId, producerEpoch } = record
      return { stagedOffsets: { groupId, producerId, producerEpoch } }
    }
    case 'checkpoint-begin':
      return { checkpointBegin: { checkpointId: record.checkpointId } }
    case 'checkpoint-end':
      return { checkpointEnd: { checkpointId: record.checkpointId } }
  }
}

function encodeValue(record: CoordinatorRecord): Buffer | null {
  if ('checkpointId' in record) {
    return bufferOf(CheckpointValue.encode({}).finish())
  }
  return record.value === null ? null : bufferOf(encodeLiveValue(record as LiveRecord))
}

function encodeLiveValue({ type, value }: LiveRecord): Uint8Array {
  switch (type) {
    case 'group': {
      const { classic, emptySinceMs, ...rest } = value
      const message = { ...rest, emptySinceMs: emptySinceMs ?? 0 }
      return GroupMessage.encode(classic ? { ...message, classic: classicMessage(classic) } : message).finish()
    }
    case 'member':
      return MemberMessage.encode(memberMessage(value)).finish()
    case 'target':
      return TargetMessage.encode({ partitions: partitionSetsOf(value.partitions) }).finish()
    case 'current': {
      const { assigned, revoking, ...rest } = value
      return CurrentMessage.encode({
        ...rest,
        assigned: partitionSetsOf(assigned),
        revoking: partitionSetsOf(revoking),
      }).finish()
    }
    case 'offset':
      return OffsetMessage.encode(value).finish()
    case 'staged-offsets':
      return StagedMessage.encode(stagedMessage(value)).finish()
    case 'group-settings':
      return SettingsMessage.encode({ settings: { ...value.settings } }).finish()
    case 'queue-end':
      return QueueEndMessage.encode(value).finish()
    case 'queue-page':
      return QueuePageMessage.encode(pageMessage(value.jobs)).finish()
    case 'queue-controls':
      return ControlsMessage.encode(controlsMessage(value)).finish()
    case 'delayed-job':
      return encodeDelayedJob(value)
    case 'job-dispatch':
      return JobDispatchMessage.encode({
        ...value,
        topicId: Buffer.from(value.topicId, 'hex'),
        jobIds: [...value.jobIds],
        jobs: value.jobs?.map((job) => ({ ...job, value: encodeDelayedJob(job.value) })) ?? [],
      }).finish()
  }
}

function stagedMessage({ offsets, memberId, jobs = [] }: StagedValue): stratalog.v1.StagedOffsetsValue.$Properties {
  return {
    offsets: offsets.map((each) => ({ ...each, topicId: Buffer.from(each.topicId, 'hex') })),
    memberId,
    jobs: jobs.map((each) => ({ ...each, topicId: Buffer.from(each.topicId, 'hex'), offsets: [...each.offsets] })),
  }
}

/** Encodes the unfinished jobs of one page, a fixed range of offsets. `places` are their indexes within the page. */
function encodeDelayedJob(job: DelayedJob): Uint8Array {
  return DelayedJobMessage.encode({ ...job, headers: [...job.headers] }).finish()
}

function pageMessage(jobs: readonly UnfinishedJob[]): stratalog.v1.QueuePageValue.$Properties {
  return {
    places: jobs.map(({ offset }) => offset % OFFSETS_PER_QUEUE_PAGE),
    attempts: jobs.some(({ attempts }) => attempts > 0) ? jobs.map(({ attempts }) => attempts) : [],
    notBeforeMs: jobs.some(({ notBeforeMs }) => notBeforeMs !== 0) ? jobs.map(({ notBeforeMs }) => notBeforeMs) : [],
  }
}

function classicMessage({ protocol, leaderId, members, ...rest }: ClassicValue): stratalog.v1.ClassicGroup.$Properties {
  return {
    ...rest,
    protocol: protocol ?? '',
    leaderId: leaderId ?? '',
    members: members.map(({ instanceId, protocols, ...member }) => {
      return { ...member, instanceId: instanceId ?? '', protocols: [...protocols] }
    }),
  }
}

function memberMessage(value: MemberValue): stratalog.v1.MemberValue.$Properties {
  const { instanceId, rack, topicPattern, assignor, topics, classic, ...rest } = value
  return {
    ...rest,
    ...(classic ? { classic: { ...classic, protocols: [...classic.protocols] } } : {}),
    topics: [...topics],
    instanceId: instanceId ?? '',
    rack: rack ?? '',
    topicPattern: topicPattern ?? '',
    assignor: assignor ?? '',
  }
}

function recordOf(key: stratalog.v1.CoordinatorKey, value: Uint8Array | null): CoordinatorRecord {
  if (key.group) {
    return { type: 'group', groupId: requireId(key.group.groupId), value: value && groupValue(value) }
  }
  if (key.member) return { type: 'member', ...memberKey(key.member), value: value && memberValue(value) }
  if (key.target) return { type: 'target', ...memberKey(key.target), value: value && targetValue(value) }
  if (key.current) return { type: 'current', ...memberKey(key.current), value: value && currentAssignmentValue(value) }
  if (key.offset) {
    // The only record whose group id may be empty.
    return {
      type: 'offset',
      groupId: key.offset.groupId,
      ...topicPartitionOf(key.offset),
      value: value && offsetOf(OffsetMessage.decode(value)),
    }
  }
  if (key.groupSettings) {
    const settings = value && SettingsMessage.decode(value).settings
    return { type: 'group-settings', groupId: requireId(key.groupSettings.groupId), value: settings && { settings } }
  }
  if (key.queueEnd) return { type: 'queue-end', ...partitionKey(key.queueEnd), value: value && queueEndValue(value) }
  if (key.delayedJob) {
    const { groupId, jobId, dueMs, sequence } = key.delayedJob
    const keyFields = { groupId: requireId(groupId), jobId: requireId(jobId), dueMs: nonNegativeInteger(dueMs, 'time') }
    const sequenceField = sequence ? { sequence: nonNegativeInteger(sequence, 'sequence') } : {}
    return { type: 'delayed-job', ...keyFields, ...sequenceField, value: value && decodeDelayedJob(value) }
  }
  if (key.jobDispatch) {
    return { type: 'job-dispatch', groupId: requireId(key.jobDispatch.groupId), value: value && jobDispatch(value) }
  }
  if (key.queuePage) {
    const page = nonNegativeInteger(key.queuePage.page, 'page')
    return {
      type: 'queue-page',
      ...partitionKey(key.queuePage),
      page,
      value: value && { jobs: decodeOpenJobs(page, value) },
    }
  }
  if (key.queueControls) {
    const { groupId, topicId } = key.queueControls
    const keyFields = { groupId: requireId(groupId), topicId: topicIdOf(topicId) }
    return { type: 'queue-controls', ...keyFields, value: value && controlsOf(ControlsMessage.decode(value)) }
  }
  if (key.stagedOffsets) {
    const { groupId, producerId, producerEpoch } = key.stagedOffsets
    const transaction = {
      producerId: nonNegativeInteger(producerId, 'producer id'),
      producerEpoch: nonNegativeInteger(producerEpoch, 'producer epoch'),
    }
    return { type: 'staged-offsets', groupId: requireId(groupId), ...transaction, value: value && stagedValue(value) }
  }
  if (key.checkpointBegin) return checkpointMarkOf('checkpoint-begin', key.checkpointBegin)
  if (key.checkpointEnd) return checkpointMarkOf('checkpoint-end', key.checkpointEnd)
  throw new GroupRecordError('GROUP_RECORD_TOO_NEW', 'a record of the offsets topic has an unknown type')
}

function checkpointMarkOf(type: CheckpointMark['type'], { checkpointId }: stratalog.v1.CheckpointKey): CheckpointMark {
  return { type, checkpointId: nonNegativeInteger(checkpointId, 'checkpoint id') }
}

function memberKey({ groupId, memberId }: stratalog.v1.MemberKey) {
  return { groupId: requireId(groupId), memberId: requireId(memberId) }
}

/** `isPut` is set once the job has been enqueued, when only its id remains for deduplication. */
function decodeDelayedJob(bytes: Uint8Array): DelayedJob {
  const { everyMs, key, value, headers, owner, ...job } = DelayedJobMessage.decode(bytes)
  return {
    ...job,
    everyMs: nonNegativeInteger(everyMs, 'interval'),
    ...ownerField(owner),
    key: key ? copyBytes(key) : null,
    value: value ? copyBytes(value) : null,
    headers: headers.map((header) => ({ key: header.key, value: header.value ? copyBytes(header.value) : null })),
  }
}

function jobDispatch(bytes: Uint8Array): JobDispatch {
  const { topicId, producerId, jobs, ...dispatch } = JobDispatchMessage.decode(bytes)
  const carried = jobs.map(({ dueMs, sequence, value }) => ({ dueMs, sequence, value: decodeDelayedJob(value) }))
  return {
    ...dispatch,
    ...(carried.length > 0 && { jobs: carried }),
    topicId: topicIdOf(topicId),
    producerId: nonNegativeInteger(producerId, 'producer id'),
  }
}

function partitionKey(key: stratalog.v1.OffsetKey) {
  return { groupId: requireId(key.groupId), ...topicPartitionOf(key) }
}

function topicPartitionOf({ topicId, partition }: stratalog.v1.OffsetKey) {
  return { topicId: topicIdOf(topicId), partition: nonNegativeInteger(partition, 'partition') }
}

function queueEndValue(bytes: Uint8Array): { readonly endOffset: number } {
  return { endOffset: nonNegativeInteger(QueueEndMessage.decode(bytes).endOffset, 'end of a queue') }
}

function decodeOpenJobs(page: number, bytes: Uint8Array): UnfinishedJob[] {
  const { places, attempts, notBeforeMs } = QueuePageMessage.decode(bytes)
  return places.map((index, i) => {
    if (index >= OFFSETS_PER_QUEUE_PAGE || index <= (places[i - 1] ?? -1))
      throw corruptRecordError(`a page has invalid index ${index}`)
    return {
      offset: page * OFFSETS_PER_QUEUE_PAGE + index,
      attempts: attempts[i] ?? 0,
      notBeforeMs: notBeforeMs[i] ?? 0,
    }
  })
}

function groupValue(bytes: Uint8Array): GroupValue {
  const { epoch, targetEpoch, assignor, topicsVersion, emptySinceMs, classic } = GroupMessage.decode(bytes)
  return {
    epoch: nonNegativeInteger(epoch, 'epoch'),
    targetEpoch: nonNegativeInteger(targetEpoch, 'target epoch'),
    assignor,
    topicsVersion: nonNegativeInteger(topicsVersion, 'topics version'),
    emptySinceMs: nonNegativeInteger(emptySinceMs, 'empty since') || null,
    ...(classic ? { classic: classicValue(classic) } : {}),
  }
}

function classicValue(message: stratalog.v1.ClassicGroup): ClassicValue {
  const { protocolType, protocol, generation, leaderId, members } = message
  return {
    protocolType,
    protocol: protocol || null,
    generation: nonNegativeInteger(generation, 'generation'),
    leaderId: leaderId || null,
    members: members.map(classicMember),
  }
}

function classicMember(message: stratalog.v1.ClassicMember): ClassicMemberValue {
  const { memberId, instanceId, protocols, assignment } = message
  return {
    ...message,
    memberId: requireId(memberId),
    instanceId: instanceId || null,
    protocols: protocols.map(({ name, metadata }) => ({ name, metadata: copyBytes(metadata) })),
    assignment: copyBytes(assignment),
  }
}

/** Returns a copy instead of a view, because the bytes outlive the record that they were read from. */
function copyBytes(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes)
}

function memberValue(bytes: Uint8Array): MemberValue {
  const { classic, ...member } = MemberMessage.decode(bytes)
  return {
    ...member,
    instanceId: member.instanceId || null,
    rack: member.rack || null,
    topicPattern: member.topicPattern || null,
    assignor: member.assignor || null,
    ...(classic ? { classic: membershipOf(classic) } : {}),
  }
}

function membershipOf({ protocols, version }: stratalog.v1.ClassicMembership): ClassicMembership {
  return { protocols, version: nonNegativeInteger(version, 'version of a subscription') }
}

function targetValue(bytes: Uint8Array): { readonly partitions: Assignment } {
  return { partitions: assignmentFrom(TargetMessage.decode(bytes).partitions) }
}

/** Decodes a member's current assignment. `away` is set while a static member has left temporarily. */
function currentAssignmentValue(bytes: Uint8Array): CurrentAssignmentValue {
  const { memberEpoch, previousEpoch, assigned, revoking, away } = CurrentMessage.decode(bytes)
  return {
    memberEpoch: nonNegativeInteger(memberEpoch, 'member epoch'),
    previousEpoch,
    assigned: assignmentFrom(assigned),
    revoking: assignmentFrom(revoking),
    away,
  }
}

/** Decodes the offsets and jobs that an open transaction has "staged": they take effect if it commits. */
function stagedValue(bytes: Uint8Array): StagedValue {
  const { offsets, memberId, jobs } = StagedMessage.decode(bytes)
  return {
    offsets: offsets.map(({ topicId, partition, value, mayRewind }) => ({
      topicId: topicIdOf(topicId),
      partition: nonNegativeInteger(partition, 'partition'),
      value: offsetOf(value ?? OffsetMessage.create()),
      ...(mayRewind && { mayRewind }),
    })),
    memberId,
    ...(jobs.length > 0 && { jobs: jobs.map(stagedJobs) }),
  }
}

function stagedJobs({ topicId, partition, offsets, stagedAtMs }: stratalog.v1.StagedJobs): StagedJobs {
  return {
    topicId: topicIdOf(topicId),
    partition: nonNegativeInteger(partition, 'partition'),
    offsets: offsets.map((offset) => nonNegativeInteger(offset, 'offset')),
    stagedAtMs: nonNegativeInteger(stagedAtMs, 'time'),
  }
}

function offsetOf(message: stratalog.v1.OffsetValue): OffsetValue {
  const { offset, leaderEpoch, metadata, committedAtMs, interruption, isClamped, partitionCount } = message
  if (!Number.isSafeInteger(offset)) throw corruptRecordError(`offset is ${offset}`)
  return {
    offset,
    ...(isClamped && { isClamped }),
    ...(partitionCount > 0 && { partitionCount }),
    leaderEpoch,
    metadata,
    committedAtMs: nonNegativeInteger(committedAtMs, 'time'),
    ...(interruption ? { interruption: crashRangeOf(interruption) } : {}),
  }
}

/**
 * Decodes a range of records that may have crashed the members that processed it. The schema calls it an
 * `Interruption`. `underWay` is set while a member is processing the range.
 */
function crashRangeOf({ count, endOffset, underWay }: stratalog.v1.Interruption): CrashRange {
  return {
    count: nonNegativeInteger(count, 'crash count'),
    endOffset: nonNegativeInteger(endOffset, 'end offset of a crash range'),
    underWay,
  }
}

function partitionSetsOf(assignment: Assignment): stratalog.v1.PartitionSet[] {
  return [...assignment].map(([topicId, partitions]) => ({
    topicId: Buffer.from(topicId, 'hex'),
    partitions: [...partitions],
  }))
}

function assignmentFrom(sets: readonly stratalog.v1.PartitionSet[]): Assignment {
  const assignment = assignmentOf(sets.map(({ topicId, partitions }) => [topicIdOf(topicId), partitions]))
  checkAssignment(assignment)
  return assignment
}

function topicIdOf(bytes: Uint8Array): string {
  if (bytes.length !== TOPIC_ID_BYTES) throw corruptRecordError(`a topic id has ${bytes.length} bytes`)
  return bufferOf(bytes).toString('hex')
}

function requireId(id: string): string {
  if (!id) throw corruptRecordError('an id is empty')
  return id
}

function nonNegativeInteger(count: number, what: string): number {
  if (!Number.isSafeInteger(count) || count < 0) throw corruptRecordError(`${what} is ${count}`)
  return count
}

function corruptRecordError(what: string): GroupRecordError {
  return new GroupRecordError('GROUP_RECORD_CORRUPT', `a record of the offsets topic is malformed: ${what}`)
}
