/** Parses record positions (`TOPIC PARTITION@OFFSET`) in URLs and user input, and builds terms of the record filter. */

export interface RecordPosition {
  readonly partition: number
  readonly offset: number
}

/** Parses `7@48211907`. The offset may contain commas as thousands separators. */
export function parseRecordPosition(text: string): RecordPosition | null {
  const parts = /^(\d+)@([\d,]+)$/.exec(text.trim())
  if (parts === null) return null
  const partition = Number(parts[1])
  const offset = Number(parts[2]!.replaceAll(',', ''))
  return Number.isSafeInteger(partition) && Number.isSafeInteger(offset) ? { partition, offset } : null
}

/** Parses a topic and a record position, separated by spaces, a hyphen or a slash: `orders-7@48211907`. */
export function parseTopicPosition(text: string): (RecordPosition & { readonly topic: string }) | null {
  const parts = /^([\w.-]+?)[\s/-]+(\d+@[\d,]+)$/.exec(text.trim())
  const position = parts === null ? null : parseRecordPosition(parts[2]!)
  return position === null ? null : { topic: parts![1]!, ...position }
}

const PARTITION_TERM = /(^|\s)p=(\d+)(?=\s|$)/

/** Returns the partition that a filter selects; null for all. */
export function partitionOf(filter: string): number | null {
  const found = PARTITION_TERM.exec(filter)
  return found === null ? null : Number(found[2])
}

/** Returns the filter restricted to `partition`, or to no particular partition if that is null. */
export function withPartition(filter: string, partition: number | null): string {
  const otherTerms = filter.replace(PARTITION_TERM, ' ').replace(/\s+/g, ' ').trim()
  return partition === null ? otherTerms : `p=${partition} ${otherTerms}`.trim()
}

/** Returns a filter term that finds records with exactly this key. */
export function keyTerm(key: string): string {
  return !/^\w[\w.:@/-]*$/.test(key) || /^(true|false|null|none)$/i.test(key)
    ? `key="${key.replace(/["\\]/g, '\\$&')}"`
    : `key=${key}`
}
