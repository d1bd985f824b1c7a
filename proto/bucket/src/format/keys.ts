/**
 * The layout of tiered history in a bucket.
 *
 * ```
 *  <cluster id>/topics/<name>/<topic id>/<partition>/
 *      manifests/<stamp>.json                 the greatest key is the current manifest
 *      <first offset>.<stamp>.log             record batches
 *      <first offset>.<stamp>.<level>.json    a page of older entries
 *  <cluster id>/topics/<name>/<topic id>/borrowers/    see protocol/borrowers.ts
 *  <cluster id>/topics/<name>/<topic id>/lenders/      likewise
 *  <cluster id>/cluster/<founding id>/                 see state/cluster-manifest.ts
 * ```
 */
import { STAMP_PATTERN, type Stamp } from './stamp.ts'

export const MANIFESTS_PREFIX = 'manifests/'

export interface TopicLocation {
  readonly clusterId: string
  /** The name under which the topic was created. It does not change if the topic is undeleted under another name. */
  readonly directoryName: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

/** A key in a partition's directory. */
export interface ParsedKey {
  readonly stamp: Stamp
  /** The first offset of an object or page; null for a manifest. */
  readonly startOffset: number | null
  /** Whether the key is the leftover of an interrupted PUT. */
  readonly isTemporary: boolean
}

const KEY = new RegExp(
  `^(?:manifests/(${STAMP_PATTERN})\\.json|(\\d{20})\\.(${STAMP_PATTERN})\\.(?:log|\\d+\\.json))(\\.[0-9a-f]+\\.tmp)?$`,
)

export function topicDirectory({ clusterId, directoryName, topicId }: TopicLocation): string {
  return `${clusterId}/topics/${directoryName}/${topicId}`
}

export function partitionDirectory(topic: TopicLocation, partition: number): string {
  return `${topicDirectory(topic)}/${partition}`
}

export function manifestKey(stamp: Stamp): string {
  return `${MANIFESTS_PREFIX}${stamp}.json`
}

export function objectKey(startOffset: number, stamp: Stamp): string {
  return `${String(startOffset).padStart(20, '0')}.${stamp}.log`
}

export function pageKey(startOffset: number, stamp: Stamp, level: number): string {
  return `${String(startOffset).padStart(20, '0')}.${stamp}.${level}.json`
}

/** Returns null for a key that Stratalog has not written. */
export function parseKey(key: string): ParsedKey | null {
  const match = KEY.exec(key)
  if (match === null) return null
  const [, manifestStamp, startOffset, stamp, temporarySuffix] = match
  return {
    stamp: manifestStamp ?? stamp!,
    startOffset: startOffset === undefined ? null : Number(startOffset),
    isTemporary: temporarySuffix !== undefined,
  }
}
