/** The location of a table: a directory or a prefix in a bucket, which holds `data/` and `metadata/`. */

import { sep } from 'node:path'
import { type BucketLocation, isValidKey, type ObjectStore, parsePathOrUrl } from '@stratalog/bucket'
import { StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { type Checkpoint, checkpointOf } from './checkpoint.ts'
import type { TableHead } from './table-head.ts'

export interface TableLocation {
  readonly bucket: BucketLocation
  /** The form in Iceberg metadata: `s3://BUCKET/PREFIX` or `file:///DIRECTORY`, without percent-encoding. */
  readonly url: string
}

/** A table's location, and the store that is rooted there. */
export interface TableStorage {
  readonly store: ObjectStore
  /** See {@link TableLocation.url}. */
  readonly url: string
}

export interface TopicIdentity {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

/**
 * Errors: INVALID_CONFIG.
 * @param text the value of `table.location`, with `{topic}` already replaced.
 */
export function parseTableLocation(text: string): TableLocation {
  const bucket = parsePathOrUrl(text)
  const url =
    bucket.kind === 's3'
      ? `s3://${bucket.bucket}/${bucket.prefix}`.slice(0, -1)
      : `file://${bucket.path.replace(/^(?=[a-z]:\\)/i, '/').replaceAll(sep, '/')}`
  // Iceberg's readers take these characters for URL syntax, and do not decode percent-encoding.
  if (/[?#\\]/.test(url)) {
    const message = `invalid table location ${JSON.stringify(url)}: its path must not contain ?, # or a backslash`
    throw new StratalogError('INVALID_CONFIG', message, { metadata: { key: 'table.location' } })
  }
  return { bucket, url }
}

/** Returns the key of a path in the metadata. Errors: TABLE_MISMATCH if the path is outside the table's location. */
export function keyOfPath({ url }: TableStorage, path: string): string {
  const [prefix, rest] = [`${withoutScheme(url)}/`, withoutScheme(path)]
  const key = rest.slice(prefix.length)
  if (rest.startsWith(prefix) && isValidKey(key)) return key
  throw tableMismatch(url, `refers to ${path}, which is outside its location`)
}

/** Returns the checkpoint of a table that a writer created at this location. Errors: TABLE_MISMATCH; OBJECT_CORRUPT. */
export function checkLocation({ url }: TableStorage | TableLocation, { metadata }: TableHead): Checkpoint {
  const checkpoint = checkpointOf(metadata)
  if (checkpoint === null) throw tableMismatch(url, 'was not created for a topic')
  if (withoutScheme(metadata.location) === withoutScheme(url)) return checkpoint
  const hint = 'Iceberg metadata has absolute paths. Move the table back, or set table.location to an empty location.'
  throw tableMismatch(url, `was moved or copied from ${metadata.location}`, hint)
}

/** Like {@link checkLocation}, but the table must also be this topic's. */
export function checkTopic(
  storage: TableStorage | TableLocation,
  head: TableHead,
  { topic, topicId }: TopicIdentity,
): Checkpoint {
  const checkpoint = checkLocation(storage, head)
  // A topic that was undeleted under another name keeps its id.
  if (checkpoint.topicId === topicId) return { ...checkpoint, topic }
  const owner =
    checkpoint.topic === topic
      ? `an earlier topic ${topic} (id ${checkpoint.topicId}); the topic was re-created or restored with id ${topicId}`
      : `topic ${checkpoint.topic}, not to ${topic}`
  const hint = `Set table.location to an empty location for a new table, or continue this one with \`${cli`table adopt ${topic} --from start`}\` (for a restored topic, \`--from checkpoint\`).`
  throw tableMismatch(storage.url, `belongs to ${owner}`, hint)
}

export function tableMismatch(url: string, predicate: string, hint?: string): StratalogError {
  return new StratalogError('TABLE_MISMATCH', `the table at ${url} ${predicate}`, {
    metadata: { url },
    ...(hint === undefined ? {} : { hint }),
  })
}

/** Hadoop writes `file:/x` for `file:///x`, and `s3a:` for `s3:`. */
function withoutScheme(url: string): string {
  return url.replace(/^(file:\/+|\/+|s3[an]?:\/\/)/, '').replace(/\/+$/, '')
}
