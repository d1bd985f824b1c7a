/** The names of dead-letter topics and of the headers that are added to a dead letter. */

/** The suffix that turns a queue's name into the name of its dead-letter topic. */
export const DEAD_SUFFIX = '.dead'

export const DEAD_LETTER_HEADER_PREFIX = 'stratalog.dead-letter.'

/** The headers that are appended to a dead letter's original headers, in this order. */
export const DEAD_LETTER_HEADERS = {
  topic: 'stratalog.dead-letter.topic',
  /** The partition and the offset are -1 for a job that has no position, because its queue rejected it. */
  partition: 'stratalog.dead-letter.partition',
  offset: 'stratalog.dead-letter.offset',
  /** The record's timestamp, in ms since 1970. */
  timestamp: 'stratalog.dead-letter.timestamp',
  group: 'stratalog.dead-letter.group',
  attempts: 'stratalog.dead-letter.attempts',
  /** The code or name of the handler's error. Absent for a job whose worker reported no error. */
  error: 'stratalog.dead-letter.error',
  message: 'stratalog.dead-letter.message',
} as const

/** The stack of the handler's error, if it was reported. Only the dead letters of queues have it. */
export const DEAD_LETTER_STACK_HEADER = 'stratalog.dead-letter.stack'
