/** Converts a failed job to a dead letter by adding headers, and back for a redrive (a return to its queue). */

import {
  DEAD_LETTER_HEADER_PREFIX,
  DEAD_LETTER_HEADERS,
  DEAD_LETTER_STACK_HEADER,
  DEAD_SUFFIX,
  JOB_HEADERS,
  jobIdOf,
} from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import { PRIORITIES, PRIORITY_COUNT, type Priority } from '../../coordinator/queues/priorities.ts'
import type { DeadJob, JobContent } from '../../coordinator/queues/queue-types.ts'
import { headerText, type JobRecord, withHeader } from './delayed-job-check.ts'

/**
 * The settings of a dead-letter topic. Retention is long, to give an operator time to act. Dead letters that the broker
 * writes may exceed `max.message.bytes`.
 */
export const DEAD_LETTER_TOPIC_CONFIGS: Readonly<Record<string, string>> = {
  'retention.ms': String(30 * 24 * 3_600_000),
  'max.message.bytes': String(8 * 1024 * 1024),
}

/** The names of the headers that a dead letter adds. They follow the job's own headers, in this order. */
export const DEAD_HEADERS: typeof DEAD_LETTER_HEADERS & { readonly stack: string } = {
  ...DEAD_LETTER_HEADERS,
  stack: DEAD_LETTER_STACK_HEADER,
}

export interface FailedJob {
  readonly queue: string
  readonly groupId: string
  readonly dead: DeadJob
  readonly content: JobContent
}

export interface RedrivenJob extends JobRecord {
  /** Meaningful only if the queue has priorities. */
  readonly priority: number
}

export function isDeadLetterQueue(name: string): boolean {
  return name.endsWith(DEAD_SUFFIX)
}

export function toDeadLetter({ queue, groupId, dead, content }: FailedJob): JobRecord {
  const { partition, offset, attempt } = dead.delivery
  const texts: Readonly<Record<keyof typeof DEAD_HEADERS, string | null>> = {
    topic: queue,
    partition: String(partition),
    offset: String(offset),
    timestamp: String(content.timestampMs),
    group: groupId,
    attempts: String(attempt),
    error: dead.error?.name || null,
    message: dead.reason,
    stack: dead.error?.stack || null,
  }
  const added = (Object.keys(DEAD_HEADERS) as (keyof typeof DEAD_HEADERS)[]).flatMap((name) => {
    const text = texts[name]
    return text === null ? [] : [{ key: DEAD_HEADERS[name], value: Buffer.from(text) }]
  })
  // If a dead letter fails again in the dead-letter queue, keep its earlier headers, which a redrive needs.
  const keptHeaders = isDeadLetterQueue(queue)
    ? content.headers
    : content.headers.filter(({ key }) => !key.startsWith(DEAD_LETTER_HEADER_PREFIX))
  return { key: content.key, value: content.value, headers: [...keptHeaders, ...added] }
}

/**
 * Converts a dead letter back to a job, for a redrive (moving it back to its queue).
 * @param queue the queue to which the job returns. After a restore, its name may differ from the one in the headers.
 */
export function toRedrivenJob(queue: string, { key, value, headers }: JobRecord): RedrivenJob {
  // A job that returns to a dead-letter queue loses only its last set of dead-letter headers.
  const removalStartIndex = isDeadLetterQueue(queue)
    ? headers.findLastIndex((header) => header.key === DEAD_HEADERS.topic)
    : 0
  const keptHeaders = headers.filter(
    (header, index) => index < removalStartIndex || !header.key.startsWith(DEAD_LETTER_HEADER_PREFIX),
  )
  const partition = Number(headerText(headers, DEAD_HEADERS.partition) ?? 0)
  let job = withHeader(
    { key, value, headers: keptHeaders, priority: priorityOf(keptHeaders, partition) },
    JOB_HEADERS.redriven,
    queue,
  )
  const group = headerText(headers, DEAD_HEADERS.group)
  // A negative partition means that the queue rejected the job. No group has seen it, so it goes to all groups.
  if (!group || partition < 0) return job
  const [originalId] = jobIdOf(queue + DEAD_SUFFIX, '', headers).split('/')
  job = withHeader(job, JOB_HEADERS.originalId, originalId!)
  // Deliver the job only to the group in which it failed. A group named after the queue follows the queue's new name.
  return withHeader(job, JOB_HEADERS.onlyGroup, group === headerText(headers, DEAD_HEADERS.topic) ? queue : group)
}

function priorityOf(headers: readonly RecordHeader[], partition: number): number {
  const name = headerText(headers, JOB_HEADERS.priority) ?? ''
  if (Object.hasOwn(PRIORITIES, name)) return PRIORITIES[name as Priority]
  return Number.isInteger(partition) && partition > 0 && partition < PRIORITY_COUNT ? partition : PRIORITIES.normal
}
