/** Presents the history in the bucket to a disaster recovery, as one more survivor of a partition. */
import {
  batchesIn,
  directAccess,
  epochOfStamp,
  findDifference,
  findMissingObjects,
  type Manifest,
  type ObjectStore,
  type Origin,
  objectNotFound,
  partitionDirectory,
  readCurrentManifest,
  readHistory,
  readManifest,
  readPointer,
  SubdirectoryStore,
} from '@stratalog/bucket'
import { StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import { SURVEY_HISTORY, type SurveyedHistory } from '../cluster/recovery/peer-requests.ts'
import type { HistorySurvey } from '../controller/recovery/recovery-types.ts'
import type { SurvivingHistory } from '../partition/cold-path.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import { originAt } from './attached-history.ts'
import { withBorrowedKeys } from './history-directories.ts'
import type { SharedTiering } from './shared-tiering.ts'

const PREFETCH_BYTES = 8 * 1024 * 1024

export class SurvivingHistories {
  readonly #shared: SharedTiering

  constructor(shared: SharedTiering) {
    this.#shared = shared
    shared.host.requests.serve(SURVEY_HISTORY, (history) => this.#survey(history))
  }

  /** Returns null if the bucket has no history of the partition. Errors: the store's. */
  async open(name: TopicIdPartition): Promise<SurvivingHistory | null> {
    const { storeOf, originOf, signal } = this.#shared
    const origin = originOf(name)
    const store = withBorrowedKeys(storeOf(name), origin)
    const manifest = await this.#currentManifest(store, origin)
    if (manifest === null) return null
    const pointer = await readPointer(store, manifest, { signal })
    const borrowed = originAt(pointer, manifest)
    return {
      ...borrowed,
      pointer: manifest.stamp === origin?.stamp ? borrowed.pointer : pointer,
      batches: (part) => this.#batches(store, manifest, part),
    }
  }

  async #survey(history: SurveyedHistory): Promise<HistorySurvey | null> {
    const { bucket } = this.#shared.options
    const { partition } = history
    const store = new SubdirectoryStore(bucket, partitionDirectory(history, partition))
    const origin = history.origin && {
      store: new SubdirectoryStore(bucket, partitionDirectory(history.origin, partition)),
      stamp: history.origin.stamp,
    }
    const manifest = await this.#currentManifest(store, origin)
    if (manifest === null) return null
    // A replica needs every object of a mirror. Other histories stay in the bucket, and are useful even with a gap.
    if (manifest.mirror !== undefined) {
      const [missing] = await findMissingObjects(store, manifest, { signal: this.#shared.signal })
      if (missing !== undefined) throw objectNotFound(`${store.url}/${missing.key}`)
    }
    const { endOffset, endEpoch, stamp, entries } = manifest
    const lastTimestampMs = Math.max(-1, ...entries.map(({ maxTimestamp }) => maxTimestamp))
    const contradictsLog = await this.#contradictsLog(history, manifest)
    return { endOffset, endEpoch, writerEpoch: epochOfStamp(stamp), lastTimestampMs, contradictsLog }
  }

  /** Compares the history with the committed records of this broker's replica; false if that is not open. */
  async #contradictsLog(name: TopicIdPartition, manifest: Manifest): Promise<boolean> {
    const { host, storeOf, originOf, signal } = this.#shared
    const topic = host.image().topicsById.get(name.topicId)
    const replica = topic && host.registry.get(topic.name, name.partition, Buffer.from(name.topicId, 'hex'))
    if (replica === undefined || replica instanceof StratalogError || replica.problem()?.code === 'PARTITION_DAMAGED')
      return false
    const log = replica.history
    // A mirror may have dropped the tombstones at its end.
    const historyEnd = manifest.mirror === undefined ? manifest.endOffset : (manifest.entries.at(-1)?.endOffset ?? 0)
    const endOffset = Math.min(historyEnd, log?.decidedEnd ?? 0)
    if (log === null || endOffset <= Math.max(manifest.startOffset, log.localStartOffset)) return false
    const store = withBorrowedKeys(storeOf(name), originOf(name))
    const access = { ...directAccess(store, { signal }), guardDecoding: withDecompressionLimit }
    return (await findDifference(access, manifest, log, endOffset, async () => undefined)) !== null
  }

  /** A fork has the manifest of its origin until it has written one. */
  async #currentManifest(store: ObjectStore, origin: Omit<Origin, 'directory'> | undefined): Promise<Manifest | null> {
    const { signal } = this.#shared
    const own = await readCurrentManifest(store, { signal })
    return own ?? (origin === undefined ? null : await readManifest(origin.store, { stamp: origin.stamp }, { signal }))
  }

  async *#batches(store: ObjectStore, manifest: Manifest, part: 'all' | 'newest'): AsyncGenerator<Buffer[]> {
    const { limits, signal } = this.#shared
    let fromOffset = part === 'all' ? 0 : manifest.endOffset
    let bytes = 0
    for (const entry of part === 'all' ? [] : manifest.entries.toReversed()) {
      if (bytes >= limits.objectBytesMax || 'level' in entry) break
      fromOffset = entry.startOffset
      bytes += entry.bytes
    }
    const range = { fromOffset, endOffset: manifest.endOffset, prefetchBytes: PREFETCH_BYTES, signal }
    for await (const piece of readHistory(store, manifest, range)) {
      if (piece.kind === 'batches') yield batchesIn(piece.bytes)
      else if (part === 'all') throw piece.error
    }
  }
}
