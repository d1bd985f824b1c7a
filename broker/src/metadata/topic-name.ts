/** Validates topic names. They become directory names, so the character set is small. Source: Kafka Topic.validate. */
import { StratalogError } from '@stratalog/proto'

/**
 * Maximum length of a topic name. With a partition number appended, it stays below the file name limit of 255 bytes.
 */
export const TOPIC_NAME_CHARS_MAX = 249

const UNDERSCORES = '__'
/** Kafka's internal topics. Other names may begin with underscores, such as `__strimzi_canary`. */
const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  '__cluster_metadata',
  '__consumer_offsets',
  '__share_group_state',
  '__transaction_state',
])
/** Reserved for future internal topics. */
const RESERVED_TOPIC = /^__stratalog_[a-z_]*$/

/** Returns the error for an invalid topic name, or null. */
export function checkTopicName(name: string): StratalogError | null {
  const fault = invalidNameReason(name)
  return fault === null
    ? null
    : StratalogError.withoutStack('INVALID_TOPIC', `topic name ${quoted(name)} ${fault}`, { topic: name })
}

/** Whether the topic is internal to the brokers. Clients cannot create, write to or delete such a topic. */
export function isInternalTopic(name: string): boolean {
  return name.startsWith(UNDERSCORES) && (INTERNAL_TOPICS.has(name) || RESERVED_TOPIC.test(name))
}

/** Returns the error for a client operation that is not allowed on an internal topic. */
export function internalTopicError(name: string): StratalogError {
  return StratalogError.withoutStack('INVALID_TOPIC', `${name} is internal: the name is reserved for the brokers`, {
    topic: name,
  })
}

function invalidNameReason(name: string): string | null {
  if (name === '') return 'is empty'
  if (name === '.' || name === '..') return 'is a reserved directory name'
  if (name.length > TOPIC_NAME_CHARS_MAX)
    return `has ${name.length} characters, at most ${TOPIC_NAME_CHARS_MAX} are allowed`
  const invalidCharacter = /[^a-zA-Z0-9._-]/.exec(name)
  return invalidCharacter === null ? null : `contains ${quoted(invalidCharacter[0])}; allowed are a-z A-Z 0-9 . _ -`
}

function quoted(text: string): string {
  return JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}...` : text)
}
