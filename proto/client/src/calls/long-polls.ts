/** Identifies long polls: unary calls whose response the broker may delay until there is something to report. */
import { FetchService, GroupsService, MetadataService, QueuesService } from '@stratalog/proto'

/** Maps each method path to the request field that enables waiting; null if the method always waits. */
const WAIT_FIELDS: ReadonlyMap<string, string | null> = new Map([
  [FetchService.fetchRecords.path, 'maxWaitMs'],
  [GroupsService.heartbeat.path, 'maxWaitMs'],
  [MetadataService.describeTopics.path, 'wait'],
  [QueuesService.requestJob.path, null],
  [QueuesService.takeJobs.path, 'waitMs'],
])

export function isLongPoll(path: string, request: unknown): boolean {
  const field = WAIT_FIELDS.get(path)
  if (field === undefined) return false
  return field === null || Boolean((request as Readonly<Record<string, unknown>> | null)?.[field])
}
