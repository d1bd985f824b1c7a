/** The naming convention that links subjects to topics: `orders-key` and `orders-value` describe the topic `orders`. */

export type RecordPart = 'key' | 'value'

export function subjectOf(topic: string, part: RecordPart): string {
  return `${topic}-${part}`
}

/** The name of the topic whose ACLs apply to a subject. It is the subject itself unless that follows the convention. */
export function topicOfSubject(subject: string): string {
  return subject.replace(/(?<=.)-(?:key|value)$/s, '')
}
