/**
 * The ids under which a queue's delayed jobs are stored. Ids that begin with NUL are reserved for the broker. A
 * "marker" is a bookkeeping entry that is not a job.
 *
 * | Id | Contents |
 * |---|---|
 * | `\0now/ID` | a job without a delay; the prefix separates it from a schedule with the same ID |
 * | `\0redrive/...` | a dead letter that is being returned to its queue (redriven) |
 * | `\0request/ID`, `\0import/ID` | a marker that makes a request idempotent |
 * | `\0topic` | a marker with the id of the topic to which the jobs belong |
 *
 * After a `now` or `redrive` job has been enqueued, only its id is kept, for deduplication.
 *
 * Markers are stored in the same form as those deduplication ids, so they expire and are never enqueued.
 */

const RESERVED_PREFIX = '\0'
const IMMEDIATE_PREFIX = '\0now/'
const REQUEST_PREFIX = '\0request/'
const IMPORT_PREFIX = '\0import/'
const SEQUENCE_DIGITS = 14

export const TOPIC_MARKER_ID = '\0topic'
/** Length of the random part of a generated id. */
export const ID_SUFFIX_BYTES = 9

export function isReservedId(jobId: string): boolean {
  return jobId.startsWith(RESERVED_PREFIX)
}

export function isMarkerId(storedId: string): boolean {
  return storedId === TOPIC_MARKER_ID || storedId.startsWith(REQUEST_PREFIX) || storedId.startsWith(IMPORT_PREFIX)
}

export function immediateId(jobId: string): string {
  return IMMEDIATE_PREFIX + jobId
}

export function requestMarkerId(requestId: string): string {
  return REQUEST_PREFIX + requestId
}

export function importMarkerId(importId: string): string {
  return IMPORT_PREFIX + importId
}

export function redriveId(deadLetterId: string): string {
  return `${RESERVED_PREFIX}redrive/${deadLetterId}`
}

/** Converts a stored id to the job id that clients see; null for an id that is internal to the broker. */
export function publicId(storedId: string): string | null {
  const jobId = storedId.startsWith(IMMEDIATE_PREFIX) ? storedId.slice(IMMEDIATE_PREFIX.length) : storedId
  return isReservedId(jobId) ? null : jobId
}

/**
 * Generates an id in UUID format that sorts by sequence number.
 * @param suffix {@link ID_SUFFIX_BYTES} random bytes in hexadecimal.
 */
export function generateJobId(sequence: number, suffix: string): string {
  const digits = sequence.toString(16).padStart(SEQUENCE_DIGITS, '0') + suffix
  return `${digits.slice(0, 8)}-${digits.slice(8, 12)}-${digits.slice(12, 16)}-${digits.slice(16, 20)}-${digits.slice(20)}`
}
