/**
 * Opens, creates and deletes this broker's replicas to match the cluster metadata.
 *
 * A partition that cannot be opened does not affect the others: its clients get the error. Directories of unknown
 * topics are reported and never deleted.
 */
import { invariant, StratalogError, topicPartitionKey } from '@stratalog/proto'
import type { FailedReplica } from '../partition/open-replica.ts'
import { Partition } from '../partition/partition.ts'
import type { PartitionContext } from '../partition/partition-types.ts'
import { isUnwritten, namesIn } from '../partition/replica-folder.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { pauseOn } from '../runtime/clock.ts'
import { KeyedQueue } from '../runtime/keyed-queue.ts'
import { Listeners } from '../runtime/listeners.ts'
import { runBounded } from '../runtime/run-bounded.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import type { CommittedOffsetsFile } from './committed-offsets-file.ts'
import { cleanUpReplica, cleanUpTopic, type DeletedTopic } from './deleted-topics.ts'
import { replicaOn } from './own-replica.ts'
import { ReopenSchedule } from './reopen-schedule.ts'
import {
  cleanUpContext,
  finishDeletions,
  logOnFailure,
  NOT_REMOVED,
  reportStrayDirectories,
} from './replica-cleanup.ts'
import { type ClosedReplica, canBeReopened, openAssignedReplica } from './replica-opener.ts'
import type { PartitionAssignment, TopicAssignment } from './topic-assignment.ts'

/** Limit on concurrent opens across all topics: enough to keep a disk busy, few enough for the thread pool. */
const OPENING_COUNT_MAX = 16

/**
 * Limit on concurrent opens for one topic, so that a small topic need not wait for one with thousands of partitions.
 */
const OPENING_COUNT_OF_CHANGE_MAX = 12

/** Limit on concurrent opens of partitions that were never written, which need no disk I/O. */
const OPENING_NEW_COUNT_MAX = 50

/**
 * If more partitions than this were never written, startup defers them: about a second's work, during which active
 * partitions can be served.
 */
const NEW_AT_START_MAX = 1000

/** From this number of new replicas on, one directory listing replaces individual checks. */
const LISTED_COUNT_MIN = 50

const NOT_CLOSED = 'the partition was not closed cleanly'

export interface PartitionProblem {
  readonly topic: string
  readonly partition: number
  readonly error: StratalogError
}

export interface ReplicaRegistryOptions {
  /** `<data>/topics`. */
  readonly topicsDirectory: string
  readonly store: KeyValueStore
  readonly context: PartitionContext
  /** Default: committed offsets are not recorded. */
  readonly committedOffsets?: CommittedOffsetsFile
}

interface TopicEntry {
  assignment: TopicAssignment
  readonly topicId: Buffer
  /** By partition id; absent without a replica on this broker. */
  readonly places: Map<number, Partition | ClosedReplica>
  /** The generations of replicas that are open or failed to open, by partition id. */
  readonly generations: Map<number, number>
  /** Replicas that failed after opening and have not been reopened. */
  readonly failed: Map<number, FailedReplica>
}

/** A replica to be opened. */
interface DueReplica {
  readonly assignment: TopicAssignment
  readonly entry: TopicEntry
  readonly placed: PartitionAssignment
}

export class ReplicaRegistry {
  readonly #options: ReplicaRegistryOptions
  readonly #topics = new Map<string, TopicEntry>()
  readonly #listeners = new Listeners()
  /** Serializes the opening and closing of replicas per topic, so that none is opened twice. */
  readonly #changes = new KeyedQueue()
  readonly #opening = new Semaphore(OPENING_COUNT_MAX)
  readonly #reopenings: ReopenSchedule
  #strayFolders: readonly string[] = []

  constructor(options: ReplicaRegistryOptions) {
    const { context, committedOffsets } = options
    this.#options = { ...options, context: { ...context, onAdvance: (replica) => committedOffsets?.advanced(replica) } }
    this.#reopenings = new ReopenSchedule(options.context.random)
  }

  /** Directories below `topics/` that belong to no known topic. */
  get strayFolders(): readonly string[] {
    return this.#strayFolders
  }

  /**
   * The partition, or the error for clients if it is not open here.
   *
   * @param topicId when given and not empty, the topic must have this id.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, or why it could not be opened.
   */
  get(topic: string, partition: number, topicId?: Uint8Array): Partition | StratalogError {
    const entry = this.#topics.get(topic)
    if (entry === undefined) {
      const text = `there is no topic ${JSON.stringify(topic.slice(0, 300))}`
      return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, partition })
    }
    if (topicId !== undefined && topicId.length > 0 && !entry.topicId.equals(topicId)) {
      return new StratalogError('UNKNOWN_TOPIC_ID', `topic ${topic} now has a different id`, { topic, partition })
    }
    const place = entry.places.get(partition) ?? notAssignedError(entry, topic, partition)
    return place instanceof Partition || place instanceof StratalogError ? place : place.clientError
  }

  /** Open replicas. */
  *all(): Generator<Partition> {
    for (const entry of this.#topics.values()) {
      for (const place of entry.places.values()) if (place instanceof Partition) yield place
    }
  }

  /** Assigned replicas that are closed or unhealthy. */
  *problems(): Generator<PartitionProblem> {
    for (const [topic, entry] of this.#topics) {
      for (const [partition, place] of entry.places) {
        const error = place instanceof Partition ? place.problem() : place.error
        if (error !== null) yield { topic, partition, error }
      }
    }
  }

  /** Calls `listener` when replicas are opened or closed. @returns a function that removes it. */
  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /**
   * Finishes interrupted deletions, opens the replicas, and reports directories of unknown topics. Later changes wait
   * for it.
   * Errors: those of the store.
   * @returns the ids of topics whose unwritten replicas were deferred because there are too many; {@link converge}
   * opens them.
   */
  start(assignments: readonly TopicAssignment[]): Promise<ReadonlySet<string>> {
    return this.#changes.runAlone(() => this.#start(assignments))
  }

  async #start(assignments: readonly TopicAssignment[]): Promise<ReadonlySet<string>> {
    const { topicsDirectory, context } = this.#options
    await context.fileSystem.makeDirectory(topicsDirectory)
    await finishDeletions(assignments, this.#options)
    const leftOut = await this.#openAll(assignments, NEW_AT_START_MAX)
    this.#strayFolders = await reportStrayDirectories(assignments, this.#options)
    return leftOut
  }

  /**
   * Closes the replicas of a deleted topic and removes their directories. The deletion must already be durable. Failed
   * steps are retried at the next startup.
   */
  remove(deleted: DeletedTopic): Promise<void> {
    return this.#changes.run(deleted.topic, () => this.#remove(deleted))
  }

  async #remove(deleted: DeletedTopic): Promise<void> {
    const entry = this.#topics.get(deleted.topic)
    invariant(entry?.topicId.toString('hex') === deleted.topicId, () => `topic ${deleted.topic} is not open`)
    this.#topics.delete(deleted.topic)
    this.#listeners.notify()
    const reason = new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${deleted.topic} was deleted`, {
      topic: deleted.topic,
    })
    const open = [...entry.places.values()].filter((place) => place instanceof Partition)
    await Promise.all(open.map((partition) => this.#attempt(deleted, NOT_REMOVED, () => partition.stop(reason))))
    await runBounded(open, OPENING_COUNT_MAX, (partition) =>
      this.#attempt(deleted, NOT_REMOVED, () => partition.delete(reason)),
    )
    this.#options.committedOffsets?.removed(deleted.topic, new Set(entry.places.keys()))
    await this.#attempt(deleted, NOT_REMOVED, () => cleanUpTopic(deleted, cleanUpContext(this.#options)))
  }

  /**
   * Removes replicas that are no longer assigned to this broker, replaces those of older generations, opens missing ones,
   * and passes the topic's configuration to all.
   */
  converge(assignment: TopicAssignment): Promise<void> {
    return this.#changes.run(assignment.topic, () => this.#converge(assignment))
  }

  /** Resolves when all requested changes of the topic are done, or have failed. */
  settled(topic: string): Promise<void> {
    return this.#changes.settled(topic)
  }

  async #converge(assignment: TopicAssignment): Promise<void> {
    const { brokerId } = this.#options.context
    const { places, generations } = this.#entryOf(assignment)
    const wanted = new Map(
      assignment.partitions.flatMap(({ partition, replicas, target }) => {
        const own = replicaOn(brokerId, replicas, target)
        return own === null ? [] : [[partition, own.generation] as const]
      }),
    )
    for (const partition of [...places.keys()]) {
      const generation = wanted.get(partition)
      if (generation === undefined) await this.#removeReplica(assignment, partition)
      else if (generation !== generations.get(partition)) await this.#replaceReplica(assignment, partition)
    }
    await this.#openAll([assignment])
    for (const place of places.values()) if (place instanceof Partition) place.updateConfig(assignment.config)
  }

  /** Closes a replica that is not assigned to this broker any more, and removes its data. */
  async #removeReplica(assignment: TopicAssignment, partition: number): Promise<void> {
    const { topic, topicId } = assignment
    const entry = this.#entryOf(assignment)
    const place = entry.places.get(partition)
    entry.places.delete(partition)
    entry.failed.delete(partition)
    this.#reopenings.forget(raftGroupKey(topicId, partition))
    this.#listeners.notify()
    const reason = new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition })
    const name = { topic, topicId, partition }
    if (place instanceof Partition) await this.#attempt(name, NOT_REMOVED, () => place.delete(reason))
    this.#options.committedOffsets?.removed(topic, new Set([partition]))
    await this.#attempt(name, NOT_REMOVED, () => cleanUpReplica(name, cleanUpContext(this.#options)))
  }

  /** Closes an abandoned replica and opens the next generation. */
  async #replaceReplica(assignment: TopicAssignment, partition: number): Promise<void> {
    const { topic } = assignment
    const entry = this.#entryOf(assignment)
    const place = entry.places.get(partition)
    const text = 'this replica is being rebuilt'
    const reason = new StratalogError('NOT_LEADER_OR_FOLLOWER', text, { topic, partition })
    entry.places.set(partition, { error: reason, clientError: reason, isTransient: false })
    entry.failed.delete(partition)
    this.#listeners.notify()
    if (place instanceof Partition) {
      await this.#attempt({ topic }, 'an abandoned replica was not closed cleanly', () => place.close(reason))
    }
    this.#options.committedOffsets?.removed(topic, new Set([partition]))
    entry.places.delete(partition)
    await this.#openAll([assignment])
  }

  /**
   * Stops all replicas together, so that none holds elections while others are being closed, and their last rows share
   * one write to the store. Their logs stay open until {@link close}.
   */
  stop(): Promise<void> {
    const reason = new StratalogError('SHUTTING_DOWN')
    return this.#changes.runAlone(async () => {
      await Promise.all(Array.from(this.all(), (each) => this.#attempt(each, NOT_CLOSED, () => each.stop(reason))))
    })
  }

  /** Closes all replicas, stopped or not. Failures are logged; such a replica recovers at the next start. */
  close(): Promise<void> {
    const reason = new StratalogError('SHUTTING_DOWN')
    return this.#changes.runAlone(async () => {
      await runBounded([...this.all()], OPENING_COUNT_MAX, async (partition) => {
        await this.#attempt(partition, NOT_CLOSED, () => partition.close(reason))
        this.#options.committedOffsets?.closed(partition)
      })
      this.#topics.clear()
      this.#listeners.notify()
    })
  }

  /**
   * Tries to reopen replicas that failed with a disk error, during or after opening. Unflushed data is lost. Call it
   * every few seconds.
   */
  async repair(): Promise<void> {
    const affected = [...this.#topics].filter(([, { places }]) => [...places.values()].some(canBeReopened))
    await Promise.all(affected.map(([topic]) => this.#changes.run(topic, () => this.#repair(topic))))
  }

  async #repair(topic: string): Promise<void> {
    const entry = this.#topics.get(topic)
    if (entry === undefined) return
    const nowMs = this.#options.context.ticks.clock.monotonicMs()
    let isAnyDue = false
    for (const [partition, place] of [...entry.places]) {
      if (!canBeReopened(place) || !this.#isDue(entry, partition, place, nowMs)) continue
      if (place instanceof Partition) await this.#closeFailed(entry, place)
      entry.places.delete(partition)
      isAnyDue = true
    }
    if (isAnyDue) await this.#openAll([entry.assignment])
  }

  /** DISK_FULL is retried on every call, because space may be freed at any time. Other errors back off. */
  #isDue({ assignment }: TopicEntry, partition: number, place: Partition | ClosedReplica, nowMs: number): boolean {
    if (!(place instanceof Partition) && place.error.code === 'DISK_FULL') return true
    return this.#reopenings.isDue(raftGroupKey(assignment.topicId, partition), nowMs)
  }

  async #closeFailed(entry: TopicEntry, place: Partition): Promise<void> {
    const failed = place.failedReplica()
    invariant(failed !== null, 'a replica that has not failed stays open')
    const error = place.problem() ?? new StratalogError('STORAGE_ERROR')
    const { topic, partition } = place
    entry.failed.set(partition, failed)
    entry.places.set(partition, { error, clientError: error, isTransient: true })
    this.#listeners.notify()
    await this.#attempt({ topic }, 'a failed replica was not closed cleanly', () => place.close(error))
    this.#options.committedOffsets?.closed(place)
  }

  /**
   * Opens missing replicas. If more than `newCountMax` were never written, skips all of those and returns the ids of
   * their topics.
   */
  async #openAll(
    assignments: readonly TopicAssignment[],
    newCountMax: number = Number.POSITIVE_INFINITY,
  ): Promise<ReadonlySet<string>> {
    const due = assignments.flatMap((assignment) => {
      const entry = this.#entryOf(assignment)
      return assignment.partitions
        .filter(({ partition }) => !entry.places.has(partition))
        .map((placed) => ({ assignment, entry, placed }))
    })
    const fresh = new Set(due.filter((replica) => this.#isUnwritten(replica)))
    const written = due.filter((replica) => !fresh.has(replica))
    const leftOut = new Set(fresh.size > newCountMax ? [...fresh].map(({ assignment }) => assignment.topicId) : [])
    if (leftOut.size > 0) fresh.clear()
    const { topicsDirectory, context } = this.#options
    // One directory listing costs as much as a few dozen individual checks.
    const folders = fresh.size < LISTED_COUNT_MIN ? null : new Set(await namesIn(context.fileSystem, topicsDirectory))
    const unopened = [...fresh]
    while (unopened.length > 0) {
      const some = unopened.splice(0, OPENING_NEW_COUNT_MAX)
      await runBounded(some, OPENING_NEW_COUNT_MAX, (replica) => this.#openDue(replica, folders))
      // Yield, because these opens do no I/O and would block the event loop until other brokers consider this one dead.
      if (unopened.length > 0) await pauseOn(context.ticks.clock, 0)
    }
    await runBounded(written, OPENING_COUNT_OF_CHANGE_MAX, (replica) => this.#opening.run(() => this.#openDue(replica)))
    this.#listeners.notify()
    return leftOut
  }

  /** Whether the replica can be opened without disk I/O. */
  #isUnwritten({ assignment, placed }: DueReplica): boolean {
    const { features, groupStates } = this.#options.context
    return (
      features.allows('late-folders') &&
      isUnwritten(groupStates.get(raftGroupKey(assignment.topicId, placed.partition)))
    )
  }

  /** @param folders all partition directories; null if unknown. */
  async #openDue(due: DueReplica, folders: ReadonlySet<string> | null = null): Promise<void> {
    const { assignment, entry, placed } = due
    const { partition } = placed
    const { topicsDirectory, context } = this.#options
    const own = replicaOn(context.brokerId, placed.replicas, placed.target)
    if (own === null) return
    entry.generations.set(partition, own.generation)
    const hasFolder = folders?.has(topicPartitionKey(assignment.topic, partition))
    const failed = entry.failed.get(partition) ?? null
    const toOpen = { assignment, partitionAssignment: placed, topicIdBytes: entry.topicId, own, failed, hasFolder }
    const place = await openAssignedReplica(toOpen, topicsDirectory, context)
    entry.places.set(partition, place)
    if (!(place instanceof Partition)) return
    entry.failed.delete(partition)
    this.#options.committedOffsets?.advanced(place)
  }

  #entryOf(assignment: TopicAssignment): TopicEntry {
    const known = this.#topics.get(assignment.topic)
    if (known !== undefined) {
      known.assignment = assignment
      return known
    }
    const topicId = Buffer.from(assignment.topicId, 'hex')
    const entry: TopicEntry = { assignment, topicId, places: new Map(), generations: new Map(), failed: new Map() }
    this.#topics.set(assignment.topic, entry)
    return entry
  }

  #attempt(about: { readonly topic: string }, failure: string, step: () => Promise<void>): Promise<void> {
    return logOnFailure(this.#options.context.logger, about, failure, step)
  }
}

function notAssignedError(entry: TopicEntry, topic: string, partition: number): StratalogError {
  if (Number.isInteger(partition) && partition >= 0 && partition < entry.assignment.partitionCount) {
    return new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition })
  }
  const text = `topic ${topic} has no partition ${partition}; it has ${entry.assignment.partitionCount}, numbered from 0`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, partition })
}
