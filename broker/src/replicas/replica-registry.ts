/**
 * Opens, creates and deletes this broker's replicas to match the cluster metadata.
 *
 * A partition that cannot be opened does not affect the others: its clients get the error. Directories of unknown
 * topics are reported and never deleted. A replica that is no longer assigned is closed, and deleted only by
 * {@link ReplicaRegistry.removeRedundant}.
 *
 * A replica's *generation* distinguishes successive replicas of one partition on the same broker. A replica that is
 * rebuilt gets a higher generation.
 */

import { invariant, mapConcurrently, StratalogError, topicPartitionKey } from '@stratalog/proto'
import type { FailedReplica } from '../partition/open-replica.ts'
import { Partition } from '../partition/partition.ts'
import { isUnwritten, listDirectory, partitionDirectory, staleDirectoryNames } from '../partition/replica-directory.ts'
import {
  completeSurvey,
  type ReplicaSurvey,
  type SurveyedReplica,
  surveyClosedReplica,
} from '../partition/replica-survey.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { sleepOn } from '../runtime/clock.ts'
import { KeyedQueue } from '../runtime/keyed-queue.ts'
import { Listeners } from '../runtime/listeners.ts'
import { LoopSlices } from '../runtime/loop-slices.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { CommittedOffsetsFile } from './committed-offsets-file.ts'
import { cleanUpReplica, cleanUpTopic, type DeletedTopic, setAsideTopic } from './deleted-topics.ts'
import { replicaOn } from './own-replica.ts'
import { ReopenSchedule } from './reopen-schedule.ts'
import type { ReplicaCleanupOptions } from './replica-cleanup.ts'
import {
  cleanUpContext,
  finishDeletions,
  logOnFailure,
  NOT_REMOVED_WARNING,
  NOT_SET_ASIDE_WARNING,
  reportStrayDirectories,
} from './replica-cleanup.ts'
import { type ClosedReplica, canBeReopened, openAssignedReplica } from './replica-opener.ts'
import type { ReplicaName } from './retained-replicas.ts'
import {
  abandonedSources,
  divergedPartitions,
  restoreAbandoned,
  setAsideAbandoned,
  setAsideSuperseded,
  supersededPartitions,
} from './superseded-replicas.ts'
import type { PartitionAssignment, TopicAssignment } from './topic-assignment.ts'

/** Limit on concurrent opens across all topics: enough to keep a disk busy, few enough for the thread pool. */
const OPENING_COUNT_MAX = 16

/**
 * Limit on concurrent opens for one topic, so that a small topic need not wait for one with thousands of partitions.
 */
const OPENING_COUNT_PER_TOPIC_MAX = 12

/** Limit on concurrent opens of partitions that were never written, which need no disk I/O. */
const OPENING_UNWRITTEN_COUNT_MAX = 50

/**
 * The maximum number of never-written partitions that are opened during startup. If there are more, all of them are
 * opened later, because opening this many already delays the active partitions by about a second.
 */
const UNWRITTEN_AT_START_MAX = 1000

/** Minimum number of new replicas for which one directory listing is used instead of checking each directory. */
const LIST_DIRECTORY_THRESHOLD = 50

const NOT_CLOSED_WARNING = 'the partition was not closed cleanly'

export interface PartitionProblem {
  readonly topic: string
  readonly partition: number
  readonly error: StratalogError
}

export interface ReplicaRegistryOptions extends ReplicaCleanupOptions {
  /** Default: committed offsets are not recorded. */
  readonly committedOffsets?: CommittedOffsetsFile | undefined
}

interface TopicEntry {
  assignment: TopicAssignment
  readonly topicId: Buffer
  /** By partition id; absent without a replica on this broker. */
  readonly replicasByPartition: Map<number, Partition | ClosedReplica>
  /** The generations of replicas that are open or failed to open, by partition id. */
  readonly generations: Map<number, number>
  /** Replicas that failed after opening and have not been reopened. */
  readonly failed: Map<number, FailedReplica>
}

/** A replica to be opened. */
interface PendingReplica {
  readonly assignment: TopicAssignment
  readonly entry: TopicEntry
  readonly partitionAssignment: PartitionAssignment
}

export class ReplicaRegistry {
  readonly #options: ReplicaRegistryOptions
  readonly #topics = new Map<string, TopicEntry>()
  readonly #listeners = new Listeners()
  /** Serializes the opening and closing of replicas per topic, so that none is opened twice. */
  readonly #changes = new KeyedQueue()
  readonly #openSlots = new Semaphore(OPENING_COUNT_MAX)
  /** The backoff between attempts to reopen each failed replica. */
  readonly #reopenings: ReopenSchedule
  /** Ids of the topics whose directories may have been set aside (see retained-replicas.ts). */
  readonly #retainedIds = new Set<string>()
  #strayDirectories: readonly string[] = []

  constructor(options: ReplicaRegistryOptions) {
    const { context, committedOffsets } = options
    this.#options = {
      ...options,
      context: { ...context, onAdvance: (replica) => committedOffsets?.onReplicaAdvanced(replica) },
    }
    this.#reopenings = new ReopenSchedule(options.context.random)
  }

  /** Directories below `topics/` that belong to no known topic. */
  get strayDirectories(): readonly string[] {
    return this.#strayDirectories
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
      return StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, partition })
    }
    if (topicId !== undefined && topicId.length > 0 && !entry.topicId.equals(topicId)) {
      return new StratalogError('UNKNOWN_TOPIC_ID', `topic ${topic} now has a different id`, { topic, partition })
    }
    const replica = entry.replicasByPartition.get(partition) ?? notAssignedError(entry, topic, partition)
    return replica instanceof Partition || replica instanceof StratalogError ? replica : replica.clientError
  }

  /** Open replicas. */
  *all(): Generator<Partition> {
    for (const entry of this.#topics.values()) {
      for (const replica of entry.replicasByPartition.values()) if (replica instanceof Partition) yield replica
    }
  }

  /** Assigned replicas that are closed or unhealthy. */
  *problems(): Generator<PartitionProblem> {
    for (const [topic, entry] of this.#topics) {
      for (const [partition, replica] of entry.replicasByPartition) {
        const error = replica instanceof Partition ? replica.problem() : replica.error
        if (error !== null) yield { topic, partition, error }
      }
    }
  }

  /**
   * Calls `listener` when replicas are opened or closed.
   * @returns a function that removes it.
   */
  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /**
   * Finishes interrupted deletions, opens the replicas, and reports directories of unknown topics. Later changes wait
   * until this has completed. Rejects if the key-value store fails.
   * @returns the ids of topics with never-written replicas that were not opened yet, because there are too many such
   * replicas. {@link converge} opens them.
   */
  start(assignments: readonly TopicAssignment[]): Promise<ReadonlySet<string>> {
    return this.#changes.runExclusive(() => this.#start(assignments))
  }

  async #start(assignments: readonly TopicAssignment[]): Promise<ReadonlySet<string>> {
    const { topicsDirectory, context } = this.#options
    await context.fileSystem.makeDirectory(topicsDirectory)
    for (const assignment of assignments) await this.#setAsideSuperseded(assignment)
    for (const topicId of await finishDeletions(assignments, this.#options)) this.#retainedIds.add(topicId)
    const deferredTopicIds = await this.#openAll(assignments, UNWRITTEN_AT_START_MAX)
    this.#strayDirectories = await reportStrayDirectories(assignments, this.#retainedIds, this.#options)
    return deferredTopicIds
  }

  /**
   * Closes the replicas of a deleted topic and removes their directories. The deletion must already be durable. Failed
   * steps are retried at the next startup.
   */
  remove(deleted: DeletedTopic): Promise<void> {
    return this.#changes.run(deleted.topic, async () => {
      await this.#closeDeleted(deleted, (partition, reason) => partition.delete(reason))
      await this.#removeFiles(deleted)
    })
  }

  /** Like {@link remove}, but sets the directories aside, so that {@link converge} can open the replicas again. */
  retain(deleted: DeletedTopic): Promise<void> {
    const { topicsDirectory, context } = this.#options
    return this.#changes.run(deleted.topic, async () => {
      this.#retainedIds.add(deleted.topicId)
      await this.#closeDeleted(deleted, (partition, reason) => partition.close(reason))
      await this.#logOnFailure(deleted, NOT_SET_ASIDE_WARNING, async () => {
        const names = await listDirectory(context.fileSystem, topicsDirectory)
        await setAsideTopic(deleted, names, cleanUpContext(this.#options))
      })
    })
  }

  /** Removes the replicas that {@link retain} kept. The metadata must already have given them up. Idempotent. */
  removeRetained(deleted: DeletedTopic): Promise<void> {
    return this.#changes.run(deleted.topic, () => this.#removeFiles(deleted))
  }

  /**
   * Deletes a replica that is no longer assigned here. The caller must have found it redundant (see redundancy.ts). Does
   * nothing if that generation has been replaced or set aside since. A failure is logged.
   */
  removeRedundant(name: ReplicaName, generation: number): Promise<void> {
    const { topic, topicId, partition } = name
    return this.#changes.run(topic, async () => {
      const entry = this.#topics.get(topic)
      const stored = this.#options.context.groupStates.get(raftGroupKey(topicId, partition))
      const isUnassigned = entry?.assignment.topicId === topicId && !entry.replicasByPartition.has(partition)
      if (!isUnassigned || stored?.generation !== generation) return
      const cleanUp = (): Promise<void> => cleanUpReplica(name, cleanUpContext(this.#options))
      await this.#logOnFailure(name, 'a removed replica could not be deleted yet', cleanUp)
    })
  }

  async #removeFiles(deleted: DeletedTopic): Promise<void> {
    await this.#logOnFailure(deleted, NOT_REMOVED_WARNING, async () => {
      await cleanUpTopic(deleted, cleanUpContext(this.#options))
      this.#retainedIds.delete(deleted.topicId)
    })
  }

  async #closeDeleted(
    deleted: DeletedTopic,
    close: (partition: Partition, reason: StratalogError) => Promise<void>,
  ): Promise<void> {
    const entry = this.#topics.get(deleted.topic)
    invariant(entry?.topicId.toString('hex') === deleted.topicId, () => `topic ${deleted.topic} is not open`)
    this.#topics.delete(deleted.topic)
    this.#listeners.notify()
    const reason = new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${deleted.topic} was deleted`, {
      topic: deleted.topic,
    })
    const open = [...entry.replicasByPartition.values()].filter((replica) => replica instanceof Partition)
    await Promise.all(
      open.map((partition) => this.#logOnFailure(deleted, NOT_REMOVED_WARNING, () => partition.stop(reason))),
    )
    await mapConcurrently(open, OPENING_COUNT_MAX, (partition) =>
      this.#logOnFailure(deleted, NOT_REMOVED_WARNING, () => close(partition, reason)),
    )
    await this.#options.committedOffsets?.onReplicasRemoved(deleted.topic, new Set(entry.replicasByPartition.keys()))
  }

  /**
   * Brings a topic's replicas in line with the assignment. Closes those that are no longer assigned to this broker,
   * replaces those of older generations, and opens missing ones. Then passes the topic's configuration to all of them.
   * @param formerName the name under which an undeleted topic was retained. Its pending changes complete first.
   */
  converge(assignment: TopicAssignment, formerName: string | null = null): Promise<void> {
    const retained = formerName === null ? null : this.whenIdle(formerName)
    return this.#changes.run(assignment.topic, async () => {
      if (retained !== null) await retained
      await this.#converge(assignment)
    })
  }

  /**
   * Describes the stored replicas of these partitions for a recovery. Works before {@link start} too.
   * Errors: disk errors.
   */
  survey(
    topic: Omit<SurveyedReplica, 'partition' | 'directory'>,
    partitions: readonly number[],
  ): Promise<ReplicaSurvey[]> {
    const { topicsDirectory, context } = this.#options
    return this.#changes.run(topic.topic, async () => {
      const surveys: ReplicaSurvey[] = []
      let staleNames: string[] | undefined
      for (const partition of partitions) {
        const open = this.get(topic.topic, partition, Buffer.from(topic.topicId, 'hex'))
        const directory = partitionDirectory(topicsDirectory, topic.topic, partition)
        const survey =
          open instanceof Partition
            ? await (topic.verifiesLog ? open.verifiedSurvey() : open.survey())
            : await surveyClosedReplica({ ...topic, partition, directory }, context)
        if (survey === null) continue
        if (survey.generation > 0) staleNames ??= await staleDirectoryNames(context.fileSystem, topicsDirectory)
        surveys.push(await completeSurvey(survey, { ...topic, partition, directory }, staleNames ?? [], context))
      }
      return surveys
    })
  }

  /** Resolves when all requested changes of the topic are done, or have failed. */
  whenIdle(topic: string): Promise<void> {
    return this.#changes.settled(topic)
  }

  async #converge(assignment: TopicAssignment): Promise<void> {
    const { brokerId } = this.#options.context
    const { replicasByPartition, generations } = this.#entryOf(assignment)
    await this.#setAsideSuperseded(assignment)
    const assignedGenerations = new Map(
      assignment.partitions.flatMap(({ partition, ...members }) => {
        const localReplica = replicaOn(brokerId, members)
        return localReplica === null ? [] : [[partition, localReplica.generation] as const]
      }),
    )
    for (const partition of [...replicasByPartition.keys()]) {
      const generation = assignedGenerations.get(partition)
      if (generation === undefined) await this.#closeUnassigned(assignment, partition)
      else if (generation !== generations.get(partition)) await this.#replaceReplica(assignment, partition)
    }
    await this.#openAll([assignment])
    for (const replica of replicasByPartition.values())
      if (replica instanceof Partition) replica.updateConfig(assignment.config)
  }

  async #closeUnassigned(assignment: TopicAssignment, partition: number): Promise<void> {
    const { topic, topicId } = assignment
    const entry = this.#entryOf(assignment)
    const replica = entry.replicasByPartition.get(partition)
    entry.replicasByPartition.delete(partition)
    entry.failed.delete(partition)
    this.#reopenings.remove(raftGroupKey(topicId, partition))
    this.#listeners.notify()
    const reason = new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition })
    if (replica instanceof Partition) await this.#logOnFailure(replica, NOT_CLOSED_WARNING, () => replica.close(reason))
    await this.#options.committedOffsets?.onReplicasRemoved(topic, new Set([partition]))
  }

  /** Rejects if that fails, because the replicas would otherwise be deleted as unassigned or outdated. */
  async #setAsideSuperseded(assignment: TopicAssignment): Promise<void> {
    for await (const source of abandonedSources(assignment, this.#options)) {
      await this.#closeOutdated(assignment, source[0])
      await restoreAbandoned(assignment, source, this.#options)
    }
    const diverged = await divergedPartitions(assignment, this.#options)
    for (const partition of new Set([...diverged, ...supersededPartitions(assignment, this.#options)])) {
      await this.#closeOutdated(assignment, partition)
      await setAsideSuperseded(assignment, partition, this.#options)
    }
    await setAsideAbandoned(assignment, this.#options)
  }

  /** Closes a replica that the metadata has replaced with a newer generation, and opens that generation. */
  async #replaceReplica(assignment: TopicAssignment, partition: number): Promise<void> {
    await this.#closeOutdated(assignment, partition)
    await this.#openAll([assignment])
  }

  async #closeOutdated(assignment: TopicAssignment, partition: number): Promise<void> {
    const { topic } = assignment
    const entry = this.#entryOf(assignment)
    const replica = entry.replicasByPartition.get(partition)
    const text = 'this replica is being rebuilt'
    const reason = new StratalogError('NOT_LEADER_OR_FOLLOWER', text, { topic, partition })
    entry.replicasByPartition.set(partition, { error: reason, clientError: reason, isTransient: false })
    entry.failed.delete(partition)
    this.#listeners.notify()
    if (replica instanceof Partition) {
      const isRecovered = (assignment.recoveries?.get(partition)?.leaderEpoch ?? 0) > replica.recoveryEpoch
      await this.#logOnFailure({ topic }, 'an abandoned replica was not closed cleanly', () =>
        isRecovered ? replica.closeForRecovery(reason) : replica.close(reason),
      )
    }
    await this.#options.committedOffsets?.onReplicasRemoved(topic, new Set([partition]))
    entry.replicasByPartition.delete(partition)
  }

  /**
   * Stops all replicas together, so that none starts an election while others are being closed, and their final Raft
   * states share one write to the store. The logs stay open until {@link close}.
   */
  stop(): Promise<void> {
    const reason = new StratalogError('SHUTTING_DOWN')
    return this.#changes.runExclusive(async () => {
      await Promise.all(
        Array.from(this.all(), (each) => this.#logOnFailure(each, NOT_CLOSED_WARNING, () => each.stop(reason))),
      )
    })
  }

  /** Closes all replicas, stopped or not. Failures are logged; such a replica recovers at the next start. */
  close(): Promise<void> {
    const reason = new StratalogError('SHUTTING_DOWN')
    return this.#changes.runExclusive(async () => {
      await mapConcurrently([...this.all()], OPENING_COUNT_MAX, async (partition) => {
        await this.#logOnFailure(partition, NOT_CLOSED_WARNING, () => partition.close(reason))
        this.#options.committedOffsets?.onReplicaClosed(partition)
      })
      this.#topics.clear()
      this.#listeners.notify()
    })
  }

  /**
   * Tries to reopen replicas that failed with a disk error, during or after opening. Unflushed data is lost. Call it
   * every few seconds.
   */
  async reopenFailed(): Promise<void> {
    const affected: string[] = []
    const slices = new LoopSlices()
    for (const [topic, { replicasByPartition }] of [...this.#topics]) {
      const turn = slices.take(replicasByPartition.size)
      if (turn !== null) await turn
      if ([...replicasByPartition.values()].some(canBeReopened)) affected.push(topic)
    }
    await Promise.all(affected.map((topic) => this.#changes.run(topic, () => this.#reopenFailed(topic))))
  }

  async #reopenFailed(topic: string): Promise<void> {
    const entry = this.#topics.get(topic)
    if (entry === undefined) return
    const nowMs = this.#options.context.ticks.clock.monotonicMs()
    const due: number[] = []
    for (const [partition, replica] of [...entry.replicasByPartition]) {
      if (!canBeReopened(replica) || !this.#isReopenDue(entry, partition, replica, nowMs)) continue
      if (replica instanceof Partition) await this.#closeFailed(entry, replica)
      entry.replicasByPartition.delete(partition)
      due.push(partition)
    }
    if (due.length > 0) await this.#openAll([entry.assignment])
    // A sole voter becomes the leader while it opens, when it is not in the registry yet.
    for (const replica of due.map((partition) => entry.replicasByPartition.get(partition)))
      if (replica instanceof Partition && replica.isServing) this.#options.context.onLeadership(replica)
  }

  /**
   * Whether it is time to try reopening the replica. After DISK_FULL it always is, because space may be freed at any
   * time. Other errors are retried with backoff.
   */
  #isReopenDue(
    { assignment }: TopicEntry,
    partition: number,
    replica: Partition | ClosedReplica,
    nowMs: number,
  ): boolean {
    if (!(replica instanceof Partition) && replica.error.code === 'DISK_FULL') return true
    return this.#reopenings.isDue(raftGroupKey(assignment.topicId, partition), nowMs)
  }

  async #closeFailed(entry: TopicEntry, replica: Partition): Promise<void> {
    const failed = replica.failedReplica()
    invariant(failed !== null, 'a replica that has not failed must stay open')
    const error = replica.problem() ?? new StratalogError('STORAGE_ERROR')
    const { topic, partition } = replica
    entry.failed.set(partition, failed)
    entry.replicasByPartition.set(partition, { error, clientError: error, isTransient: true })
    this.#listeners.notify()
    await this.#logOnFailure({ topic }, 'a failed replica was not closed cleanly', () => replica.close(error))
    this.#options.committedOffsets?.onReplicaClosed(replica)
  }

  /**
   * Opens missing replicas. If more than `unwrittenCountMax` of them were never written, it skips all never-written
   * replicas and returns the ids of their topics.
   */
  async #openAll(
    assignments: readonly TopicAssignment[],
    unwrittenCountMax: number = Number.POSITIVE_INFINITY,
  ): Promise<ReadonlySet<string>> {
    const pending = assignments.flatMap((assignment) => {
      const entry = this.#entryOf(assignment)
      return assignment.partitions
        .filter(({ partition }) => !entry.replicasByPartition.has(partition))
        .map((partitionAssignment) => ({ assignment, entry, partitionAssignment }))
    })
    const unwritten = new Set(pending.filter((replica) => this.#isUnwritten(replica)))
    const written = pending.filter((replica) => !unwritten.has(replica))
    const deferredTopicIds = new Set(
      unwritten.size > unwrittenCountMax ? [...unwritten].map(({ assignment }) => assignment.topicId) : [],
    )
    if (deferredTopicIds.size > 0) unwritten.clear()
    const { topicsDirectory, context } = this.#options
    // One directory listing costs as much as a few dozen individual checks.
    const directories =
      unwritten.size < LIST_DIRECTORY_THRESHOLD
        ? null
        : new Set(await listDirectory(context.fileSystem, topicsDirectory))
    const unopened = [...unwritten]
    while (unopened.length > 0) {
      const chunk = unopened.splice(0, OPENING_UNWRITTEN_COUNT_MAX)
      await mapConcurrently(chunk, OPENING_UNWRITTEN_COUNT_MAX, (replica) => this.#openPending(replica, directories))
      // Yield to the event loop. These opens do no I/O, so they could block it until other brokers consider this broker
      // dead.
      if (unopened.length > 0) await sleepOn(context.ticks.clock, 0)
    }
    await mapConcurrently(written, OPENING_COUNT_PER_TOPIC_MAX, (replica) =>
      this.#openSlots.run(() => this.#openPending(replica)),
    )
    this.#listeners.notify()
    return deferredTopicIds
  }

  /** Whether the replica was never written and needs no directory yet, so that it can be opened without disk I/O. */
  #isUnwritten({ assignment, partitionAssignment }: PendingReplica): boolean {
    const { groupStates } = this.#options.context
    return isUnwritten(groupStates.get(raftGroupKey(assignment.topicId, partitionAssignment.partition)))
  }

  /** @param directories all partition directories; null if unknown. */
  async #openPending(pending: PendingReplica, directories: ReadonlySet<string> | null = null): Promise<void> {
    const { assignment, entry, partitionAssignment } = pending
    const { partition } = partitionAssignment
    const { topicsDirectory, context } = this.#options
    const localReplica = replicaOn(context.brokerId, partitionAssignment)
    if (localReplica === null) return
    entry.generations.set(partition, localReplica.generation)
    const hasDirectory = directories?.has(topicPartitionKey(assignment.topic, partition))
    const failed = entry.failed.get(partition) ?? null
    const toOpen = {
      assignment,
      partitionAssignment,
      topicIdBytes: entry.topicId,
      localReplica,
      failed,
      hasDirectory,
      wasRetained: this.#retainedIds.has(assignment.topicId),
    }
    const replica = await openAssignedReplica(toOpen, topicsDirectory, context)
    entry.replicasByPartition.set(partition, replica)
    if (!(replica instanceof Partition)) return
    entry.failed.delete(partition)
    this.#options.committedOffsets?.onReplicaAdvanced(replica)
  }

  #entryOf(assignment: TopicAssignment): TopicEntry {
    const known = this.#topics.get(assignment.topic)
    if (known !== undefined) {
      known.assignment = assignment
      return known
    }
    const topicId = Buffer.from(assignment.topicId, 'hex')
    const entry: TopicEntry = {
      assignment,
      topicId,
      replicasByPartition: new Map(),
      generations: new Map(),
      failed: new Map(),
    }
    this.#topics.set(assignment.topic, entry)
    return entry
  }

  #logOnFailure(subject: { readonly topic: string }, failureMessage: string, step: () => Promise<void>): Promise<void> {
    return logOnFailure(this.#options.context.logger, subject, failureMessage, step)
  }
}

function notAssignedError(entry: TopicEntry, topic: string, partition: number): StratalogError {
  if (Number.isInteger(partition) && partition >= 0 && partition < entry.assignment.partitionCount) {
    return new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition })
  }
  const text = `topic ${topic} has no partition ${partition}; it has ${entry.assignment.partitionCount}, numbered from 0`
  return StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, partition })
}
