/** The id of a queue's job, which stays the same among the dead letters and after a redrive. */
import { DEAD_LETTER_HEADERS, DEAD_SUFFIX } from './dead-letter-topic.ts'
import { JOB_HEADERS } from './job-headers.ts'

interface Header {
  readonly key: string
  readonly value: Buffer | null
}

/** In a request for a dead letter, marks `PARTITION@OFFSET` as the id of its job, not as the letter's own position. */
export const ORIGINAL_ID_PREFIX = '\0'

/**
 * Returns the position at which the job was first enqueued. If it has failed in another group than the queue's own, the
 * id of its dead letter ends with `/GROUP`, because a job can fail in each group.
 * @param queue the topic that has the record.
 * @param position `PARTITION@OFFSET` of the record.
 */
export function jobIdOf(queue: string, position: string, headers: readonly Header[]): string {
  if (headers.length === 0) return position
  const textOf = (name: string): string | undefined => headers.findLast(({ key }) => key === name)?.value?.toString()
  const source = queue.endsWith(DEAD_SUFFIX) ? textOf(DEAD_LETTER_HEADERS.topic) : undefined
  const originalId = textOf(JOB_HEADERS.redriven) === (source ?? queue) ? textOf(JOB_HEADERS.originalId) : undefined
  if (source === undefined) return originalId ?? position
  const [partition, offset, group] = (['partition', 'offset', 'group'] as const).map((name) =>
    textOf(DEAD_LETTER_HEADERS[name]),
  )
  // A delayed job that its queue has rejected never had a position.
  const failedId = Number(offset) >= 0 ? `${partition}@${offset}` : (textOf(JOB_HEADERS.putId) ?? position)
  return (originalId ?? failedId) + (group === undefined || group === source ? '' : `/${group}`)
}

/** Converts the id of a dead letter to its form in a request. */
export function deadLetterRef(id: string): string {
  return /^\d+@\d+$/.test(id) ? ORIGINAL_ID_PREFIX + id : id
}
