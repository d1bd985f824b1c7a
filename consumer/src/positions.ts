/** Start, end and seek positions as applications specify them. They are validated before any request is sent. */
import { checkOptions, type OptionNames, StratalogError, type TopicPartition } from '@stratalog/proto'
import { ConsumerRecord } from './consumer-record.ts'

/** ms since 1970, or a Date. */
export type Instant = number | Date

/** Offsets by topic and partition, such as `{ flights: { 0: 100, 1: 250 } }`. */
export type OffsetsByPartition = Readonly<Record<string, Readonly<Record<number, number>>>>

/**
 * A position in a partition. `earliest` is the first readable offset. `latest` is the visible end, the offset up to
 * which consumers can currently read. A timestamp selects the first record at or after that time, or else the visible
 * end.
 */
export type Position = 'earliest' | 'latest' | { readonly offset: number } | { readonly timestamp: Instant }

/** Where reading starts. If `offsets` is used, it must name every partition that is read. */
export type StartPosition = Position | { readonly offsets: OffsetsByPartition }

/**
 * An exclusive end position. `end` is the visible end at the time of `assign`. A timestamp ends reading at the first
 * record at or after that time.
 */
export type EndPosition =
  'end' | { readonly offset: number } | { readonly timestamp: Instant } | { readonly offsets: OffsetsByPartition }

/** A partition, or all partitions of a topic. */
export interface PauseSelection {
  readonly topic: string
  readonly partition?: number | undefined
}

/** A partition to read. If `offset` is set, it takes precedence over `from`. */
export interface PartitionAssignment extends TopicPartition {
  readonly offset?: number | undefined
}

export interface AssignOptions {
  readonly topics?: readonly string[] | undefined
  readonly partitions?: readonly PartitionAssignment[] | undefined
  /** The start position. Required unless every partition has its own `offset`. */
  readonly from?: StartPosition | undefined
  /** The end position. Default: none, so reading continues indefinitely. */
  readonly until?: EndPosition | undefined
}

const ASSIGN_OPTIONS: OptionNames<AssignOptions> = { topics: 'list', partitions: 'list', from: true, until: true }
const PARTITION_FIELDS: OptionNames<PartitionAssignment> = { topic: true, partition: true, offset: true }

/** Errors: INVALID_CONFIG for an unknown option. */
export function checkAssignOptions(options: AssignOptions): void {
  checkOptions('consumer.assign', options, ASSIGN_OPTIONS, {
    fromBeginning: `write from: 'earliest' or from: 'latest'`,
  })
  for (const partition of options.partitions ?? []) {
    // A consumed record is also accepted as a partition and offset.
    if (!(partition instanceof ConsumerRecord)) checkOptions('a partition to assign', partition, PARTITION_FIELDS)
  }
}

export type ResolvedPosition =
  | { readonly kind: 'earliest' }
  | { readonly kind: 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'timestamp'; readonly timestampMs: number }

/** Resolves a partition's start position. Errors: INVALID_REQUEST naming what is missing or wrong. */
export function resolveStart(assignment: PartitionAssignment, from: StartPosition | undefined): ResolvedPosition {
  const name = `${assignment.topic}-${assignment.partition}`
  if (assignment.offset !== undefined) return offsetPosition(assignment.offset, `offset of ${name}`)
  if (from === undefined) {
    throw invalidRequestError(
      `from is missing: specify where to start ${name} ('earliest', 'latest', an offset or a timestamp)`,
    )
  }
  if (singleKeyOf(from) === 'offsets') return offsetOf(assignment, (from as ByPartition).offsets, 'from')
  return resolvePosition(from as Position, 'from')
}

/** Resolves a partition's end position; null if reading never ends. Errors: INVALID_REQUEST. */
export function resolveEnd(assignment: TopicPartition, until: EndPosition | undefined): ResolvedPosition | null {
  if (until === undefined) return null
  if (until === 'end') return { kind: 'latest' }
  const name = singleKeyOf(until)
  if (name === 'offsets') return offsetOf(assignment, (until as ByPartition).offsets, 'until')
  if (name === 'offset' || name === 'timestamp') return resolvePosition(until as Position, 'until')
  throw invalidRequestError(`until is ${JSON.stringify(until)}; it must be 'end', {offset}, {timestamp} or {offsets}`)
}

/** Errors: INVALID_REQUEST naming the field. */
export function resolvePosition(position: Position, field: string): ResolvedPosition {
  if (position === 'earliest' || position === 'latest') return { kind: position }
  const name = singleKeyOf(position)
  if (name === 'offset') return offsetPosition((position as { offset: number }).offset, `${field}.offset`)
  if (name === 'timestamp')
    return timestampPosition((position as { timestamp: Instant }).timestamp, `${field}.timestamp`)
  throw invalidRequestError(
    `${field} is ${JSON.stringify(position)}; it must be 'earliest', 'latest', {offset} or {timestamp}`,
  )
}

export function invalidRequestError(message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message)
}

type ByPartition = Extract<StartPosition, { readonly offsets: OffsetsByPartition }>

/** Returns the single property name of a position object; null for a string, or for several, conflicting properties. */
export function singleKeyOf(position: unknown): string | null {
  if (typeof position !== 'object' || position === null) return null
  const names = Object.entries(position).flatMap(([name, value]) => (value === undefined ? [] : [name]))
  return names.length === 1 ? names[0]! : null
}

function offsetOf(assignment: TopicPartition, offsets: OffsetsByPartition, field: string): ResolvedPosition {
  const { topic, partition } = assignment
  const offset = offsets?.[topic]?.[partition]
  if (offset === undefined)
    throw invalidRequestError(`${field}.offsets has no offset for partition ${partition} of ${topic}`)
  return offsetPosition(offset, `${field}.offsets.${topic}.${partition}`)
}

function offsetPosition(offset: number, field: string): ResolvedPosition {
  if (!Number.isSafeInteger(offset) || offset < 0) {
    throw invalidRequestError(`${field} is ${String(offset)}; it must be an integer of 0..2^53-1`)
  }
  return { kind: 'offset', offset }
}

function timestampPosition(instant: Instant, field: string): ResolvedPosition {
  const timestampMs = instant instanceof Date ? instant.getTime() : instant
  if (!Number.isSafeInteger(timestampMs) || timestampMs < 0) {
    throw invalidRequestError(`${field} is ${String(instant)}; it must be a Date or ms since 1970`)
  }
  return { kind: 'timestamp', timestampMs }
}
