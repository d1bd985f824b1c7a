/** Checks the invariants of tiered storage whenever the bucket or a replica changes, and counts what a run covers. */
import { isPage, manifestKey, type Pointer, parseKey } from '@stratalog/bucket'
import type { MetadataImage } from '../../../metadata/metadata-image.ts'
import type { Partition } from '../../../partition/partition.ts'
import { COMPACTED_TOPIC } from '../compacted-ledger.ts'
import type { GroupLedger } from '../group-ledger.ts'
import type { BatchInfo } from '../log-image.ts'
import { groupOf, type Observer } from '../observer.ts'
import type { BrokerFaultKind } from '../options.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { assertInvariant } from '../violation.ts'
import { CommittedHistory } from './committed-history.ts'
import { MirrorChecks } from './mirror-checks.ts'
import type { BucketListener, SimBucket } from './sim-bucket.ts'
import { DISABLED_CONFIGS, type TieringSimOptions } from './tiering-options.ts'
import { type NamedContent, WrittenObjects } from './written-objects.ts'

/** How often a run has reached each state that the invariants are about. */
export interface TieringCoverage {
  manifests: number
  /** Manifests that name a page. */
  pagedManifests: number
  /** Manifests that arrived after a greater one. */
  lateManifests: number
  /** Keys that sweeps have deleted. */
  sweptKeys: number
  /** Removals of segments whose records stay readable. */
  trims: number
  /** Empty replicas that started above the log start. */
  tailOnlyReplicas: number
  coldReads: number
  failedColdReads: number
  /** Manifests that name objects of another topic. */
  borrowingManifests: number
  /** Manifests that replace all objects of a compacted partition. */
  rewrites: number
}

/** What is known about one tiered partition. */
export interface TieredPartition {
  readonly group: string
  /** Both are replaced when the log goes back in time. */
  ledger: GroupLedger
  history: CommittedHistory
  /** The greatest manifest that has reached the bucket. */
  current: (NamedContent & { readonly directory: string }) | null
  /** The greatest local start that any replica has had. */
  localStartMax: number
  /** The greatest position of a Raft snapshot. A replica that only installs one is not checked, so its start is unseen. */
  snapshotPositionMax: number
  /** The greatest end that any manifest has had. */
  remoteEndMax: number
  /** The last acknowledged deletion. */
  deletion: { readonly endOffset: number; readonly leaderEpoch: number }
}

const KEY = /^([^/]+\/topics\/[^/]+\/([0-9a-f]{32})\/(\d+))\/(.+)$/
const CLUSTER_KEY = /^[^/]+\/cluster\//
/** Faults after which a replica may rightly be reported as corrupt. */
const DISK_DAMAGE: ReadonlySet<BrokerFaultKind> = new Set([
  'wipe',
  'old-copy',
  'bit-flip',
  'cut-file',
  'lost-rows',
  'scattered-flips',
])

export class TieringObserver implements BucketListener {
  readonly coverage: TieringCoverage = {
    manifests: 0,
    pagedManifests: 0,
    lateManifests: 0,
    sweptKeys: 0,
    trims: 0,
    tailOnlyReplicas: 0,
    coldReads: 0,
    failedColdReads: 0,
    borrowingManifests: 0,
    rewrites: 0,
  }
  /** The brokers whose partition manifests the bucket rejects. */
  rejectedWriterIds: readonly number[] = []
  readonly #cluster: SimCluster
  readonly #observer: Observer
  readonly #bucket: SimBucket
  readonly #options: TieringSimOptions
  readonly #written: WrittenObjects
  readonly #partitions = new Map<string, TieredPartition>()
  readonly #mirrors: MirrorChecks
  /** The offsets of each open replica at its last check. */
  readonly #lastOffsets = new WeakMap<Partition, { readonly localStart: number; readonly logEnd: number }>()

  /** @param earlier the observer of a cluster that has written to the bucket before. */
  constructor(
    cluster: SimCluster,
    observer: Observer,
    bucket: SimBucket,
    options: TieringSimOptions,
    earlier?: TieringObserver,
  ) {
    this.#written = earlier === undefined ? new WrittenObjects() : earlier.#written
    this.#written.allowReuseExcept(earlier?.partitions.flatMap(({ current }) => [...(current?.keys ?? [])]) ?? [])
    this.#mirrors = new MirrorChecks(this.#written)
    this.#cluster = cluster
    this.#observer = observer
    this.#bucket = bucket
    this.#options = options
    bucket.listener = this
    observer.onReplicaChecked = (brokerId, replica) => this.#checkReplica(brokerId, replica)
    observer.onMetadataApplied = (image) => this.#giveUpDisabledHistories(image)
    observer.onSnapshotSent = (group, position) => {
      const partition = this.#partitions.get(group)
      if (partition !== undefined) partition.snapshotPositionMax = Math.max(partition.snapshotPositionMax, position)
    }
  }

  partitionOf(group: string): TieredPartition {
    const known = this.#partitions.get(group)
    if (known !== undefined) return known
    const ledger = this.#observer.ledgerOf(group)
    const added: TieredPartition = {
      group,
      ledger,
      history: new CommittedHistory(ledger, this.#options),
      current: null,
      localStartMax: 0,
      snapshotPositionMax: 0,
      remoteEndMax: 0,
      deletion: { endOffset: 0, leaderEpoch: 0 },
    }
    this.#partitions.set(group, added)
    return added
  }

  /** The partitions of the topics that were not deleted. */
  get partitions(): TieredPartition[] {
    const deleted = [...this.#cluster.deletedTopicIds]
    return [...this.#partitions.values()].filter(({ group }) => !deleted.some((topicId) => group.includes(topicId)))
  }

  /**
   * Begins the model of a fork with the history of its source.
   * @param directory the source's.
   */
  inherit(group: string, source: TieredPartition, directory: string, pointer: Pointer): void {
    const fork = this.partitionOf(group)
    if (fork.current !== null) return
    const key = `${directory}/${manifestKey(pointer.stamp)}`
    const content = this.#written.contentOf(directory, key)
    fork.ledger.inherit(source.history.decidedBatches(pointer.endOffset))
    fork.history.deletableEnd = pointer.startOffset
    fork.remoteEndMax = pointer.endOffset
    fork.current = { ...content, keys: new Set([...content.keys, key]), directory }
  }

  /**
   * Continues the model of a partition whose log has lost its end. The observer must have a new ledger for it.
   * @param before the model until now.
   * @param kept the committed batches that remain.
   * @param logEnd no replica has a batch of the earlier log beyond this offset.
   */
  goBack(
    before: TieredPartition,
    kept: readonly BatchInfo[],
    logEnd: number,
    producers: 'keeps-producers' | 'forgets-producers',
  ): void {
    const { group, current, remoteEndMax } = before
    const deletableEnd = Math.min(this.firstKeptOffset(before), logEnd)
    const ledger = this.#observer.ledgerOf(group)
    for (const batch of kept)
      ledger.record(producers === 'keeps-producers' ? batch : { ...batch, producerId: null }, 'the earlier log')
    // A Raft snapshot leaves out a producer whose newest five batches follow it, and those may be lost now.
    const localStartMax = Math.max(before.localStartMax, before.snapshotPositionMax)
    for (const [producerId, offset] of ledger.lastOffsetsByProducer)
      if (offset < localStartMax) ledger.lastOffsetsByProducer.delete(producerId)
    const history = new CommittedHistory(ledger, this.#options)
    history.deletableEnd = deletableEnd
    const deletion = { endOffset: 0, leaderEpoch: 0 }
    const starts = { localStartMax: 0, snapshotPositionMax: 0 }
    Object.assign(this.partitionOf(group), { ledger, history, current, remoteEndMax, deletion, ...starts })
  }

  /** Checks the mirrors of compacted partitions. Call it once the cluster has healed. */
  checkMirrors(): void {
    this.#mirrors.check((group) => this.#observer.compactedLedgerOf(group)!)
  }

  /** The offset of the first record that must still be readable; Infinity if none must. */
  firstKeptOffset(partition: TieredPartition): number {
    this.#update(partition)
    return partition.history.firstKeptOffset(this.#cluster.world.now)
  }

  onPutSent(key: string, body: Buffer): void {
    this.#cluster.world.check(() => {
      this.#written.add(key, body)
      const { partition, isManifest } = this.#locate(key)
      if (partition !== null && isManifest) this.#update(partition)
    })
  }

  /** A round begins by reading the manifest. Remote storage may be enabled again before it has deleted the history. */
  onGetSent(key: string): void {
    this.#cluster.world.check(() => {
      const { partition, isManifest } = this.#locate(key)
      if (partition !== null && isManifest) this.#update(partition)
    })
  }

  rejectsPut(brokerId: number, key: string): boolean {
    return this.rejectedWriterIds.includes(brokerId) && this.#locate(key).isManifest
  }

  onPut(key: string): void {
    const { partition, directory, isManifest } = this.#locate(key)
    if (partition === null || !isManifest) return
    const content = this.#written.contentOf(directory, key)
    const { manifest, keys } = content
    const isMirror = this.#observer.isCompacted(partition.group)
    if (!isMirror) this.#checkManifest(partition, key, content)
    if (manifest.origin !== undefined) this.coverage.borrowingManifests++
    partition.remoteEndMax = Math.max(partition.remoteEndMax, manifest.endOffset)
    this.coverage.manifests++
    if (manifest.entries.some(isPage)) this.coverage.pagedManifests++
    if (manifest.stamp < (partition.current?.manifest.stamp ?? '')) {
      this.coverage.lateManifests++
      return
    }
    const rewrittenAtMs = partition.current?.manifest.mirror?.rewrittenAtMs
    if (rewrittenAtMs !== undefined && rewrittenAtMs !== manifest.mirror?.rewrittenAtMs) this.coverage.rewrites++
    partition.current = { ...content, directory }
    const { objects } = this.#bucket.store
    const missing = [...keys].find((each) => !objects.has(each) && !objects.has(content.borrowed.get(each) ?? ''))
    assertInvariant(missing === undefined, 'manifest-complete', () => `${key} names ${missing}, which does not exist`)
    if (isMirror) this.#mirrors.add(partition.group, key, content)
    else this.#checkRemovedSegments(partition)
  }

  onDelete(brokerId: number, key: string): void {
    const { partition, isManifest } = this.#locate(key)
    this.#checkNotBorrowed(brokerId, key)
    if (partition === null) return
    const hadReplica = this.#cluster.brokers.get(brokerId)!.directoryOf(partition.group) !== null
    assertInvariant(hadReplica && this.#written.has(key), 'deletes-own-keys', () => `broker ${brokerId} deletes ${key}`)
    const { current } = partition
    const isNeeded = current !== null && (isManifest ? key.includes(current.manifest.stamp) : current.keys.has(key))
    assertInvariant(
      !isNeeded,
      'manifest-complete',
      () => `broker ${brokerId} deletes ${key}, which manifest ${current?.manifest.stamp} needs`,
    )
    this.coverage.sweptKeys++
  }

  #checkNotBorrowed(brokerId: number, key: string): void {
    for (const { group, current } of this.partitions) {
      if (current === null || key.includes(group.slice('raft/'.length).replace('-', '/'))) continue
      const isUncopied = ([own, lent]: [string, string]): boolean =>
        lent === key && !this.#bucket.store.objects.has(own)
      const isNeeded = current.keys.has(key) || [...current.borrowed].some(isUncopied)
      assertInvariant(
        !isNeeded,
        'borrowed-objects-kept',
        () => `broker ${brokerId} deletes ${key}, which ${group} borrows`,
      )
    }
  }

  /** `partition` is null for a key of the cluster manifest, or if the topic was deleted. */
  #locate(key: string): { partition: TieredPartition | null; directory: string; isManifest: boolean } {
    if (CLUSTER_KEY.test(key)) return { partition: null, directory: '', isManifest: false }
    const [, directory = '', topicId = '', index, name = ''] = KEY.exec(key) ?? []
    const parsed = parseKey(name)
    assertInvariant(parsed !== null, 'deletes-own-keys', () => `${key} is not in the directory of a partition`)
    const isDeleted = this.#cluster.deletedTopicIds.has(topicId)
    const partition = isDeleted ? null : this.partitionOf(`raft/${topicId}-${index}`)
    return { partition, directory, isManifest: parsed.startOffset === null }
  }

  /** Checks that a manifest, even a deposed leader's, has exactly the committed records of its range. */
  #checkManifest({ ledger, history }: TieredPartition, key: string, { manifest, batches }: NamedContent): void {
    const { startOffset, endOffset } = manifest
    if (startOffset === endOffset) return
    // Retention may pass an open transaction. A new history then covers only the control batches before the local start.
    assertInvariant(
      endOffset <= ledger.readableEnd || batches.length === 0,
      'manifest-committed',
      () => `${key} ends at ${endOffset}, but the log is decided only up to ${ledger.readableEnd}`,
    )
    history.whenDecided(endOffset, () => {
      const difference = history.differenceOf(batches, startOffset, endOffset)
      assertInvariant(difference === null, 'manifest-committed', () => `${key} has ${difference}`)
    })
  }

  #checkReplica(brokerId: number, replica: Partition): void {
    if (replica.history === null || this.#cluster.deletedTopicIds.has(replica.topicId.toString('hex'))) return
    if (replica.topic === COMPACTED_TOPIC) return
    const partition = this.partitionOf(groupOf(replica))
    const name = `${replica.topic}-${replica.partition} on broker ${brokerId}`
    const { logStartOffset, logEndOffset, leaderEpoch } = replica.bounds()
    const { localStartOffset } = replica.history
    const last = this.#lastOffsets.get(replica)
    this.#lastOffsets.set(replica, { localStart: localStartOffset, logEnd: logEndOffset })
    if (last !== undefined && localStartOffset > Math.max(last.localStart, logStartOffset)) {
      this.coverage[last.logEnd === 0 ? 'tailOnlyReplicas' : 'trims']++
      this.#cluster.world.addTrace(brokerId, () => `${name} has the local start ${localStartOffset}`)
    }
    const firstKept = this.firstKeptOffset(partition)
    assertInvariant(
      logStartOffset <= firstKept,
      'log-start-justified',
      () => `${name} starts at ${logStartOffset}, but offset ${firstKept} has neither expired nor been deleted`,
    )
    const { deletion } = partition
    assertInvariant(
      !replica.isServing || leaderEpoch < deletion.leaderEpoch || logStartOffset >= deletion.endOffset,
      'deleted-stays-deleted',
      () => `${name} starts at ${logStartOffset}, but the records below ${deletion.endOffset} were deleted`,
    )
    if (replica.isServing) this.#checkSnapshotState(replica, partition, name)
    if (localStartOffset <= partition.localStartMax) return
    partition.localStartMax = localStartOffset
    this.#checkRemovedSegments(partition)
  }

  /** Checks that a leader has the state of the whole log, even if it has copied only the tail. */
  #checkSnapshotState(replica: Partition, { ledger, deletion }: TieredPartition, name: string): void {
    const { leaderEpoch, logStartOffset } = replica.bounds()
    // A deposed leader may not know that yet.
    if (leaderEpoch < Math.max(deletion.leaderEpoch, ledger.batches.at(-1)?.epoch ?? 0)) return
    const [unknown] =
      [...ledger.lastOffsetsByProducer].find(
        ([producerId, offset]) => offset >= logStartOffset && replica.inspection.lacksProducer(producerId),
      ) ?? []
    assertInvariant(unknown === undefined, 'snapshot-complete', () => `${name} does not know producer ${unknown}`)
    const { deletedEnd } = replica.history!
    assertInvariant(
      deletedEnd >= deletion.endOffset,
      'snapshot-complete',
      () => `${name} knows of deletions below ${deletedEnd}, but the records below ${deletion.endOffset} were deleted`,
    )
  }

  /** Called when a read has reported that a replica is corrupt. */
  onDamageReported(description: string): void {
    const hasDiskFaults = this.#cluster.options.faults.some((kind) => DISK_DAMAGE.has(kind))
    assertInvariant(hasDiskFaults, 'bucket-errors-retriable', () => description)
  }

  /** Checks that the current manifest has every record that a replica has removed and that must be kept. */
  #checkRemovedSegments(partition: TieredPartition): void {
    const { group, history, current, localStartMax } = partition
    const firstKept = this.firstKeptOffset(partition)
    if (firstKept >= localStartMax) return
    const { startOffset = 0, endOffset = 0, stamp = 'none' } = current?.manifest ?? {}
    const [lost] = [
      ...history.visibleBatches(firstKept, Math.min(startOffset, localStartMax)),
      ...history.visibleBatches(Math.max(firstKept, endOffset), localStartMax),
    ]
    assertInvariant(
      lost === undefined,
      'history-kept',
      () =>
        `a replica of ${group} starts at ${localStartMax}, but manifest ${stamp} has only [${startOffset},${endOffset}), without offset ${lost?.base}`,
    )
  }

  /** Remote storage may be enabled again before any replica has changed or sent a request to the bucket. */
  #giveUpDisabledHistories({ topicsById }: MetadataImage): void {
    for (const { topicId, configs, partitions } of topicsById.values()) {
      if (!Object.entries(DISABLED_CONFIGS).every(([key, value]) => configs.get(key) === value)) continue
      for (const { partition } of partitions) {
        const model = this.#partitions.get(`raft/${topicId}-${partition}`)
        if (model !== undefined) model.history.deletableEnd = Math.max(model.history.deletableEnd, model.remoteEndMax)
      }
    }
  }

  /** Updates the model, including the reasons for which records may be gone. */
  #update(partition: TieredPartition): void {
    const { group, ledger, history } = partition
    history.update()
    for (const broker of this.#cluster.brokers.values()) {
      const image = this.#options.retentionBytes < 0 ? null : this.#observer.contentOf(broker, group)
      const uncommitted = image?.batches.slice(image.indexAt(ledger.end)) ?? []
      const uncommittedBytes = uncommitted.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
      history.uncommittedBytesMax = Math.max(history.uncommittedBytesMax, uncommittedBytes)
      for (const replica of broker.partitions()) {
        if (replica.history?.mode !== 'delete' || groupOf(replica) !== group) continue
        // Disabling remote storage gives up the records that any replica may have removed.
        history.deletableEnd = Math.max(history.deletableEnd, partition.remoteEndMax)
      }
    }
  }
}
