/**
 * Exports and imports the state of groups, delayed jobs and dynamic settings, for `stratalog backup` and `stratalog
 * restore`.
 *
 * An export requires the same permissions as reading that state through other requests. An import writes state that no
 * other request can write, so it requires Alter on the cluster, as restoring records does.
 */

import type { GroupEntryMessage, JobPageMessage } from '@stratalog/bucket'
import { checkGroupSetting } from '../../config/group-settings.ts'
import type { StoredSettings } from '../../config/stored-settings.ts'
import {
  exportSortKey,
  exportStartOf,
  type GroupBackupState,
  type GroupStateEntry,
} from '../../coordinator/consumer-groups/group-backup.ts'
import { ID_BYTES_MAX } from '../../coordinator/consumer-groups/group-limits.ts'
import { PRIORITY_COUNT } from '../../coordinator/queues/priorities.ts'
import {
  isFinishedAheadOfCursor,
  isSurplus,
  SURPLUS_SPAN,
  surplusOffsets,
} from '../../coordinator/queues/stored-job.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { invalidField } from '../invalid-field.ts'
import {
  type DelayedJobPage,
  type ImportProgress,
  PAGE_JOBS_MAX,
  type StoredJob,
} from '../queues/delayed-job-backup.ts'
import { firstRunMs } from '../queues/job-times.ts'
import type { QueueContext } from '../queues/queue-context.ts'
import { withoutOwner } from '../queues/schedule-owners.ts'
import { totalRecordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import {
  DROP_QUEUE_STATE,
  EXPORT_DELAYED_JOBS,
  EXPORT_GROUPS,
  entryMessage,
  type GroupCursor,
  type GroupExport,
  type GroupImport,
  IMPORT_DELAYED_JOBS,
  IMPORT_GROUP_STATE,
  jobPageMessage,
  type QueueExport,
  type QueueImport,
} from './backup-messages.ts'

export interface ExportedGroups {
  readonly entries: readonly GroupStateEntry[]
  /** The cursor for the next page; null on the last page. */
  readonly next: GroupCursor | null
  /** Groups that the caller may list, but not export completely. */
  readonly deniedGroups: readonly string[]
}

const TRANSACTION_WAIT_MS_MAX = 5000
const IMPORT_ID_CHARS_MAX = 64
/** The limit is high because the id of a dead letter contains both a group id and a job id. */
const JOB_ID_CHARS_MAX = 1024

export class BackupApi {
  readonly #broker: QueueContext

  constructor(broker: QueueContext) {
    this.#broker = broker
  }

  /**
   * Exports one page of group state. It queries one partition of the offsets topic at a time, so that a coordinator
   * change cannot hide groups.
   * Errors: INVALID_REQUEST, and any error from the coordinator.
   */
  async exportGroups(context: RequestContext, request: GroupExport): Promise<ExportedGroups> {
    const { coordinators, image, lookup } = this.#broker
    const { partition, transactionWaitMs } = request
    checkRange('transaction_wait_ms', transactionWaitMs, TRANSACTION_WAIT_MS_MAX)
    const partitionCount = await this.#offsetsPartitionCount()
    if (partitionCount === 0) return { entries: [], next: null, deniedGroups: [] }
    checkRange('cursor.partition', partition, partitionCount - 1)
    const denied = new Set<string>()
    for (let { after } = request; ;) {
      const page = await coordinators.sendToPartition(partition, EXPORT_GROUPS, { ...request, after })
      const hasUnknownTopic = ({ state }: GroupStateEntry): boolean =>
        'topicId' in state && !image().topicsById.has(state.topicId)
      const areTopicsKnown = (): boolean => !page.entries.some(hasUnknownTopic)
      if (!areTopicsKnown()) await lookup.confirmAbsence(areTopicsKnown, 'a topic of the groups')
      const entries = this.#filterAuthorized(context, page.entries, denied)
      const exported = { entries, deniedGroups: [...denied] }
      if (page.after === null) {
        return { ...exported, next: partition + 1 < partitionCount ? { partition: partition + 1, after: '' } : null }
      }
      // A cursor reveals a group id, so it must point at an entry that the caller may see.
      const last = entries.at(-1)
      if (last !== undefined) return { ...exported, next: { partition, after: exportSortKey(last) } }
      after = page.after
    }
  }

  /**
   * Imports one entry of a group's state.
   * Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, INVALID_CONFIG, and any error from GroupBackup.import or
   * the coordinator.
   */
  async importGroupState(context: RequestContext, request: GroupImport): Promise<void> {
    const { access, coordinators } = this.#broker
    access.assertOnCluster(context, 'alter')
    checkState(request.state)
    await coordinators.send(request.groupId, IMPORT_GROUP_STATE, request)
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, and any error from the coordinator. */
  async exportDelayedJobs(context: RequestContext, request: QueueExport): Promise<DelayedJobPage> {
    const { access, coordinators, lookup, quotas } = this.#broker
    access.assert(context, 'read', 'topic', request.queue)
    await lookup.topic(request.queue)
    if ((await this.#offsetsPartitionCount()) === 0) return { jobs: [], afterId: null }
    const read = (): Promise<DelayedJobPage> => coordinators.send(request.queue, EXPORT_DELAYED_JOBS, request)
    const page = await quotas.meterRead(context, read, ({ jobs }) => sizeOf(jobs))
    // A schedule's owner is a user name and a client address. Seeing them requires Describe on the cluster.
    return access.allows(context, 'describe', 'cluster', CLUSTER) ? page : { ...page, jobs: withoutOwners(page.jobs) }
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, and any coordinator error. */
  async importDelayedJobs(context: RequestContext, request: QueueImport): Promise<ImportProgress> {
    const { access, coordinators, lookup, quotas } = this.#broker
    const { queue, importId, firstIndex, jobs } = request
    access.assertOnCluster(context, 'alter')
    checkRange('length of import_id', importId.length, IMPORT_ID_CHARS_MAX, 1)
    checkRange('first_index', firstIndex)
    checkRange('number of jobs', jobs.length, PAGE_JOBS_MAX)
    if (isInternalTopic(queue)) throw internalTopicError(queue)
    for (const job of jobs) checkJob(job)
    await quotas.admitWrite(context, () => sizeOf(jobs))
    // Fetch the latest metadata, because the topic may just have been re-created through another broker.
    if (firstIndex === 0) await lookup.catchUp()
    const { topicId, partitions, configs } = await lookup.topic(queue)
    if (configs.get('queue.priorities') === 'yes') {
      for (const { value } of jobs) checkRange('priority', value.priority, partitions.length - 1)
    }
    return await coordinators.send(queue, IMPORT_DELAYED_JOBS, {
      ...request,
      jobs,
      importId: `${topicId}/${importId}`,
    })
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  async exportSettings(context: RequestContext): Promise<StoredSettings> {
    const { access, lookup, image } = this.#broker
    access.assertOnCluster(context, 'describe-configs')
    await lookup.catchUp()
    return image().brokerSettings
  }

  /** Exports the state of all groups for the cluster manifest, without authorization. Errors: the coordinators'. */
  async allGroupEntries(): Promise<GroupEntryMessage[]> {
    const entries: GroupEntryMessage[] = []
    const partitionCount = await this.#offsetsPartitionCount()
    for (let partition = 0; partition < partitionCount; partition++) {
      for (let after: string | null = ''; after !== null;) {
        const request: GroupExport = { partition, after, transactionWaitMs: 0 }
        const page = await this.#broker.coordinators.sendToPartition(partition, EXPORT_GROUPS, request)
        for (const entry of page.entries) entries.push(entryMessage(entry))
        after = page.after
      }
    }
    return entries
  }

  /** Exports delayed jobs for the cluster manifest, without authorization. Errors: the coordinator's. */
  async delayedJobPage(queue: string, afterId: string): Promise<JobPageMessage> {
    if ((await this.#offsetsPartitionCount()) === 0) return {}
    return jobPageMessage(await this.#broker.coordinators.send(queue, EXPORT_DELAYED_JOBS, { queue, afterId }))
  }

  /**
   * Moves the state of a queue's own group, which has the queue's name, after the queue was undeleted under another
   * name. It can be repeated, and needs no authorization. Errors: the coordinators'.
   */
  async renameOwnGroup(formerName: string, { name, topicId }: TopicImage): Promise<void> {
    const { coordinators, locator } = this.#broker
    const partition = locator.locate(formerName)?.partition
    if (name === formerName || partition === undefined) return
    const states: GroupBackupState[] = []
    for (let after: string | null = exportStartOf(formerName); after !== null;) {
      const request: GroupExport = { partition, after, transactionWaitMs: 0 }
      const page = await coordinators.sendToPartition(partition, EXPORT_GROUPS, request)
      for (const { groupId, state } of page.entries)
        if (
          groupId === formerName &&
          (state.kind === 'queue' || state.kind === 'controls') &&
          state.topicId === topicId
        )
          states.push(state)
      after = page.entries.at(-1)?.groupId === formerName ? page.after : null
    }
    // The controls come last, because a group with bindings skips jobs even without a worker.
    for (const state of states.toReversed()) await coordinators.send(name, IMPORT_GROUP_STATE, { groupId: name, state })
    if (states.length > 0) await coordinators.send(formerName, DROP_QUEUE_STATE, { groupId: formerName, topicId })
  }

  /** The partition count of the offsets topic; 0 if it does not exist yet. An export does not create the topic. */
  async #offsetsPartitionCount(): Promise<number> {
    const { image, lookup } = this.#broker
    const exists = (): boolean => image().topicsByName.has(OFFSETS_TOPIC)
    if (!exists()) await lookup.confirmAbsence(exists, `topic ${OFFSETS_TOPIC}`)
    return image().topicsByName.get(OFFSETS_TOPIC)?.partitions.length ?? 0
  }

  /**
   * Returns the entries that the caller may export.
   * @param denied receives the groups that the caller may list, but not export completely.
   */
  #filterAuthorized(context: RequestContext, all: readonly GroupStateEntry[], denied: Set<string>): GroupStateEntry[] {
    const { access, image } = this.#broker
    const mayListAllGroups = access.allows(context, 'describe', 'cluster', CLUSTER)
    return all.filter(({ groupId, state }) => {
      if ('topicId' in state) {
        const topic = image().topicsById.get(state.topicId)
        if (topic === undefined || !access.allows(context, 'describe', 'topic', topic.name)) return false
      }
      const isDescribable = access.allows(context, 'describe', 'group', groupId)
      const isAllowed =
        state.kind === 'settings' ? access.allows(context, 'describe-configs', 'group', groupId) : isDescribable
      if (!isAllowed && (mayListAllGroups || isDescribable)) denied.add(groupId)
      return isAllowed
    })
  }
}

function sizeOf(jobs: readonly StoredJob[]): number {
  return totalRecordBytes(jobs.map(({ value }) => value))
}

function withoutOwners(jobs: readonly StoredJob[]): readonly StoredJob[] {
  return jobs.map((job) => ({ ...job, value: withoutOwner(job.value) }))
}

function checkState(state: GroupBackupState): void {
  switch (state.kind) {
    case 'protocol':
      checkRange('length of protocol_type', Buffer.byteLength(state.protocolType), ID_BYTES_MAX)
      return
    case 'settings':
      for (const [name, value] of Object.entries(state.settings)) checkGroupSetting(name, value)
      return
    case 'offset':
    case 'controls':
      // Checked by the coordinator, like any commit or change of controls.
      return
    case 'queue': {
      checkRange('end_offset', state.endOffset)
      let nextOffset = 0
      for (const job of state.openJobs) {
        const { offset, notBeforeMs } = job
        const offsetMax = isFinishedAheadOfCursor({ notBeforeMs }) ? Number.MAX_SAFE_INTEGER : state.endOffset - 1
        checkRange('open_offsets', offset, offsetMax, nextOffset)
        checkRange('not_before_ms', notBeforeMs, Number.MAX_SAFE_INTEGER, -(2 ** 31))
        const spanEnd = offset - (offset % SURPLUS_SPAN) + SURPLUS_SPAN
        if (isSurplus(job)) checkRange('open_offsets', surplusOffsets(job).at(-1)!, spanEnd - 1)
        nextOffset = offset + 1
      }
    }
  }
}

function checkJob({ jobId, dueMs, sequence = 0, value }: StoredJob): void {
  checkRange('length of id', jobId.length, JOB_ID_CHARS_MAX, 1)
  checkRange('due_ms', dueMs)
  checkRange('sequence', sequence)
  checkRange('every_ms', value.everyMs)
  checkRange('priority', value.priority, PRIORITY_COUNT - 1)
  // Throws for a schedule that cannot be evaluated, which would block the queue's other delayed jobs.
  firstRunMs(value, 0)
}

/** @param label the field name, optionally preceded by words such as `length of`. */
function checkRange(label: string, value: number, max = Number.MAX_SAFE_INTEGER, min = 0): void {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return
  throw invalidField(label.split(' ').at(-1)!, `${label} is ${value}; it must be ${min} to ${max}`)
}
