/**
 * The ids under which a queue's delayed jobs are stored. Ids that begin with NUL belong to the broker:
 *
 * | Id | Contents |
 * |---|---|
 * | `\0now/ID` | an undelayed job with this ID; kept separate from a schedule with the same ID |
 * | `\0redrive/...` | a redriven dead letter |
 * | `\0request/ID`, `\0import/ID` | a marker that makes a request idempotent |
 * | `\0topic` | a marker with the id of the topic to which the jobs belong |
 *
 * Once a job of the first two kinds is enqueued, its entry remains only as a deduplication id.
 *
 * Markers are stored in the same form as deduplication ids. Release 0.2.0 therefore keeps them until they expire, and
 * never enqueues them.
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

export function redriveId(letterId: string): string {
  return `${RESERVED_PREFIX}redrive/${letterId}`
}

/** The client-visible id of a stored job; null for an id that is internal to the broker. */
export function publicId(storedId: string): string | null {
  const jobId = storedId.startsWith(IMMEDIATE_PREFIX) ? storedId.slice(IMMEDIATE_PREFIX.length) : storedId
  return isReservedId(jobId) ? null : jobId
}

/**
 * Generates an id in UUID format that sorts by sequence number. This keeps jobs in order even below feature level 3,
 * where sequence numbers are not stored.
 * @param suffix {@link ID_SUFFIX_BYTES} random bytes in hexadecimal.
 */
export function generatedId(sequence: number, suffix: string): string {
  const digits = sequence.toString(16).padStart(SEQUENCE_DIGITS, '0') + suffix
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
