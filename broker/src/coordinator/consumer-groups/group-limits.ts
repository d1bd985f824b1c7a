/** Validates group requests against their limits. Errors name the field, its value and the limit. */

import { type ErrorName, StratalogError } from '@stratalog/proto'
import { atCapacity } from '../../runtime/capacities.ts'
import type { AssignorName, GroupConfig, HeartbeatRequest, OffsetCommit, Subscription } from './group-types.ts'

/**
 * UTF-8 size limit of group, member, instance and client ids, and of rack names. It equals the maximum string length
 * of the Kafka protocol.
 */
export const ID_BYTES_MAX = 32_767
/** The longest group id that is exempt from {@link GROUP_ID_TOTAL_BYTES_MAX}. */
const SHORT_ID_CHARS_MAX = 255
/**
 * Limit on a group id's size multiplied by the group's number of offsets, because every offset record repeats the id.
 */
const GROUP_ID_TOTAL_BYTES_MAX = 64 * 1024 * 1024
/** Maximum number of topic names in a subscription. */
export const SUBSCRIBED_TOPICS_MAX = 10_000
/** Maximum total length of a subscription's topic names, which must fit into one record. */
export const SUBSCRIBED_CHARS_MAX = 524_288
export const TOPIC_NAME_CHARS_MAX = 249
export const TOPIC_PATTERN_CHARS_MAX = 32_767
/**
 * Length limit of a pattern with a counted repetition such as `{1000}`, which multiplies the size of the compiled
 * program.
 */
const COUNTED_PATTERN_CHARS_MAX = 1000
/** Length limit of an offset's metadata, in UTF-16 code units, as Kafka counts it. */
export const OFFSET_METADATA_CHARS_MAX = 4096
/** Maximum estimated size of one transaction's offsets, which must fit into one record. */
export const TRANSACTION_BYTES_MAX: number = 1024 * 1024
/** Limits on the number and total size of a group's pending transactional offset commits ("staged" offsets). */
export const STAGED_TRANSACTIONS_MAX = 10_000
export const STAGED_BYTES_MAX: number = 8 * 1024 * 1024
/** The largest rebalance timeout. Kafka clients send this value for "no limit". */
export const REBALANCE_TIMEOUT_MAX_MS: number = 2 ** 31 - 1

export const ASSIGNOR_NAMES: readonly AssignorName[] = ['uniform', 'range']

export function checkGroupId(groupId: string): StratalogError | null {
  return checkId('group_id', groupId, 'INVALID_GROUP_ID')
}

/** Like {@link checkGroupId}, but accepts the empty id, under which Kafka clients may commit without joining. */
export function checkOptionalGroupId(groupId: string): StratalogError | null {
  return checkText('group_id', groupId, 'INVALID_GROUP_ID')
}

/**
 * Enforces {@link GROUP_ID_TOTAL_BYTES_MAX}.
 * @param offsetCount the group's committed offsets plus those of the request.
 */
export function checkOffsetCount(groupId: string, offsetCount: number): StratalogError | null {
  if (groupId.length <= SHORT_ID_CHARS_MAX) return null
  const countMax = Math.floor(GROUP_ID_TOTAL_BYTES_MAX / Buffer.byteLength(groupId))
  if (offsetCount <= countMax) return null
  return overLimit(
    'including this commit, a group with an id this long',
    offsetCount,
    countMax,
    'INVALID_GROUP_ID',
    'offsets',
  )
}

export function checkMemberIds({
  groupId,
  memberId,
  instanceId,
}: Pick<HeartbeatRequest, 'groupId' | 'memberId' | 'instanceId'>): StratalogError | null {
  return (
    checkGroupId(groupId) ??
    checkId('member_id', memberId, 'INVALID_REQUEST') ??
    (instanceId === '' ? null : checkId('instance_id', instanceId, 'INVALID_REQUEST'))
  )
}

/**
 * Validates a subscription, except for the syntax of its pattern.
 * @param allowsInvalidTopicNames whether to accept invalid topic names, as Kafka does.
 */
export function checkSubscription(
  subscription: Subscription,
  config: Pick<GroupConfig, 'sessionTimeoutMinMs' | 'sessionTimeoutMaxMs'>,
  allowsInvalidTopicNames = false,
): StratalogError | null {
  const { topics, topicPattern, clientId, rack, assignor, rebalanceTimeoutMs, sessionTimeoutMs } = subscription
  const { sessionTimeoutMinMs, sessionTimeoutMaxMs } = config
  if (assignor !== '' && !(ASSIGNOR_NAMES as readonly string[]).includes(assignor)) {
    return new StratalogError('UNSUPPORTED_ASSIGNOR', `assignor is ${quoted(assignor)}; it must be uniform or range`)
  }
  const patternCharsMax = /\{\d/.test(topicPattern) ? COUNTED_PATTERN_CHARS_MAX : TOPIC_PATTERN_CHARS_MAX
  if (topicPattern.length > patternCharsMax) {
    return overLimit('topic_pattern', topicPattern.length, patternCharsMax, 'INVALID_REGULAR_EXPRESSION')
  }
  return (
    checkTopics(topics, allowsInvalidTopicNames) ??
    checkText('client_id', clientId) ??
    checkText('rack', rack) ??
    checkTimeout('rebalance_timeout_ms', rebalanceTimeoutMs, 1, REBALANCE_TIMEOUT_MAX_MS) ??
    checkTimeout('session_timeout_ms', sessionTimeoutMs, sessionTimeoutMinMs, sessionTimeoutMaxMs)
  )
}

export function checkCommit(commit: OffsetCommit): StratalogError | null {
  const { topicId, partition, offset, leaderEpoch, metadata, interruption } = commit
  const invalid = (field: string, text: string): StratalogError =>
    new StratalogError('INVALID_REQUEST', text, { partition, metadata: { field, topicId } })
  if (!Number.isSafeInteger(offset) || offset < 0) {
    return invalid('offset', `offset to commit for partition ${partition} is ${offset}; it must be 0 to 2^53 - 1`)
  }
  if ((leaderEpoch | 0) !== leaderEpoch || leaderEpoch < -1) {
    return invalid('leader_epoch', `leader_epoch is ${leaderEpoch}; it must be -1 (unknown) to 2^31 - 1`)
  }
  const endOffset = interruption?.endOffset ?? 0
  if (!Number.isSafeInteger(endOffset) || endOffset < 0) {
    const text = `interruption.end_offset of partition ${partition} is ${endOffset}; it must be 0 (not known) to 2^53 - 1`
    return invalid('interruption.end_offset', text)
  }
  return checkMetadata(metadata)
}

export function checkMetadata({ length }: string): StratalogError | null {
  if (length <= OFFSET_METADATA_CHARS_MAX) return null
  return overLimit('metadata', length, OFFSET_METADATA_CHARS_MAX, 'OFFSET_METADATA_TOO_LARGE')
}

function checkTopics(topics: readonly string[], allowsInvalidTopicNames: boolean): StratalogError | null {
  if (topics.length > SUBSCRIBED_TOPICS_MAX) {
    return overLimit('topics', topics.length, SUBSCRIBED_TOPICS_MAX, 'INVALID_REQUEST', 'names')
  }
  let chars = 0
  for (const name of topics) {
    if (!allowsInvalidTopicNames && (name.length === 0 || name.length > TOPIC_NAME_CHARS_MAX)) {
      return outOfRange('topics: a name', name.length, 1, TOPIC_NAME_CHARS_MAX, 'INVALID_TOPIC', 'characters')
    }
    chars += name.length
  }
  return chars > SUBSCRIBED_CHARS_MAX
    ? overLimit('topics', chars, SUBSCRIBED_CHARS_MAX, 'INVALID_REQUEST', 'characters in total')
    : null
}

function checkId(field: string, id: string, code: ErrorName): StratalogError | null {
  return id === '' ? outOfRange(field, 0, 1, ID_BYTES_MAX, code, 'bytes') : checkText(field, id, code)
}

/** Checks the size of a string. Also rejects lone surrogates, because UTF-8 encoding would make different ids equal. */
function checkText(field: string, text: string, code: ErrorName = 'INVALID_REQUEST'): StratalogError | null {
  const bytes = Buffer.byteLength(text)
  if (bytes > ID_BYTES_MAX) return overLimit(field, bytes, ID_BYTES_MAX, code, 'bytes')
  if (!/\p{Cs}/u.test(text)) return null
  return new StratalogError(code, `${field} is not valid Unicode: ${quoted(text)}`, { metadata: { field } })
}

function checkTimeout(field: string, value: number, min: number, max: number): StratalogError | null {
  if (value === 0 || (Number.isSafeInteger(value) && value >= min && value <= max)) return null
  return outOfRange(field, value, min, max, 'INVALID_REQUEST', 'ms')
}

function overLimit(field: string, actual: number, max: number, code: ErrorName, unit = 'characters'): StratalogError {
  const text = `${field} has ${actual} ${unit}; the limit is ${max}`
  return new StratalogError(code, text, { metadata: { field, limit: String(max) } })
}

export function groupFullError(text: string, limit: number): StratalogError {
  const metadata = { limit: String(limit) }
  return atCapacity('group-size', new StratalogError('GROUP_MAX_SIZE_REACHED', text, { metadata }))
}

function outOfRange(
  field: string,
  actual: number,
  min: number,
  max: number,
  code: ErrorName,
  unit: string,
): StratalogError {
  const text = `${field} has ${actual} ${unit}; it must be ${min} to ${max}`
  return new StratalogError(code, text, { metadata: { field, limit: String(max) } })
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, SHORT_ID_CHARS_MAX))
}
