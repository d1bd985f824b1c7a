/**
 * Reads the parts of `backup.json` that a replay needs, in format version 1 or 2. docs/backup.md specifies the format.
 * Other fields are ignored.
 */
import {
  isTopicId,
  isTopicName,
  isValidKey,
  type ObjectStore,
  objectCorrupt,
  type ReadableObject,
  type StoredFile,
  type StoredText,
  sha256Of,
} from '@stratalog/bucket'
import { messageOf, StratalogError } from '@stratalog/proto'
import type { OffsetRange } from '../gap.ts'
import type { SourceCallOptions } from '../source.ts'
import type { StoredPartition } from './catalog.ts'

export interface BackupIndex {
  readonly sha256: string
  readonly clusterId: string
  /** The start of the last completed run, in ms since 1970; null before the first one. */
  readonly asOfMs: number | null
  readonly topics: readonly IndexedTopic[]
  /** By {@link offsetKey}. */
  readonly committedOffsets: ReadonlyMap<string, number>
  /** The registry, followed by the schemas that the cluster has deleted permanently. */
  readonly schemaFiles: readonly StoredText[]
}

export interface IndexedTopic {
  readonly name: string
  readonly topicId: string
  /** The time at which a run found the topic deleted from the cluster; null if it existed at the last run. */
  readonly missingSinceMs: number | null
  /** Indexed by partition number. */
  readonly partitions: readonly IndexedPartition[]
}

type IndexedPartition = Pick<StoredPartition, 'history' | 'leaderEpochMax' | 'lostRanges'>
type Fields = Readonly<Record<string, unknown>>

const MANIFEST_FILE = 'backup.json'
const FORMAT = 'stratalog-backup'
const VERSION_MAX = 2
const CHECKSUM_LINE = /\n "sha256": "([0-9a-f]{64})"\n\}\n$/
const SHA256 = /^[0-9a-f]{64}$/

export function offsetKey(groupId: string, topicId: string, partition: number): string {
  return `${topicId}/${partition}/${groupId}`
}

/** Errors: OBJECT_NOT_FOUND; OBJECT_CORRUPT; UNSUPPORTED_FORMAT for a later version; the store's. */
export async function readBackupIndex(store: ObjectStore, options: SourceCallOptions): Promise<BackupIndex> {
  const text = (await store.get(MANIFEST_FILE, options)).toString()
  return new BackupDecoder(`${store.url}/${MANIFEST_FILE}`).decode(text)
}

class BackupDecoder {
  readonly #url: string

  constructor(url: string) {
    this.#url = url
  }

  decode(text: string): BackupIndex {
    const manifest = this.#object(this.#parse(text), 'the file')
    const { format, version, clusterId, asOf, topics, groups } = manifest
    this.#check(format === FORMAT, 'format')
    if (this.#count(version, 'version') > VERSION_MAX) {
      const message = `${this.#url} has format version ${version}; this release reads up to version ${VERSION_MAX}`
      throw new StratalogError('UNSUPPORTED_FORMAT', message, {
        hint: 'Use the release that wrote it, or a later one.',
      })
    }
    const checksum = CHECKSUM_LINE.exec(text)
    const sha256 = sha256Of(text.slice(0, (checksum?.index ?? 0) + 1))
    if (sha256 !== checksum?.[1]) throw objectCorrupt(this.#url, 'its SHA-256 does not match')
    return {
      sha256,
      clusterId: this.#text(clusterId, 'clusterId'),
      asOfMs: this.#time(asOf, 'asOf'),
      topics: this.#list(topics, 'topics', (topic, field) => this.#topic(topic, field)),
      committedOffsets: new Map(this.#list(groups, 'groups', (group, field) => this.#offsets(group, field)).flat()),
      schemaFiles: this.#schemaFiles(manifest),
    }
  }

  #schemaFiles({ schemas, deletedSchemas = [] }: Fields): StoredText[] {
    const fileOf = ({ path, bytes, sha256 }: Fields, field: string): StoredFile => ({
      path: this.#text(path, `${field}.path`, isValidKey),
      bytes: this.#count(bytes, `${field}.bytes`),
      sha256: this.#text(sha256, `${field}.sha256`, (text) => SHA256.test(text)),
    })
    const textOf = (fields: Fields, field: string): StoredText => ({
      ...fileOf(fields, field),
      moreParts: this.#list(fields['moreParts'] ?? [], `${field}.moreParts`, fileOf),
    })
    const current = schemas === undefined ? [] : [textOf(this.#object(schemas, 'schemas'), 'schemas')]
    return [...current, ...this.#list(deletedSchemas, 'deletedSchemas', textOf)]
  }

  #topic({ name, topicId, missingSince, partitions }: Fields, field: string): IndexedTopic {
    return {
      name: this.#text(name, `${field}.name`, isTopicName),
      topicId: this.#text(topicId, `${field}.topicId`, isTopicId),
      missingSinceMs: this.#time(missingSince, `${field}.missingSince`),
      partitions: this.#list(partitions, `${field}.partitions`, (partition, at) => this.#partition(partition, at)),
    }
  }

  /** Selects the same files as a restore: below the end of a compacted copy, that copy replaces the original files. */
  #partition(partition: Fields, field: string): IndexedPartition {
    const { logStartOffset, leaderEpoch, compacted = null, hasLostFiles } = partition
    const endOffset = this.#count(partition['endOffset'], `${field}.endOffset`)
    // An interrupted run may have saved less than the cluster had deleted.
    const startOffset = Math.min(this.#count(logStartOffset, `${field}.logStartOffset`), endOffset)
    const copy = compacted === null ? { endOffset: 0, files: [] } : this.#object(compacted, `${field}.compacted`)
    const copyEnd = this.#count(copy.endOffset, `${field}.compacted.endOffset`)
    const entries = [
      ...this.#files(copy.files, `${field}.compacted.files`),
      ...this.#files(partition['files'], `${field}.files`).filter((file) => file.startOffset >= copyEnd),
    ]
    const isOrdered = entries.every((file, index) => file.endOffset <= (entries[index + 1]?.startOffset ?? endOffset))
    this.#check(isOrdered, `${field}.files`)
    // A run extends a file over the control batches that follow it, so a gap after a file means skipped records. Only
    // a gap at the start of the log or after a compacted copy can consist of control batches.
    const isLost = (gap: OffsetRange): boolean =>
      hasLostFiles === true || (gap.startOffset > startOffset && gap.startOffset !== copyEnd)
    return {
      history: { startOffset, endOffset, entries },
      leaderEpochMax: leaderEpoch === undefined ? undefined : this.#count(leaderEpoch, `${field}.leaderEpoch`),
      lostRanges: gapsBetween(entries, { startOffset, endOffset }).filter(isLost),
    }
  }

  #files(value: unknown, listField: string): ReadableObject[] {
    return this.#list(value, listField, ({ path, startOffset, endOffset, bytes, sha256, maxTimestamp }, field) => {
      this.#check(Number(startOffset) < Number(endOffset), `${field}.endOffset`)
      this.#check(maxTimestamp === undefined || typeof maxTimestamp === 'number', `${field}.maxTimestamp`)
      return {
        key: this.#text(path, `${field}.path`, isValidKey),
        startOffset: this.#count(startOffset, `${field}.startOffset`),
        endOffset: this.#count(endOffset, `${field}.endOffset`),
        bytes: this.#count(bytes, `${field}.bytes`),
        sha256: this.#text(sha256, `${field}.sha256`, (text) => SHA256.test(text)),
        maxTimestamp: maxTimestamp as number | undefined,
      }
    })
  }

  #offsets(group: Fields, groupField: string): [string, number][] {
    const groupId = this.#text(group['groupId'], `${groupField}.groupId`)
    const offsets = this.#list(group['offsets'], `${groupField}.offsets`, (fields, field): [string, number] => {
      const topicId = this.#text(fields['topicId'], `${field}.topicId`)
      const partition = this.#count(fields['partition'], `${field}.partition`)
      this.#check(Number.isSafeInteger(fields['offset']), `${field}.offset`)
      return [offsetKey(groupId, topicId, partition), Number(fields['offset'])]
    })
    // Kafka clients may commit negative offsets, which mean that there is none.
    return offsets.filter(([, offset]) => offset >= 0)
  }

  #parse(text: string): unknown {
    try {
      return JSON.parse(text)
    } catch (error) {
      throw objectCorrupt(this.#url, messageOf(error))
    }
  }

  #list<Item>(value: unknown, field: string, decode: (item: Fields, field: string) => Item): Item[] {
    this.#check(Array.isArray(value), field)
    return (value as readonly unknown[]).map((item, index) => {
      const itemField = `${field}[${index}]`
      return decode(this.#object(item, itemField), itemField)
    })
  }

  #object(value: unknown, field: string): Fields {
    this.#check(typeof value === 'object' && value !== null, field)
    return value as Fields
  }

  #text(value: unknown, field: string, isValid: (text: string) => boolean = () => true): string {
    this.#check(typeof value === 'string' && isValid(value), field)
    return value as string
  }

  #time(value: unknown, field: string): number | null {
    return value === null ? null : this.#count(Date.parse(this.#text(value, field)), field)
  }

  #count(value: unknown, field: string): number {
    this.#check(Number.isSafeInteger(value) && Number(value) >= 0, field)
    return value as number
  }

  #check(isValid: boolean, field: string): void {
    if (!isValid) throw objectCorrupt(this.#url, `${field} is invalid`)
  }
}

/** Returns the parts of `range` that none of the ascending files covers. */
function gapsBetween(files: readonly OffsetRange[], range: OffsetRange): OffsetRange[] {
  const gaps: OffsetRange[] = []
  let position = range.startOffset
  for (const { startOffset, endOffset } of files) {
    if (startOffset > position) gaps.push({ startOffset: position, endOffset: startOffset })
    position = Math.max(position, endOffset)
  }
  return position < range.endOffset ? [...gaps, { startOffset: position, endOffset: range.endOffset }] : gaps
}
