/**
 * Checks the invariants of every simulated broker from outside: the data that it serves, the votes and acknowledgements
 * that it sends to other brokers, and its disk contents.
 *
 * After each event, only the partitions that reported a change are checked, so idle partitions cost nothing. The set of
 * open replicas is refreshed when a broker reports a change, or when an unknown replica sends a message. A deliberately
 * corrupted replica is skipped until it is repaired or replaced.
 *
 * In this file, *group* means a partition's Raft group. A *ledger* lists the batches known to be committed in a group.
 * A *log image* lists the batches in a replica's files.
 */

import { isStratalogError } from '@stratalog/proto'
import { RECORD_BATCH_OVERHEAD_BYTES, sizeOf } from '@stratalog/proto/records'
import type { ConfState, Message } from 'raft-ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ProduceSuccess } from '../../partition/produce-outcome.ts'
import { brokerOfNode, replicaOfNode } from '../../replication/raft-ids.ts'
import { COMPACTED_TOPIC, CompactedLedger } from './compacted-ledger.ts'
import { DeletionChecks } from './deletion-checks.ts'
import { DurabilityChecks } from './durability-checks.ts'
import { DurableLog } from './durable-log.ts'
import { GroupLedger } from './group-ledger.ts'
import { LogImage, readBatchInfo } from './log-image.ts'
import type { ObservedBroker } from './observed-broker.ts'
import { assertInvariant } from './violation.ts'
import type { World } from './world.ts'

/** A replica that the observer watches. A restart of its broker creates a new entry. */
interface WatchedReplica {
  readonly broker: ObservedBroker
  readonly partition: Partition
  readonly group: string
  readonly ledger: GroupLedger
  highWatermark: number
  /** The last epoch in which the replica has served clients; null if it has not. */
  servedEpoch: number | null
  /** The Raft membership at the last check. Later commits may have changed it. */
  members: ConfState
  /** The previous membership, whose voters committed the offsets below `end`. Null if the membership never changed. */
  previous: { readonly members: ConfState; readonly end: number } | null
  /** Index of the next batch of the content image to compare. */
  nextBatchIndex: number
  /** The `rebuildCount` of the image to which that index refers. */
  imageRebuildCount: number
  /** When the compacted content was last checked, virtual ms. */
  compactionCheckedAtMs: number
  readonly unsubscribe: () => void
}

interface ReplicaImages {
  /** The batches that a reader of the files sees. */
  readonly content: LogImage
  /** The batches that would survive a power loss. */
  readonly durable: DurableLog
}

/** Interval between checks of a compacted replica. */
const COMPACTION_CHECK_INTERVAL_MS = 1000

/** Errors of closed or abandoned replicas, whose directory may be gone. */
const CLOSED_REPLICA_ERRORS: ReadonlySet<string> = new Set([
  'SHUTTING_DOWN',
  'PARTITION_DAMAGED',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export class Observer {
  readonly ledgers: Map<string, GroupLedger> = new Map()
  readonly compactedTopics: Set<string> = new Set([COMPACTED_TOPIC])
  readonly sizeLimitedTopics: Set<string> = new Set()
  /** Separate ledgers for compacted partitions, because compaction rewrites their batches. */
  readonly #compacted = new Map<string, CompactedLedger>()
  readonly #world: World
  readonly #brokers = new Map<number, ObservedBroker>()
  readonly #watched = new Map<Partition, WatchedReplica>()
  /** The groups of the watched replicas, by broker. */
  readonly #groups = new Map<ObservedBroker, Set<string>>()
  /** Brokers whose set of replicas may have changed since the last check. */
  readonly #changedBrokers = new Set<ObservedBroker>()
  readonly #changedReplicas = new Set<WatchedReplica>()
  /** The serving leader, by group and term. */
  readonly #leaders = new Map<string, string>()
  /** The log images, by broker and directory. */
  readonly #replicaImages = new Map<string, ReplicaImages>()
  /** The last metadata image that was checked for each broker. */
  readonly #lastMetadataImages = new Map<ObservedBroker, unknown>()
  /** The commit position in each broker's latest append, by group and broker. It can be ahead of the high watermark. */
  readonly #sentCommits = new Map<string, number>()
  /** The serialized metadata image at each metadata offset, taken from the first broker that reached the offset. */
  readonly #metadata = new Map<number, string>()
  electionCount = 0
  /** Called before a replica is first checked. */
  onReplicaWatched: (partition: Partition) => void = () => undefined
  /** Called for further checks of a replica that has changed and is not corrupt. */
  onReplicaChecked: (brokerId: number, partition: Partition) => void = () => undefined
  /** Called when a broker has applied new metadata. */
  onMetadataApplied: (image: MetadataImage) => void = () => undefined
  onSnapshotSent: (group: string, position: number) => void = () => undefined
  /** The ids of deleted topics, for which no guarantees are checked. */
  readonly deletedTopicIds: Set<string> = new Set()

  readonly deletions: DeletionChecks = new DeletionChecks({
    ledgerOf: (group, topicId) =>
      this.#compacted.has(group) || this.deletedTopicIds.has(topicId) ? null : (this.ledgers.get(group) ?? null),
    broker: (brokerId) => this.#brokers.get(brokerId),
    durableLogOf: (broker, group) => this.#durableLogOf(broker, group),
  })
  readonly #durability = new DurabilityChecks((broker, group) => this.#durableLogOf(broker, group))

  constructor(world: World) {
    this.#world = world
    world.afterEvent = () => this.#checkAfterEvent()
  }

  add(broker: ObservedBroker): void {
    this.#brokers.set(broker.id, broker)
    this.#groups.set(broker, new Set())
  }

  /** Called when a broker has opened or closed replicas, or its process has exited. */
  replicasChanged(broker: ObservedBroker): void {
    this.#changedBrokers.add(broker)
  }

  /**
   * Forgets which batches of a group were committed, because a recovery may lose some. The replicas that are open
   * report theirs again.
   */
  forgetHistory(group: string, isMetadata: boolean): void {
    this.ledgers.delete(group)
    this.deletions.onRecovery(group)
    if (isMetadata) this.#metadata.clear()
    for (const [partition, watched] of [...this.#watched].filter(([, each]) => each.group === group)) {
      watched.unsubscribe()
      this.#changedReplicas.delete(watched)
      this.#watch(watched.broker, partition)
    }
  }

  /** Accepts that brokers which were restored from snapshots use terms again. */
  forgetTerms(): void {
    this.#leaders.clear()
    this.#sentCommits.clear()
    this.#durability.forgetTerms()
  }

  /** Forgets only the batches of a group from `endOffset` on. */
  truncateHistory(group: string, endOffset: number): void {
    const kept = this.ledgerOf(group).batches.filter(({ end }) => end <= endOffset)
    this.forgetHistory(group, false)
    for (const batch of kept) this.ledgerOf(group).record(batch, 'the lost site')
    this.#compacted.get(group)?.truncate(endOffset)
  }

  /** Called when the leader acknowledges a batch as durable. */
  onAcknowledged(brokerId: number, partition: Partition, outcome: ProduceSuccess, bytes: Buffer): void {
    const group = groupOf(partition)
    const ledger = this.ledgerOf(group)
    const { crc } = readBatchInfo(bytes, 0)
    const { baseOffset, leaderEpoch } = outcome
    ledger.acknowledgedCount++
    if (this.#compacted.has(group)) return
    ledger.claim(baseOffset, crc, leaderEpoch, `an acknowledgement of broker ${brokerId}`)
    this.#world.hash.add(baseOffset)
    this.#assertDurable(partition, baseOffset, crc, 'acknowledged-durable')
  }

  /** Called when a broker sends batches to a consumer. */
  onRead(brokerId: number, partition: Partition, bytes: Buffer): void {
    const group = groupOf(partition)
    if (this.#compacted.has(group)) return
    const ledger = this.ledgerOf(group)
    for (let at = 0; at + RECORD_BATCH_OVERHEAD_BYTES <= bytes.length; at += sizeOf(bytes, at)) {
      const batch = readBatchInfo(bytes, at)
      // A batch whose first records were deleted is served without them, and so has another CRC.
      if (batch.base < partition.bounds().logStartOffset) continue
      ledger.claim(batch.base, batch.crc, batch.epoch, `a read from broker ${brokerId}`)
      if (batch.base >= ledger.end) this.#assertDurable(partition, batch.base, batch.crc, 'read-committed')
    }
    this.#world.hash.add(bytes.length)
  }

  /** Called when a broker sends a Raft message. An accepted append or a granted vote must already be on its disk. */
  onSent(broker: ObservedBroker, message: Message<Buffer>): void {
    const group = String(message.group)
    if (!this.#groups.get(broker)!.has(group)) this.#refreshWatchedReplicas(broker)
    if (message.type === 'append') {
      this.#durability.recordMembershipChanges(message)
      this.#sentCommits.set(`${group} ${broker.id}`, message.commit)
    }
    if (broker.isCorrupt(group)) return
    if (message.type === 'snapshot') this.onSnapshotSent(group, message.snapshot.position)
    this.#durability.check(broker, message)
  }

  /** Checks that all brokers have the same metadata at this offset. */
  #checkMetadata(broker: ObservedBroker, offset: number, imageJson: string): void {
    const known = this.#metadata.get(offset)
    if (known === undefined) this.#metadata.set(offset, imageJson)
    assertInvariant(
      known === undefined || known === imageJson,
      'metadata-agrees',
      () => `broker ${broker.id} shows at offset ${offset} ${imageJson}\nanother ${known}`,
    )
  }

  /** Returns the batches in the files of a broker's replica; null if it has no replica. */
  contentOf(broker: ObservedBroker, group: string): LogImage | null {
    const images = this.#imagesOf(broker, group)
    images?.content.refresh()
    return images?.content ?? null
  }

  /** Checks after the run that replicas hold every batch that was acknowledged or read. Skips deleted topics. */
  finish(isDeleted: (group: string) => boolean): void {
    for (const watched of this.#watched.values()) this.#compareWithLedger(watched)
    for (const [group, ledger] of this.ledgers) if (!isDeleted(group)) ledger.finish()
  }

  /** Starts watching newly opened replicas, and stops watching closed ones. */
  #refreshWatchedReplicas(broker: ObservedBroker): void {
    const open = new Set(broker.partitions())
    for (const [partition, watched] of this.#watched) {
      if (watched.broker !== broker || open.has(partition)) continue
      watched.unsubscribe()
      this.#watched.delete(partition)
      this.#changedReplicas.delete(watched)
      this.#groups.get(broker)!.delete(watched.group)
    }
    for (const partition of open) {
      if (this.#watched.has(partition)) continue
      broker.onReplicaOpened(partition)
      this.#watch(broker, partition)
    }
  }

  #watch(broker: ObservedBroker, partition: Partition): void {
    const group = groupOf(partition)
    this.#groups.get(broker)!.add(group)
    this.onReplicaWatched(partition)
    if (this.compactedTopics.has(partition.topic) && !this.#compacted.has(group)) {
      this.#compacted.set(group, new CompactedLedger())
    }
    const watched: WatchedReplica = {
      broker,
      partition,
      group,
      ledger: this.ledgerOf(group),
      highWatermark: 0,
      servedEpoch: null,
      members: membersAtOpening(partition, broker.id),
      previous: null,
      nextBatchIndex: 0,
      imageRebuildCount: 0,
      compactionCheckedAtMs: 0,
      unsubscribe: partition.onAdvance(() => this.#changedReplicas.add(watched)),
    }
    this.#watched.set(partition, watched)
    this.#changedReplicas.add(watched)
  }

  #checkAfterEvent(): void {
    const { current } = this.#world
    if (current !== null) {
      const broker = this.#brokers.get(current.brokerId)!
      // The first partition is the metadata replica. The broker does not report when it replaces that replica, so the
      // replacement is detected here.
      const [first] = broker.partitions()
      if (first !== undefined && !this.#watched.has(first)) this.#changedBrokers.add(broker)
      this.#checkMetadataIfChanged(broker)
      broker.clearRepaired()
    }
    for (const broker of this.#changedBrokers) this.#refreshWatchedReplicas(broker)
    this.#changedBrokers.clear()
    if (this.#changedReplicas.size === 0) return
    for (const watched of this.#changedReplicas) this.#check(watched)
    this.#changedReplicas.clear()
  }

  #checkMetadataIfChanged(broker: ObservedBroker): void {
    const image = broker.image()
    if (image === null || this.#lastMetadataImages.get(broker) === image) return
    this.#lastMetadataImages.set(broker, image)
    this.deletions.onMetadata(image)
    this.onMetadataApplied(image)
    const { metadataOffset, ...content } = image
    this.#world.addTrace(broker.id, () => `shows metadata of ${metadataOffset}: ${describeBrokers(image)}`)
    this.#checkMetadata(broker, metadataOffset, JSON.stringify(content, sortedEntries))
  }

  #check(watched: WatchedReplica): void {
    const { broker, partition, group } = watched
    const { highWatermark, readableFrom, readableEnd, visibleEnd, logEndOffset, leaderEpoch } = partition.bounds()
    assertInvariant(
      highWatermark >= watched.highWatermark,
      'high-watermark-monotonic',
      () => `${group} on broker ${broker.id}: ${highWatermark} after ${watched.highWatermark}`,
    )
    assertInvariant(
      visibleEnd <= highWatermark && highWatermark <= logEndOffset,
      'offsets-in-order',
      () => `${group} on broker ${broker.id}: visible ${visibleEnd}, committed ${highWatermark}, end ${logEndOffset}`,
    )
    const advanced = highWatermark > watched.highWatermark
    watched.highWatermark = highWatermark
    this.#world.hash.add(highWatermark)
    const state = partition.state()
    // Retention may pass an open transaction on one replica, whose readable end then follows its log start.
    const isAtLogStart = !isInternalTopic(partition.topic) && readableEnd > 0 && readableEnd === readableFrom
    if (state.kind === 'serving') {
      watched.servedEpoch = leaderEpoch
      if (!isAtLogStart) watched.ledger.recordReadableEnd(leaderEpoch, readableEnd, `broker ${broker.id}`)
      this.#checkLeader(watched, leaderEpoch, advanced)
    } else if (CLOSED_REPLICA_ERRORS.has(state.error.code) || isLost(partition)) return
    // A leader may learn of its last commit only as it steps down or in a later term, and still upload up to there.
    else if (watched.servedEpoch === leaderEpoch || (watched.servedEpoch !== null && !isAtLogStart))
      watched.ledger.recordDecidedEnd(readableEnd)
    const members = partition.members()
    if (!hasSameVoters(members, watched.members)) {
      const end = Math.max(highWatermark, this.#sentCommits.get(`${group} ${broker.id}`) ?? 0)
      watched.previous = { members: watched.members, end }
    }
    watched.members = members
    this.deletions.onReplicaAdvanced(group, highWatermark, members)
    if (broker.isCorrupt(group)) return
    this.#checkWithinFlushed(watched)
    this.#checkJournal(watched)
    this.#compareWithLedger(watched)
    this.onReplicaChecked(broker.id, partition)
  }

  #checkLeader({ broker, partition, group, highWatermark }: WatchedReplica, term: number, advanced: boolean): void {
    const key = `${group}@${term}`
    const leader = processOf(broker)
    const known = this.#leaders.get(key)
    assertInvariant(
      known === undefined || known === leader,
      'one-serving-leader-per-term',
      () => `${key}: ${leader}, and ${known}`,
    )
    if (known === undefined) {
      this.#leaders.set(key, leader)
      this.electionCount++
      this.#world.addTrace(broker.id, () => `serves ${partition.topic}-${partition.partition} in term ${term}`)
    }
    if (!advanced) return
    const quorum = this.#checkQuorum(
      partition,
      (image) => image.end >= highWatermark || this.#hasRemoved(partition, image, highWatermark - 1),
      this.#committersOf(partition, highWatermark - 1),
    )
    assertInvariant(
      quorum.isReached,
      'committed-durable',
      () => `${group} is committed up to ${highWatermark}; on disk: ${quorum.text}`,
    )
  }

  #checkWithinFlushed({ broker, partition, group }: WatchedReplica): void {
    const end = partition.committedEnd
    const images = this.#imagesOf(broker, group)
    if (images === null || end === 0) return
    images.durable.refresh()
    assertInvariant(
      end <= images.durable.end || end <= broker.logStartOf(group),
      'served-within-flushed',
      () =>
        `${group} on broker ${broker.id} shows what is committed up to ${end}, and has ${images.durable.end} on disk`,
    )
  }

  #checkJournal({ broker, group }: WatchedReplica): void {
    const journaled = this.#durableLogOf(broker, group)?.journaled ?? []
    if (journaled.length === 0) return
    const content = this.contentOf(broker, group)!
    const stale = journaled.find(({ base, crc, epoch }) => {
      const batch = content.batchAt(base)
      return batch?.crc !== crc || batch.epoch !== epoch
    })
    assertInvariant(
      stale === undefined,
      'replay-restores-log',
      () => `a replay on broker ${broker.id} would write a batch at ${stale?.base} that ${group} no longer has`,
    )
  }

  /** Checks that the replica's batches below its high watermark equal the committed batches in the ledger. */
  #compareWithLedger(watched: WatchedReplica): void {
    const { broker, partition, group, ledger, highWatermark } = watched
    if (broker.isCorrupt(group)) return
    if (this.#compacted.has(group)) {
      this.#compareCompacted(watched)
      return
    }
    const image = this.#imagesOf(broker, group)?.content
    if (image === undefined) return
    image.refresh()
    if (image.rebuildCount !== watched.imageRebuildCount) watched.nextBatchIndex = 0
    watched.imageRebuildCount = image.rebuildCount
    const by = `broker ${broker.id}`
    for (; watched.nextBatchIndex < image.batches.length; watched.nextBatchIndex++) {
      const batch = image.batches[watched.nextBatchIndex]!
      if (batch.end > highWatermark) return
      // During a reset, the files still have the old log, whose end may never have been committed.
      if (batch.end > partition.localStartOffset) ledger.record(batch, by)
    }
  }

  #compareCompacted(watched: WatchedReplica): void {
    const { broker, partition, group, highWatermark } = watched
    const directory = broker.directoryOf(group)
    if (directory === null) return
    this.#compacted.get(group)!.appendCommitted(broker.disk.fileSystem, directory, highWatermark)
    if (this.#world.now - watched.compactionCheckedAtMs < COMPACTION_CHECK_INTERVAL_MS) return
    watched.compactionCheckedAtMs = this.#world.now
    const defect = this.compactionDefect(broker, group, partition.lastStableOffset)
    assertInvariant(defect === null, 'last-values-kept', () => `${group} on broker ${broker.id}: ${defect}`)
  }

  /**
   * Checks a replica of a compacted partition. Returns a description of its defect, or null if it has none or the
   * expected content is unknown.
   */
  compactionDefect(broker: ObservedBroker, group: string, decidedEnd: number): string | null {
    const ledger = this.#compacted.get(group)
    const directory = broker.directoryOf(group)
    if (ledger === undefined || directory === null || decidedEnd > ledger.end) return null
    try {
      return ledger.findDefect(broker.disk.fileSystem, directory, decidedEnd)
    } catch (error) {
      if (isStratalogError(error)) return error.message
      throw error
    }
  }

  compactedLedgerOf(group: string): CompactedLedger | undefined {
    return this.#compacted.get(group)
  }

  isCompacted(group: string): boolean {
    return this.#compacted.has(group)
  }

  /** During a joint configuration, the new voters may lack batches that the previous voters committed. */
  #committersOf(partition: Partition, offset: number): ConfState | null {
    const previous = this.#watched.get(partition)?.previous ?? null
    const isJoint = partition.members().votersOutgoing.length > 0
    return previous !== null && offset < previous.end && isJoint ? previous.members : null
  }

  #assertDurable(
    partition: Partition,
    base: number,
    crc: number,
    invariant: 'acknowledged-durable' | 'read-committed',
  ): void {
    const committers = this.#committersOf(partition, base)
    const holds = (image: DurableLog): boolean =>
      image.batchAt(base)?.crc === crc || this.#hasRemoved(partition, image, base)
    const quorum = this.#checkQuorum(partition, holds, committers)
    assertInvariant(quorum.isReached, invariant, () => `${groupOf(partition)} at ${base}: on disk: ${quorum.text}`)
  }

  /**
   * Checks whether the durable logs of a majority of voters satisfy the predicate `holds`. A majority of the leader's
   * voters is enough, and so is a majority of `committers`, an earlier membership.
   */
  #checkQuorum(
    partition: Partition,
    holds: (image: DurableLog) => boolean,
    committers: ConfState | null = null,
  ): { readonly isReached: boolean; readonly text: string } {
    const group = groupOf(partition)
    // Other brokers may delete their replicas before the leader learns that the topic is deleted.
    if (this.deletedTopicIds.has(partition.topicId.toString('hex'))) return { isReached: true, text: '' }
    const currentMembers = partition.members()
    const lastCheckedMembers = this.#watched.get(partition)?.members ?? currentMembers
    const nodeHolds = (node: number): boolean => {
      const { brokerId, generation } = replicaOfNode(node)
      const broker = this.#brokers.get(brokerId)
      if (broker === undefined) return false
      // A deliberately corrupted replica can no longer be checked, so assume that it had the data.
      if (broker.wasCorrupted(group, generation)) return true
      const images = this.#imagesOf(broker, group)
      if (images === null) return false
      images.durable.refresh()
      return holds(images.durable)
    }
    const hasQuorum = ({ voters, votersOutgoing }: ConfState): boolean =>
      [voters, votersOutgoing].every(
        (nodes) => nodes.length === 0 || nodes.filter(nodeHolds).length > nodes.length >> 1,
      )
    const isReached =
      hasQuorum(currentMembers) || hasQuorum(lastCheckedMembers) || (committers !== null && hasQuorum(committers))
    const nodes = [...new Set([...currentMembers.voters, ...currentMembers.votersOutgoing])]
    return {
      isReached,
      text: isReached
        ? ''
        : `${nodes.filter(nodeHolds)} of ${currentMembers.voters} | ${currentMembers.votersOutgoing}`,
    }
  }

  /** Whether a replica of a tiered or size-limited partition starts after the offset. */
  #hasRemoved({ history, topic }: Partition, image: DurableLog, offset: number): boolean {
    return (history !== null || this.sizeLimitedTopics.has(topic)) && image.start > offset
  }

  #durableLogOf(broker: ObservedBroker, group: string): DurableLog | null {
    const log = this.#imagesOf(broker, group)?.durable ?? null
    log?.refresh()
    return log
  }

  #imagesOf(broker: ObservedBroker, group: string): ReplicaImages | null {
    const directory = broker.directoryOf(group)
    if (directory === null) return null
    const key = `${broker.id} ${directory}`
    const known = this.#replicaImages.get(key)
    const { fileSystem } = broker.disk
    if (known?.content.isOf(fileSystem)) return known
    const images = {
      content: new LogImage(fileSystem, directory, 'content'),
      durable: new DurableLog(broker.disk.journal, directory),
    }
    this.#replicaImages.set(key, images)
    return images
  }

  ledgerOf(group: string): GroupLedger {
    const known = this.ledgers.get(group) ?? new GroupLedger(group)
    this.ledgers.set(group, known)
    return known
  }
}

/** Names the Raft group of a partition. */
export function groupOf({ topicId, partition }: Pick<Partition, 'topicId' | 'partition'>): string {
  return `raft/${topicId.toString('hex')}-${partition}`
}

/** Whether the replica has stopped because it lacks acknowledged records. Its directory may have been renamed. */
function isLost(partition: Partition): boolean {
  return partition.problem()?.code === 'PARTITION_DAMAGED'
}

function processOf({ id, startCount }: ObservedBroker): string {
  return `broker ${id}, start ${startCount}`
}

/** A JSON replacer that writes maps as lists sorted by key. Equal maps on two brokers may differ in insertion order. */
function sortedEntries(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  const entries = value instanceof Map ? [...value] : Object.entries(value).filter(([, each]) => each !== undefined)
  return entries.sort(([a], [b]) => (a < b ? -1 : 1))
}

function describeBrokers({ brokers }: NonNullable<ReturnType<ObservedBroker['image']>>): string {
  return [...brokers.values()]
    .map(({ brokerId, run, metadataGeneration }) => `broker ${brokerId} run ${run} generation ${metadataGeneration}`)
    .join(', ')
}

/** A sole voter is elected and commits while it opens, so it may have added voters before it is first seen. */
function membersAtOpening(partition: Partition, brokerId: number): ConfState {
  const members = partition.members()
  const { voters, votersOutgoing } = members
  if (votersOutgoing.length === 1) return { ...members, voters: votersOutgoing, votersOutgoing: [] }
  const hasAddedVoter = voters.length === 2 && votersOutgoing.length === 0 && partition.state().kind === 'serving'
  return hasAddedVoter ? { ...members, voters: voters.filter((node) => brokerOfNode(node) === brokerId) } : members
}

function hasSameVoters(left: ConfState, right: ConfState): boolean {
  return `${left.voters} ${left.votersOutgoing}` === `${right.voters} ${right.votersOutgoing}`
}
