/**
 * The share group API for Kafka's share consumers.
 *
 * Share consumers fetch from partition leaders, but in Stratalog the group's coordinator dispatches all of the group's
 * jobs (records). The leader therefore acquires records from the coordinator on the member's behalf, and sends the
 * batches from its own log.
 *
 * With one dispatcher, job state is in one place and needs no fencing when a partition leader changes. Each worker,
 * whatever its protocol, also receives as many jobs as it has credit for.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { AssignedTopic, ShareHeartbeat } from '../../coordinator/share-groups/share-members.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import { ReadCharge, socketCost } from '../../runtime/read-charge.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { type Interruption, interruptionOf } from '../../security/call-authorization.ts'
import { MEMORY_WAIT_MS_MIN } from '../fetch/batch-fetcher.ts'
import type { FetchablePartition } from '../fetch/partition-fetch.ts'
import type { GroupApi } from '../groups/group-api.ts'
import type { QueueContext } from '../queues/queue-context.ts'
import { type JobResult, SETTLE_JOBS } from '../queues/queue-messages.ts'
import { cancellableTake } from '../queues/take-cancellation.ts'
import type { RequestContext } from '../request-context.ts'
import { type BatchLimit, type JobBatches, readJobBatches } from './job-batches.ts'
import type { DescribedShareGroup, HeartbeatResult, ShareHost, TopicProgress } from './share-host.ts'
import { TAKE_SHARED, type TakeSharedRequest, type TakeSharedResponse } from './share-messages.ts'

export type { DeliveryId } from '../../coordinator/queues/queue-types.ts'
export { MEMBER_ID_CHARS_MAX, type ShareMember } from '../../coordinator/share-groups/share-members.ts'
export type { JobResult } from '../queues/queue-messages.ts'
export type { TakeSharedResponse } from './share-messages.ts'

export interface ShareApiOptions extends QueueContext {
  readonly host: ShareHost
}

export interface NamedTopic {
  readonly name: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

/** The topic whose offsets were changed, or the error that prevented it. */
export type OffsetChange = AssignedTopic | StratalogError

const TAKE_RECORDS_MAX = 1000
const TAKE_WAIT_MS_MAX = 300_000

/** Records of one partition that a member has acquired. */
export interface ShareRead extends BatchLimit {
  readonly topic: NamedTopic
  readonly partition: number
  /** Ascending. */
  readonly offsets: readonly number[]
}

export class ShareApi {
  readonly #options: ShareApiOptions

  constructor(options: ShareApiOptions) {
    this.#options = options
  }

  /**
   * Handles a member's heartbeat. Must be called on the group's coordinator.
   * Errors: NOT_COORDINATOR; see {@link ShareHost.heartbeat}.
   */
  async heartbeat(
    context: RequestContext,
    request: Omit<ShareHeartbeat, 'clientId' | 'address'>,
  ): Promise<HeartbeatResult> {
    const { access, groups, host } = this.#options
    const { groupId, topics } = request
    access.assert(context, 'read', 'group', groupId)
    for (const topic of topics ?? []) access.assert(context, 'describe', 'topic', topic)
    const { clientId, connection } = context
    const heartbeat = { ...request, clientId, address: connection.clientAddress }
    return await groups.withCoordinatorHint(context, groupId, host.heartbeat(heartbeat))
  }

  /** Must be called on the group's coordinator. Errors: GROUP_ID_NOT_FOUND, NOT_COORDINATOR, authorization errors. */
  async describe(context: RequestContext, groupId: string): Promise<DescribedShareGroup> {
    const { access, groups, host } = this.#options
    access.assert(context, 'describe', 'group', groupId)
    const described = await groups.withCoordinatorHint(context, groupId, host.describe(groupId))
    const topics = new Set(described.members.flatMap(({ assigned }) => assigned.map(({ name }) => name)))
    if ([...topics].every((name) => access.allows(context, 'describe', 'topic', name))) return described
    const text = `group ${groupId} reads topics that the user is not authorized to describe`
    throw new StratalogError('TOPIC_AUTHORIZATION_FAILED', text)
  }

  /**
   * Returns a map from topic name to the group's offsets or to an authorization error. Unknown topics are omitted. Must
   * be called on the group's coordinator.
   * @param names the topics; null = all topics that the caller may describe.
   */
  async offsets(
    context: RequestContext,
    groupId: string,
    names: readonly string[] | null,
  ): Promise<ReadonlyMap<string, TopicProgress | StratalogError>> {
    const { access, groups, host } = this.#options
    access.assert(context, 'describe', 'group', groupId)
    const authorizationErrors = new Map<string, StratalogError>()
    for (const name of names ?? []) {
      const error = access.authorizationError(context, 'describe', 'topic', name)
      if (error !== null) authorizationErrors.set(name, error)
    }
    const wanted = names?.filter((name) => !authorizationErrors.has(name)) ?? null
    if (wanted?.length === 0) return authorizationErrors
    const found = await groups.withCoordinatorHint(context, groupId, host.offsets(groupId, wanted))
    return new Map<string, TopicProgress | StratalogError>([
      ...authorizationErrors,
      ...[...found].filter(([name]) => access.allows(context, 'describe', 'topic', name)),
    ])
  }

  /**
   * Sets the group's start offsets, and returns one result per topic; see {@link ShareHost.alterOffsets}. Must be
   * called on the group's coordinator. Throws only for errors that concern the whole group.
   */
  async alterOffsets(
    context: RequestContext,
    groupId: string,
    topics: readonly { readonly name: string; readonly starts: ReadonlyMap<number, number> }[],
  ): Promise<readonly OffsetChange[]> {
    const { host } = this.#options
    return await this.#changeOffsets(context, groupId, 'read', topics, ({ name, starts }) => {
      return host.alterOffsets({ queue: name, groupId }, starts)
    })
  }

  /** Deletes the group's offsets; see {@link ShareHost.deleteOffsets}. Results are as for {@link alterOffsets}. */
  async deleteOffsets(
    context: RequestContext,
    groupId: string,
    topics: readonly { readonly name: string }[],
  ): Promise<readonly OffsetChange[]> {
    const { host } = this.#options
    return await this.#changeOffsets(context, groupId, 'delete', topics, ({ name }) => {
      return host.deleteOffsets({ queue: name, groupId })
    })
  }

  async #changeOffsets<Topic extends { readonly name: string }>(
    context: RequestContext,
    groupId: string,
    operation: 'read' | 'delete',
    topics: readonly Topic[],
    change: (topic: Topic) => Promise<AssignedTopic>,
  ): Promise<readonly OffsetChange[]> {
    const { access, groups, host } = this.#options
    access.assert(context, operation, 'group', groupId)
    const authorizationErrors = topics.map(({ name }) => access.authorizationError(context, 'read', 'topic', name))
    if (topics.length === 0 || authorizationErrors.includes(null)) {
      await groups.withCoordinatorHint(context, groupId, host.assertInactive(groupId, operation === 'delete'))
    }
    const results: OffsetChange[] = []
    for (const [index, topic] of topics.entries()) {
      const changing = () => groups.withCoordinatorHint(context, groupId, change(topic))
      results.push(authorizationErrors[index] ?? (await resultOrError(changing)))
    }
    return results
  }

  /** The member count of a group that this broker coordinates. */
  memberCount(groupId: string): number {
    return this.#options.host.memberCount(groupId)
  }

  /** Deletes a group of any kind. Errors: GROUP_NOT_EMPTY; see {@link GroupApi.delete}. */
  async deleteGroup(context: RequestContext, groupId: string): Promise<void> {
    this.#options.access.assert(context, 'delete', 'group', groupId)
    this.#options.host.assertEmpty(groupId)
    await this.#options.groups.delete(context, groupId, true)
  }

  close(): void {
    this.#options.host.close()
  }

  /** The current time on the monotonic clock that locks use. */
  nowMs(): number {
    return this.#options.clock.monotonicMs()
  }

  /** Checks that the caller is authorized to read the group. Errors: GROUP_AUTHORIZATION_FAILED. */
  assertGroupReadable(context: RequestContext, groupId: string): void {
    this.#options.access.assert(context, 'read', 'group', groupId)
  }

  /** Returns an error that names the leader if this broker does not serve the partition; otherwise null. */
  partitionError({ name, topicId }: NamedTopic, partition: number): StratalogError | null {
    // The batches of internal topics are not stored in Kafka's format.
    if (isInternalTopic(name)) {
      const text = `share groups cannot read the internal topic ${name}`
      return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: name, partition })
    }
    const found = this.#findPartition(name, topicId, partition)
    const fault = isStratalogError(found) ? found : found.records.fault()
    return fault === null ? null : this.#options.errors.of(fault)
  }

  /**
   * Acquires records for a member, which must be authorized for the topics. Returns none if the wait times out.
   * Errors: coordinator errors.
   */
  async take(
    context: RequestContext,
    { count, waitMs, ...request }: Omit<TakeSharedRequest, 'deadLettersDenied' | 'takeId'>,
    interruption: Interruption,
  ): Promise<TakeSharedResponse> {
    const { coordinators, deadLetterAccess } = this.#options
    const deadLettersDenied = request.topics
      .map(({ queue }) => queue)
      .filter((queue) => !deadLetterAccess.allows(context, queue))
    const cappedRequest = {
      ...request,
      deadLettersDenied,
      count: Math.min(count, TAKE_RECORDS_MAX),
      waitMs: Math.min(waitMs, TAKE_WAIT_MS_MAX),
    }
    const timeoutMs = TAKE_SHARED.timeoutMs + cappedRequest.waitMs
    const { groupId } = request
    const hasLostDeadLetterPermission = (): boolean =>
      request.topics.some(({ queue }) => !deadLettersDenied.includes(queue) && !deadLetterAccess.allows(context, queue))
    const interruptions = [interruption, interruptionOf(context, hasLostDeadLetterPermission)]
    return await cancellableTake(coordinators, { groupId, signal: context.signal, interruptions }, (takeId) =>
      coordinators.send(groupId, TAKE_SHARED, { ...cappedRequest, takeId }, { timeoutMs }),
    )
  }

  /** Reports job results to the coordinator. Returns null or LOCK_LOST for each. Errors: coordinator errors. */
  async reportResults(
    context: RequestContext,
    groupId: string,
    queue: string,
    results: readonly JobResult[],
  ): Promise<readonly (StratalogError | null)[]> {
    const { coordinators, deadLetterAccess } = this.#options
    const mayDeadLetter = deadLetterAccess.allowsResults(context, queue, results)
    return await coordinators.send(groupId, SETTLE_JOBS, { queue, groupId, results, mayDeadLetter })
  }

  /**
   * Reads the batches that contain these records, as long as memory is available without waiting.
   * Errors: partition errors, with the current leader attached.
   */
  async read(
    { connection }: RequestContext,
    { topic, partition, offsets, ...limit }: ShareRead,
    reservation: Reservation,
  ): Promise<JobBatches> {
    const found = this.#findPartition(topic.name, topic.topicId, partition)
    const costOf = socketCost(connection.isEncrypted)
    const newCharge = (): ReadCharge => new ReadCharge(reservation, reservation.usedBytes === 0, costOf)
    const heldBytes = reservation.usedBytes
    try {
      if (isStratalogError(found)) throw found
      const batches = await readJobBatches(found.records, offsets, limit, newCharge)
      found.traffic.recordRead(batches.sizeBytes)
      return batches
    } catch (error) {
      reservation.remove(reservation.usedBytes - heldBytes)
      throw isStratalogError(error) ? this.#options.errors.of(error) : error
    }
  }

  /**
   * Waits for memory after a {@link read} could not reserve enough.
   * @param untilMs the deadline, on the same clock as {@link nowMs}.
   * @returns whether the memory was granted.
   */
  async waitForMemory({ signal }: RequestContext, reservation: Reservation, untilMs: number): Promise<boolean> {
    return await reservation.wait(Math.max(MEMORY_WAIT_MS_MIN, untilMs - this.nowMs()), signal)
  }

  /** The bytes that the client's quota allows in one response. */
  quotaBytes(context: RequestContext): number {
    return Math.ceil(this.#options.quotas.readMeters.burstMax(context))
  }

  /** Whether the client has exceeded its read quota. If so, the client is sent the throttle time. */
  isOverQuota(context: RequestContext): boolean {
    const { readMeters } = this.#options.quotas
    const waitMs = readMeters.hasQuotas ? readMeters.waitMs(context) : 0
    context.throttle?.(waitMs)
    return waitMs > 0
  }

  /** Charges sent bytes to the client's quota. */
  chargeQuota(context: RequestContext, bytes: number): void {
    const { readMeters } = this.#options.quotas
    if (readMeters.hasQuotas) context.throttle?.(readMeters.spend(context, bytes))
  }

  #findPartition(name: string, topicId: string, partition: number): FetchablePartition | StratalogError {
    return this.#options.registry.get(name, partition, Buffer.from(topicId, 'hex'))
  }
}
