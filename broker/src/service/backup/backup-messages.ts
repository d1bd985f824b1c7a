/**
 * Converts the protobuf messages of the Backup service, and defines the peer requests that forward them to
 * coordinators. Clients and peers use the same messages.
 */

import * as v from '@badrap/valita'
import { stratalog } from '@stratalog/proto'
import { controlsMessage, controlsOf } from '../../coordinator/consumer-groups/controls-codec.ts'
import type {
  GroupBackupState,
  GroupStateEntry,
  GroupStatePage,
} from '../../coordinator/consumer-groups/group-backup.ts'
import { ownerField } from '../../coordinator/consumer-groups/group-records.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { topicIdToHex } from '../groups/group-topics.ts'
import { invalidField } from '../invalid-field.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { DelayedJobImport, DelayedJobPage, ImportProgress, StoredJob } from '../queues/delayed-job-backup.ts'
import { jobContentOf } from '../queues/queue-messages.ts'

const v1 = stratalog.v1

/** The position from which the export of group state continues. */
export interface GroupCursor {
  /** A partition of the offsets topic. */
  readonly partition: number
  /** The key of the last exported entry; empty to start at the beginning. See GroupBackup.export. */
  readonly after: string
}

export interface GroupExport extends GroupCursor {
  /** How long to wait for open transactions. */
  readonly transactionWaitMs: number
}

export interface GroupImport {
  readonly groupId: string
  readonly state: GroupBackupState
}

export interface QueueExport {
  readonly queue: string
  /** The id of the last exported job; empty for the first page. */
  readonly afterId: string
}

export interface QueueImport extends DelayedJobImport {
  readonly queue: string
}

type EntryMessage = stratalog.v1.GroupStateEntry.$Properties

const TIMEOUT_MS = 15_000

export function entryMessage({ groupId, state }: GroupStateEntry): EntryMessage {
  switch (state.kind) {
    case 'protocol':
      return { groupId, protocol: { isClassic: state.isClassic, protocolType: state.protocolType } }
    case 'settings':
      return { groupId, settings: { settings: state.settings } }
    case 'offset': {
      const { partition, offset, leaderEpoch, metadata } = state
      return {
        groupId,
        offset: { topicId: Buffer.from(state.topicId, 'hex'), partition, offset, leaderEpoch, metadata },
      }
    }
    case 'queue': {
      const { partition, endOffset, openJobs } = state
      const queue = {
        topicId: Buffer.from(state.topicId, 'hex'),
        partition,
        endOffset,
        openOffsets: openJobs.map(({ offset }) => offset),
        attempts: openJobs.map(({ attempts }) => attempts),
        notBeforeMs: openJobs.map(({ notBeforeMs }) => notBeforeMs),
      }
      return { groupId, queue }
    }
    case 'controls':
      return {
        groupId,
        controls: { topicId: Buffer.from(state.topicId, 'hex'), controls: controlsMessage(state.controls) },
      }
  }
}

/** Errors: INVALID_REQUEST. */
export function groupImportOf(message: stratalog.v1.GroupStateEntry): GroupImport {
  const { groupId, protocol, settings, offset, controls } = message
  if (protocol) return { groupId, state: { kind: 'protocol', ...protocol } }
  if (settings) return { groupId, state: { kind: 'settings', settings: { ...settings.settings } } }
  if (offset) return { groupId, state: { kind: 'offset', ...offset, topicId: topicIdToHex(offset.topicId) } }
  if (controls) {
    const topicId = topicIdToHex(controls.topicId)
    return { groupId, state: { kind: 'controls', topicId, controls: controlsOf(controls.controls) } }
  }
  if (!message.queue)
    throw invalidField('state', 'state is missing; it must be protocol, settings, offset, queue or controls')
  const { topicId, partition, endOffset, openOffsets, attempts, notBeforeMs } = message.queue
  if (attempts.length !== openOffsets.length || notBeforeMs.length !== openOffsets.length) {
    const text = `attempts and not_before_ms must each have ${openOffsets.length} entries, as open_offsets has`
    throw invalidField('attempts', text)
  }
  const openJobs = openOffsets.map((offset, i) => ({ offset, attempts: attempts[i]!, notBeforeMs: notBeforeMs[i]! }))
  return { groupId, state: { kind: 'queue', topicId: topicIdToHex(topicId), partition, endOffset, openJobs } }
}

function jobMessage({ jobId, dueMs, sequence, value }: StoredJob): stratalog.v1.StoredDelayedJob.$Properties {
  return { id: jobId, dueMs, sequence: sequence ?? null, ...value, headers: [...value.headers] }
}

function jobOf(message: stratalog.v1.StoredDelayedJob): StoredJob {
  const { id, dueMs, everyMs, cron, timeZone, priority, keepsId, isPut } = message
  return {
    jobId: id,
    dueMs,
    ...(message.sequence ? { sequence: message.sequence } : {}),
    value: {
      everyMs,
      cron,
      timeZone,
      priority,
      keepsId,
      isPut,
      ...jobContentOf(message),
      ...ownerField(message.owner),
    },
  }
}

export function jobPageMessage({ jobs, afterId }: DelayedJobPage): stratalog.v1.ExportDelayedJobsResponse.$Properties {
  return { jobs: jobs.map(jobMessage), nextAfterId: afterId ?? '' }
}

export function queueImportOf(request: stratalog.v1.ImportDelayedJobsRequest): QueueImport {
  return { ...request, jobs: request.jobs.map(jobOf) }
}

export const EXPORT_GROUPS: PeerRequestType<GroupExport, GroupStatePage> = {
  kind: 'export-groups',
  timeoutMs: TIMEOUT_MS,
  request: protobufCodec(
    v1.ExportGroupsRequest,
    ({ transactionWaitMs, ...cursor }) => ({ cursor, transactionWaitMs }),
    groupExportOf,
  ),
  response: protobufCodec(
    v1.ExportGroupsResponse,
    ({ entries, after }) => ({ entries: entries.map(entryMessage), next: after === null ? null : { after } }),
    ({ entries, next }) => ({ entries: entries.map(groupImportOf), after: next?.after ?? null }),
  ),
}

export function groupExportOf({ cursor, transactionWaitMs }: stratalog.v1.ExportGroupsRequest): GroupExport {
  return { partition: cursor?.partition ?? 0, after: cursor?.after ?? '', transactionWaitMs }
}

export const IMPORT_GROUP_STATE: PeerRequestType<GroupImport, null> = {
  kind: 'import-group-state',
  timeoutMs: TIMEOUT_MS,
  request: protobufCodec(v1.GroupStateEntry, entryMessage, groupImportOf),
  response: EMPTY_BODY,
}

export const DROP_QUEUE_STATE: PeerRequestType<{ groupId: string; topicId: string }, null> = {
  kind: 'drop-queue-state',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ groupId: v.string(), topicId: v.string() })),
  response: EMPTY_BODY,
}

export const EXPORT_DELAYED_JOBS: PeerRequestType<QueueExport, DelayedJobPage> = {
  kind: 'export-delayed-jobs',
  timeoutMs: TIMEOUT_MS,
  request: protobufCodec(v1.ExportDelayedJobsRequest, unchanged, unchanged),
  response: protobufCodec(v1.ExportDelayedJobsResponse, jobPageMessage, ({ jobs, nextAfterId }) => {
    return { jobs: jobs.map(jobOf), afterId: nextAfterId || null }
  }),
}

export const IMPORT_DELAYED_JOBS: PeerRequestType<QueueImport, ImportProgress> = {
  kind: 'import-delayed-jobs',
  timeoutMs: TIMEOUT_MS,
  request: protobufCodec(
    v1.ImportDelayedJobsRequest,
    (request) => ({ ...request, jobs: request.jobs.map(jobMessage) }),
    queueImportOf,
  ),
  response: protobufCodec(v1.ImportDelayedJobsResponse, unchanged, unchanged),
}

function unchanged<Body>(body: Body): Body {
  return body
}
