/** The catalog of a backup. Its only manifest, `backup.json`, is replaced by each backup run. */
import { decodeBackupManifest, type ObjectStore, sha256Of } from '@stratalog/bucket'
import {
  type BackupManifest,
  type BackupPartition,
  type BackupTopic,
  currentFiles,
  MANIFEST_FILE,
  omissionsOf,
} from '@stratalog/bucket/backup'
import type { OffsetRange } from '../gap.ts'
import type { Omission, SourceCallOptions, SourceSettings, SourceTopic } from '../source.ts'
import {
  ambiguousTopic,
  type Catalog,
  type PartitionReference,
  type StoredPartition,
  type TopicChoice,
  UNKNOWN_TAIL,
  unknownPartition,
  unknownTopic,
  unknownTopicId,
} from './catalog.ts'

interface StoredBackup extends BackupManifest {
  /** The checksum of the manifest's file. */
  readonly sha256: string
}

/** Errors: OBJECT_NOT_FOUND; OBJECT_CORRUPT; UNSUPPORTED_FORMAT for a later version; the store's. */
export async function readBackup(store: ObjectStore, options: SourceCallOptions): Promise<StoredBackup> {
  const text = (await store.get(MANIFEST_FILE, options)).toString()
  return { ...decodeBackupManifest(text, `${store.url}/${MANIFEST_FILE}`), sha256: sha256Of(text) }
}

export class BackupCatalog implements Catalog {
  readonly #store: ObjectStore
  #backup: StoredBackup
  /** Concurrent lookups with the same signal, such as those of one plan, share a request. */
  #loading: { readonly backup: Promise<StoredBackup>; readonly signal: AbortSignal | undefined } | null = null

  constructor(store: ObjectStore, backup: StoredBackup) {
    this.#store = store
    this.#backup = backup
  }

  clusterId(): string {
    return this.#backup.clusterId
  }

  async topicNames(): Promise<string[]> {
    return this.#backup.topics.map(({ name }) => name)
  }

  async topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic> {
    await this.#reload(options)
    const { url } = this.#store
    const { topics, asOf } = this.#backup
    const byId = topics.filter(({ topicId }) => topicId === nameOrId)
    const matches = byId.length > 0 ? byId : topics.filter(({ name }) => name === nameOrId)
    if (matches.length > 1) throw ambiguousTopic(url, nameOrId, matches.map(choiceOf))
    const [only] = matches
    if (only === undefined) {
      const names = topics.map(({ name }) => name)
      throw unknownTopic(url, nameOrId, names)
    }
    return {
      topic: only.name,
      topicId: only.topicId,
      partitions: [...only.partitions.keys()],
      archive: { kind: 'backup', writtenAtMs: asOf === null ? null : Date.parse(asOf) },
    }
  }

  async settings(topicId: string): Promise<SourceSettings | null> {
    return this.#backup.topics.find((topic) => topic.topicId === topicId) ?? null
  }

  /** Skipped batches are not among them, because a read reports those as corrupt. */
  async omissions({ topic, topicId }: SourceTopic, selected: readonly number[]): Promise<Omission[]> {
    const { topics, asOf } = this.#backup
    const saved = omissionsOf(
      this.#backup,
      topics.filter((each) => each.topicId === topicId),
    )
    return saved.flatMap(({ code, topicId: concerned, range, loss, message }) => {
      if (code === 'RECORDS_DAMAGED' || (concerned === null && asOf !== null)) return []
      const where = range === undefined ? UNKNOWN_TAIL : ({ ...range, kind: loss ? 'head' : 'tail' } as const)
      const text = { reason: `the backup is incomplete: ${message}`, hint: 'See `stratalog backup verify`.' }
      return selected.flatMap((partition) =>
        partition === (range?.partition ?? partition) ? { topic, partition, ...where, ...text } : [],
      )
    })
  }

  async partition(reference: PartitionReference): Promise<StoredPartition> {
    const store = this.#store
    const topic = this.#backup.topics.find(({ topicId }) => topicId === reference.topicId)
    if (topic === undefined) throw unknownTopicId(store.url, reference)
    const partition = topic.partitions[reference.partition]
    if (partition === undefined) throw unknownPartition(store.url, reference)
    const skipsBatches = this.#backup.omissions.some(
      ({ code, topicId, range }) =>
        code === 'RECORDS_DAMAGED' && topicId === topic.topicId && range?.partition === partition.partition,
    )
    return { ...historyOf(partition, skipsBatches), store, version: this.#backup.sha256 }
  }

  async refresh(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition> {
    await this.#reload(options)
    return await this.partition(reference)
  }

  committedOffset(groupId: string, { topicId, partition }: PartitionReference): number | null {
    const offsets = this.#backup.groups.find((group) => group.groupId === groupId)?.offsets
    const offset = offsets?.find((each) => each.topicId === topicId && each.partition === partition)?.offset ?? -1
    // Kafka clients may commit negative offsets, which mean that there is none.
    return offset < 0 ? null : offset
  }

  async #reload(options: SourceCallOptions): Promise<void> {
    const { signal } = options
    if (this.#loading === null || this.#loading.signal !== signal) {
      this.#loading = { backup: readBackup(this.#store, options), signal }
    }
    try {
      this.#backup = await this.#loading.backup
    } finally {
      this.#loading = null
    }
  }
}

function choiceOf({ topicId, missingSince }: BackupTopic): TopicChoice {
  return { topicId, description: missingSince === null ? 'existed at the last run' : `deleted before ${missingSince}` }
}

/** Selects the same files as a restore: below the end of a compacted copy, that copy replaces the original files. */
function historyOf(
  partition: BackupPartition,
  skipsBatches: boolean,
): Pick<StoredPartition, 'history' | 'leaderEpochMax' | 'lostRanges'> {
  const { endOffset, compacted, hasLostFiles } = partition
  // An interrupted run may have saved less than the cluster had deleted.
  const startOffset = Math.min(partition.logStartOffset, endOffset)
  const entries = currentFiles(partition).map(({ path, startOffset, endOffset, bytes, sha256, maxTimestamp }) => ({
    key: path,
    startOffset,
    endOffset,
    bytes,
    sha256,
    maxTimestamp,
  }))
  // A run extends a file over the control batches that follow it, so a gap after a file means skipped records. Only
  // a gap at the start of the log or after a compacted copy can consist of control batches.
  const isLost = (gap: OffsetRange): boolean =>
    hasLostFiles || skipsBatches || (gap.startOffset > startOffset && gap.startOffset !== compacted?.endOffset)
  return {
    history: { startOffset, endOffset, entries },
    leaderEpochMax: partition.leaderEpoch,
    lostRanges: gapsBetween(entries, { startOffset, endOffset }).filter(isLost),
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
