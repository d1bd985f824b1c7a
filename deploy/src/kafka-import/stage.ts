/**
 * The stage holds the copied records as tiered history, outside the target's Raft groups, and a note per topic.
 *
 * ```
 *  import-<Kafka's cluster id>/topics/<name>/<topic id>/<partition>/    see format/keys.ts of the bucket package
 *  import-<Kafka's cluster id>/notes/<name>.json
 * ```
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import {
  type BucketLocation,
  deleteKeys,
  listPages,
  type Manifest,
  type ObjectStore,
  openStore,
  partitionDirectory,
  readCurrentManifest,
  SubdirectoryStore,
  type TopicLocation,
  topicDirectory,
} from '@stratalog/bucket'
import { fallbackOn } from '@stratalog/proto'
import { type BackupLock, lockBackup } from '../backup/backup-lock.ts'
import { BackupStorage } from '../backup/backup-storage.ts'
import type { SourceTopic } from './kafka-cluster.ts'

export interface TopicNote {
  /** The id in Kafka. */
  readonly topicId: string
  /** Of a compacted topic: every tombstone that was written before this time is staged. */
  readonly caughtUpAtMs?: number | undefined
  /** Set from the first write to the target on. */
  readonly targetClusterId?: string | undefined
  /** Whether the brokers may read the staged objects themselves. */
  readonly isAttached?: boolean | undefined
  /** Set once the topic is verified: its id in the target, and Kafka's end offsets at that time. */
  readonly imported?: { readonly topicId: string; readonly endOffsets: readonly number[] } | undefined
}

/** A file name has at most 255 bytes, including the suffix of a temporary file. */
const NOTE_NAME_CHARS_MAX = 200

export class Stage implements AsyncDisposable {
  readonly storage: BackupStorage
  readonly clusterId: string
  /** Whether it is the target's bucket, whose history the brokers use without a copy. */
  readonly isTargetBucket: boolean
  #lockStorage: BackupStorage | null = null
  #lock: BackupLock | null = null

  constructor(location: BucketLocation, sourceClusterId: string, isTargetBucket: boolean) {
    this.storage = new BackupStorage(location, openStore(location, { isPrivate: !isTargetBucket }))
    this.clusterId = `import-${sourceClusterId.replace(/[^\w-]/g, '_')}`.slice(0, 64)
    this.isTargetBucket = isTargetBucket
  }

  /** Errors: OUTPUT_IN_USE. */
  async lock(): Promise<void> {
    const { location } = this.storage
    const directory = `${this.clusterId}.lock`
    this.#lockStorage = new BackupStorage(
      location.kind === 'directory'
        ? { ...location, path: join(location.path, directory) }
        : { ...location, prefix: [location.prefix, directory].filter(Boolean).join('/') },
    )
    this.#lock = await lockBackup(this.#lockStorage)
  }

  async verifyLock(): Promise<void> {
    await this.#lock!.verify()
  }

  locationOf({ name, topicId }: Pick<SourceTopic, 'name' | 'topicId'>): TopicLocation {
    return { clusterId: this.clusterId, directoryName: name, topicId }
  }

  storeOf(topic: SourceTopic, partition: number): ObjectStore {
    return new SubdirectoryStore(this.storage, partitionDirectory(this.locationOf(topic), partition))
  }

  manifestOf(topic: SourceTopic, partition: number): Promise<Manifest | null> {
    return readCurrentManifest(this.storeOf(topic, partition))
  }

  readNote(name: string): Promise<TopicNote | null> {
    return this.#read(this.#noteKey(name))
  }

  writeNote(name: string, note: TopicNote): Promise<void> {
    return this.#write(this.#noteKey(name), note)
  }

  /** The note must exist. */
  async updateNote(name: string, changes: Partial<TopicNote>): Promise<void> {
    await this.writeNote(name, { ...(await this.readNote(name))!, ...changes })
  }

  /** Of what cutovers have written to that cluster; see cutover.ts. */
  readDigests(foundingId: string): Promise<string[] | null> {
    return this.#read(this.#writtenKey(foundingId))
  }

  writeDigests(foundingId: string, digests: readonly string[]): Promise<void> {
    return this.#write(this.#writtenKey(foundingId), digests)
  }

  /** Deletes the history of a topic, or of one partition. Its oldest manifests go first, and the objects last. */
  async remove(topic: Pick<SourceTopic, 'name' | 'topicId'>, partition?: number): Promise<void> {
    const location = this.locationOf(topic)
    const directory = partition === undefined ? topicDirectory(location) : partitionDirectory(location, partition)
    for (const isWanted of [(key: string) => key.includes('/manifests/'), () => true]) {
      for await (const { objects } of listPages(this.storage, `${directory}/`, {}))
        await deleteKeys(this.storage, objects.map(({ key }) => key).filter(isWanted), {})
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock?.release()
    await this.#lockStorage?.close()
    await this.storage.close()
  }

  #noteKey(name: string): string {
    return `${this.clusterId}/notes/${name.length > NOTE_NAME_CHARS_MAX ? digestOf([name]) : name}.json`
  }

  #writtenKey(foundingId: string): string {
    return `${this.clusterId}/written/${digestOf([foundingId])}.json`
  }

  async #read<Value>(key: string): Promise<Value | null> {
    const body = await this.storage.get(key).catch(fallbackOn('OBJECT_NOT_FOUND', null))
    return body === null ? null : JSON.parse(body.toString())
  }

  async #write(key: string, value: object): Promise<void> {
    await this.verifyLock()
    await this.storage.put(key, Buffer.from(JSON.stringify(value)))
  }
}

export function digestOf(item: object): string {
  return createHash('sha256').update(JSON.stringify(item)).digest('hex').slice(0, 20)
}
