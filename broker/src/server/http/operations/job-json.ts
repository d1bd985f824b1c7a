/** Converts a delivered queue job to the JSON form of the HTTP API. */
import { JOB_HEADERS } from '@stratalog/proto'
import type { Job } from '@stratalog/proto/http-api'
import type { Delivery } from '../../../service/queues/queue-messages.ts'
import { recordAsJson } from './records/record-json.ts'

export function jobAsJson(delivery: Delivery): Job {
  const { partition, offset, attempt, epoch, content, lockedUntilMs, countedAttempts } = delivery
  const { timestampMs, key, value, headers } = content
  const record = recordAsJson(partition, { offset, timestamp: timestampMs, key, value, headers: [...headers] })
  const { partition: _, offset: __, timestamp, ...fields } = record
  const putId = headers.findLast((header) => header.key === JOB_HEADERS.putId)?.value ?? null
  return {
    // `job` identifies this delivery, whereas `id` identifies the job across all its deliveries.
    job: `${partition}-${offset}-${attempt}-${epoch}`,
    id: `${partition}@${offset}`,
    ...(putId !== null && { putId: putId.toString() }),
    attempt: countedAttempts,
    putAtMs: timestamp,
    ...(lockedUntilMs > 0 && { lockedUntilMs: Math.round(lockedUntilMs) }),
    ...fields,
  }
}
