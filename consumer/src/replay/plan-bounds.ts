/** Resolves the `from` and `to` bounds of a replay to an offset in each partition. */
import { parseDuration, type TopicPartition } from '@stratalog/proto'
import { singleKeyOf } from '../positions.ts'
import { invalidField, partitionError } from './errors.ts'
import type { ReplayBound } from './plan-options.ts'
import type { ReplaySource, SourceBounds, SourceCallOptions } from './source.ts'

export type CheckedBound =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'offset'; readonly offsetOf: (topicPartition: TopicPartition) => number }
  | { readonly kind: 'timestamp'; readonly timestampMs: number }
  | { readonly kind: 'group'; readonly groupId: string }

/**
 * Validates a bound, and converts `ago` to a timestamp. Errors: INVALID_REQUEST naming the field.
 * @param nowMs the time from which `ago` is subtracted.
 */
export function checkBound(bound: ReplayBound, field: string, nowMs: number): CheckedBound {
  if (bound === 'earliest' || bound === 'latest') return { kind: bound }
  // A bound with more than one property would be ambiguous.
  if (typeof bound === 'object' && singleKeyOf(bound) !== null) {
    if ('offset' in bound) {
      const offset = checkedOffset(bound.offset, `${field}.offset`)
      return { kind: 'offset', offsetOf: () => offset }
    }
    if ('offsets' in bound) {
      const { offsets } = bound
      const offsetOf = ({ topic, partition }: TopicPartition): number => {
        const name = `${field}.offsets.${topic}.${partition}`
        const offset = offsets[topic]?.[partition]
        if (offset === undefined) throw invalidField(name, `${field}.offsets has no offset for ${topic}-${partition}`)
        return checkedOffset(offset, name)
      }
      return { kind: 'offset', offsetOf }
    }
    if ('timestamp' in bound) return { kind: 'timestamp', timestampMs: checkedInstant(bound.timestamp, field) }
    if ('ago' in bound) return { kind: 'timestamp', timestampMs: Math.max(0, nowMs - durationMs(bound.ago, field)) }
    if ('group' in bound) {
      if (typeof bound.group === 'string' && bound.group.length > 0) return { kind: 'group', groupId: bound.group }
      throw invalidField(`${field}.group`, `${field}.group is ${JSON.stringify(bound.group)}; it must name a group`)
    }
  }
  const expected = "it must be 'earliest', 'latest', {offset}, {offsets}, {timestamp}, {ago} or {group}"
  throw invalidField(field, `${field} is ${JSON.stringify(bound)}; ${expected}`)
}

/** The bound in words, for the manifest. */
export function boundText(bound: ReplayBound): string {
  if (typeof bound === 'string') return bound
  if ('offset' in bound) return `offset ${bound.offset}`
  if ('offsets' in bound) return `offsets ${JSON.stringify(bound.offsets)}`
  if ('timestamp' in bound) return new Date(bound.timestamp).toISOString()
  if ('ago' in bound) return `${bound.ago} ago`
  return `group ${bound.group}`
}

/** Throws INVALID_REQUEST if `from` is after `to`, in the cases where that is evident without reading the log. */
export function checkBoundOrder(
  from: CheckedBound,
  to: CheckedBound,
  topicPartitions: readonly TopicPartition[],
): void {
  if (from.kind === 'timestamp' && to.kind === 'timestamp' && from.timestampMs > to.timestampMs) {
    throw invalidField('from', `from (${iso(from.timestampMs)}) is after to (${iso(to.timestampMs)})`)
  }
  if (from.kind !== 'offset' || to.kind !== 'offset') return
  for (const topicPartition of topicPartitions) {
    const start = from.offsetOf(topicPartition)
    const end = to.offsetOf(topicPartition)
    if (start > end) {
      throw invalidField(
        'from',
        `from (${start}) is after to (${end}) in ${topicPartition.topic}-${topicPartition.partition}`,
      )
    }
  }
}

/**
 * Resolves the bound to an offset per partition, in order; null where a group has no committed offset.
 * Errors: any error of the source.
 */
export async function resolveBound(
  source: ReplaySource,
  bound: CheckedBound,
  topicPartitions: readonly TopicPartition[],
  logBounds: readonly SourceBounds[],
  options: SourceCallOptions,
): Promise<(number | null)[]> {
  switch (bound.kind) {
    case 'earliest':
      return logBounds.map(({ logStartOffset }) => logStartOffset)
    case 'latest':
      return logBounds.map(({ visibleEnd }) => visibleEnd)
    case 'offset':
      return topicPartitions.map((topicPartition) => bound.offsetOf(topicPartition))
    case 'timestamp': {
      const { timestampMs } = bound
      const queries = topicPartitions.map((topicPartition) => ({ ...topicPartition, timestampMs }))
      const found = await source.offsetsForTime(queries, options)
      // Ignore records that arrived after the bounds were read, so that all partitions are planned as of one moment.
      return found.map((offset, index) => Math.min(offset ?? Number.MAX_SAFE_INTEGER, logBounds[index]!.visibleEnd))
    }
    case 'group': {
      const committed = await source.committedOffsets(bound.groupId, topicPartitions, options)
      // Limit the offset to the visible end. A group that has read everything may have committed a later offset,
      // after the control batches at the end of the log.
      return committed.map((offset, index) => (offset === null ? null : Math.min(offset, logBounds[index]!.visibleEnd)))
    }
  }
}

/**
 * Checks that an offset is within the log. With the policy `clamp`, returns the nearest valid offset instead of
 * failing. Errors: OFFSET_OUT_OF_RANGE.
 */
export function checkedOffsetInLog(
  field: string,
  topicPartition: TopicPartition,
  offset: number,
  { logStartOffset, visibleEnd }: SourceBounds,
  policy: 'fail' | 'clamp',
): number {
  const nearest = Math.min(Math.max(offset, logStartOffset), visibleEnd)
  if (nearest === offset || policy === 'clamp') return nearest
  const reason = offset < logStartOffset ? 'those records have been deleted' : 'the log ends before it'
  const name = `${topicPartition.topic}-${topicPartition.partition}`
  const message = `${field} is offset ${offset} of ${name}, which has ${logStartOffset} to ${visibleEnd}: ${reason}`
  throw partitionError('OFFSET_OUT_OF_RANGE', topicPartition, message, {
    hint: "Choose an offset that exists, 'earliest' or 'latest', or use the nearest offset with onOutOfRange 'clamp'.",
    metadata: {
      field,
      asked: String(offset),
      logStartOffset: String(logStartOffset),
      visibleEnd: String(visibleEnd),
    },
  })
}

/** A duration such as `7d` or `1d12h`, in ms. Errors: INVALID_REQUEST. */
export function durationMs(text: string, field: string): number {
  const parsedMs = typeof text === 'string' ? parseDuration(text) : null
  if (parsedMs !== null) return parsedMs
  const allowed = 'a number and ms, s, m, h, d or w: 7d, 1.5h, 1d12h'
  throw invalidField(field, `${field} is ${JSON.stringify(text)}; it must be ${allowed}`)
}

function checkedOffset(offset: number, field: string): number {
  if (Number.isSafeInteger(offset) && offset >= 0) return offset
  throw invalidField(field, `${field} is ${String(offset)}; it must be an integer of 0..2^53-1`)
}

function checkedInstant(instant: number | Date, field: string): number {
  const timestampMs = instant instanceof Date ? instant.getTime() : instant
  if (Number.isSafeInteger(timestampMs) && timestampMs >= 0) return timestampMs
  const name = `${field}.timestamp`
  throw invalidField(name, `${name} is ${String(instant)}; it must be a Date or ms since 1970`)
}

function iso(timestampMs: number): string {
  const date = new Date(timestampMs)
  return Number.isNaN(date.getTime()) ? `${timestampMs} ms` : date.toISOString()
}
