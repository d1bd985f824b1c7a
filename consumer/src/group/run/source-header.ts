/**
 * The header with which a transactional handler's output names the partitions that it has come through, such as
 * `sales-3@regroup`. A topic that regroups records interleaves those partitions, and windows need a clock for each.
 */
import { unescape as decode } from 'node:querystring'
import type { TopicPartition } from '@stratalog/proto'
import type { RecordHeader, RecordHeaderInput } from '@stratalog/proto/records'

export const SOURCE_HEADER = 'stratalog.source'
/** Bounds the header of records that circulate. */
const HOP_COUNT_MAX = 4

/** Returns '' for a record from another producer. */
export function pathOf(headers: readonly RecordHeader[]): string {
  return headers.findLast(({ key }) => key === SOURCE_HEADER)?.value?.toString() ?? ''
}

/** The header for the outputs of a record with this path. */
export function sourceHeader(path: string, { topic, partition }: TopicPartition, group: string): RecordHeaderInput {
  const hop = `${topic}-${partition}@${encodeURIComponent(group.toWellFormed())}`
  return { key: SOURCE_HEADER, value: path === '' ? hop : [...path.split(',').slice(1 - HOP_COUNT_MAX), hop].join() }
}

export function groupsOf(path: string): string[] {
  return path === '' ? [] : path.split(',').map((hop) => decode(hop.slice(hop.indexOf('@') + 1)))
}
