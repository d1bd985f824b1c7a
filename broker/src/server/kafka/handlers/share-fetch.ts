/**
 * ShareFetch, ShareAcknowledge: records that one member of a share group has at a time (KIP-932).
 *
 * ```
 *  ShareFetch ─► acknowledgements ─► coordinator
 *             ─► which records may the member have? ─► coordinator ─► its session ─► their batches, from this broker's log
 * ```
 */
import {
  type Draft,
  KAFKA_ERRORS,
  ShareAcknowledge,
  type ShareAcknowledgeRequest,
  type ShareAcknowledgeResponse,
  ShareFetch,
  type ShareFetchRequest,
  type ShareFetchResponse,
} from '@stratalog/kafka'
import { isStratalogError, messageOf, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import { interruptionOf, revocationOf, unlessInterrupted } from '../../../service/request-context.ts'
import type { JobBatches } from '../../../service/share-groups/job-batches.ts'
import type { JobResult } from '../../../service/share-groups/share-api.ts'
import { kafkaErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { NamedLeaders } from '../named-topic.ts'
import { type AcknowledgedPartition, acknowledge } from '../share-acknowledgements.ts'
import { CLOSING_EPOCH, type SharePlace, ShareSession } from '../share-sessions.ts'

export type ShareFetchServices = Pick<ClientServices, 'shares' | 'topicNames' | 'addresses'>

type PartitionAnswer = Draft<ShareFetchResponse['responses'][number]['partitions'][number]>

interface ReadableTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: number[]
}

const OPENING_EPOCH = 0
/** Consumers stop at any other. */
const KNOWN_TO_CONSUMERS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.CORRUPT_MESSAGE,
  KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
  KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED,
  KAFKA_ERRORS.KAFKA_STORAGE_ERROR,
  KAFKA_ERRORS.UNKNOWN_TOPIC_ID,
])

export function shareFetchHandlers(services: ShareFetchServices): readonly KafkaHandler[] {
  return [
    kafkaHandler(ShareFetch, [1, 2], (context, request) => new ShareRequest(services, context).fetch(request), {
      waits: true,
    }),
    kafkaHandler(ShareAcknowledge, [1, 2], (context, request) =>
      new ShareRequest(services, context).acknowledge(request),
    ),
  ]
}

class ShareRequest {
  readonly #services: ShareFetchServices
  readonly #context: KafkaContext
  readonly #leaders: NamedLeaders
  /** By topic id, then partition. */
  readonly #answers = new Map<string, Map<number, PartitionAnswer>>()

  constructor(services: ShareFetchServices, context: KafkaContext) {
    this.#services = services
    this.#context = context
    this.#leaders = new NamedLeaders(services.addresses, context)
  }

  async fetch(request: ShareFetchRequest): Promise<Draft<ShareFetchResponse>> {
    const { shareSessionEpoch, topics, forgottenTopicsData, isRenewAck } = request
    const isAcknowledging = topics.some(({ partitions }) => {
      return partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
    })
    const { maxWaitMs, minBytes, maxBytes, maxRecords, batchSize } = request
    const asksForRecords = [maxWaitMs, minBytes, maxBytes, maxRecords, batchSize].some((limit) => limit > 0)
    if ((isRenewAck && asksForRecords) || (isAcknowledging && shareSessionEpoch === OPENING_EPOCH)) {
      return { errorCode: KAFKA_ERRORS.INVALID_REQUEST }
    }
    const session = this.#session(request, shareSessionEpoch === OPENING_EPOCH)
    if ('errorCode' in session) return session
    for (const { partitionIndex, errorCode, errorMessage, topicId } of await this.#acknowledge(session, topics)) {
      this.#answer(topicId, partitionIndex, {
        acknowledgeErrorCode: errorCode,
        acknowledgeErrorMessage: errorMessage,
      })
    }
    if (shareSessionEpoch === CLOSING_EPOCH) await this.#release(session)
    else if (!isRenewAck) {
      for (const { topicId, partitions } of topics) {
        for (const { partitionIndex } of partitions) session.want({ topicId, partition: partitionIndex })
      }
      for (const { topicId, partitions } of forgottenTopicsData) {
        for (const partition of partitions) session.forget({ topicId, partition })
      }
      const refusal = await this.#fetch(session, request)
      if (refusal !== null) return refusal
    }
    return {
      acquisitionLockTimeoutMs: session.lockMs,
      responses: [...this.#answers].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions.values()] })),
      nodeEndpoints: this.#leaders.nodeEndpoints,
    }
  }

  async acknowledge(request: ShareAcknowledgeRequest): Promise<Draft<ShareAcknowledgeResponse>> {
    const session = this.#session(request, false)
    if ('errorCode' in session) return session
    const answers = await this.#acknowledge(session, request.topics)
    if (request.shareSessionEpoch === CLOSING_EPOCH) await this.#release(session)
    return {
      ...(this.#context.apiVersion > 1 ? { acquisitionLockTimeoutMs: session.lockMs } : {}),
      responses: request.topics.map(({ topicId }) => ({
        topicId,
        partitions: answers
          .filter((answer) => answer.topicId === topicId)
          .map(({ partitionIndex, errorCode, errorMessage }) => ({ partitionIndex, errorCode, errorMessage })),
      })),
    }
  }

  /** The session of the request, or the error for all of it. */
  #session(
    { groupId, memberId, shareSessionEpoch }: Pick<ShareFetchRequest, 'groupId' | 'memberId' | 'shareSessionEpoch'>,
    mayOpen: boolean,
  ): ShareSession | { readonly errorCode: number; readonly errorMessage?: string } {
    const { shares } = this.#services
    const { shareSessions } = this.#context
    if (!groupId || !memberId) return { errorCode: KAFKA_ERRORS.INVALID_REQUEST }
    try {
      shares.assertMember(this.#context, groupId)
    } catch (error) {
      return { errorCode: kafkaErrorCode(error), errorMessage: messageOf(error) }
    }
    // The connection may end at any time: then others get what the member had.
    shareSessions.onEnd((ended) => void this.#release(ended))
    const session = mayOpen
      ? shareSessions.open(groupId, memberId)
      : shareSessions.find(groupId, memberId, shareSessionEpoch)
    if (typeof session === 'number') return { errorCode: session }
    session.expire(shares.nowMs())
    return session
  }

  async #acknowledge(session: ShareSession, topics: ShareAcknowledgeRequest['topics']) {
    const { shares, topicNames } = this.#services
    const nameOf = (topicId: string): string | StratalogError => topicNames.of(this.#context, 'read', topicId)
    const services = { context: this.#context, shares, nameOf, nowMs: () => shares.nowMs() }
    const answers: readonly AcknowledgedPartition[] = await acknowledge(services, session, topics)
    return answers.map(({ partition, ...answer }) => ({ ...answer, partitionIndex: partition }))
  }

  /** @returns the error for the whole request, if there is one. */
  async #fetch(
    session: ShareSession,
    { maxRecords, maxWaitMs, maxBytes }: ShareFetchRequest,
  ): Promise<{ readonly errorCode: number; readonly errorMessage: string } | null> {
    const { shares } = this.#services
    if (maxRecords <= 0 || shares.isOverQuota(this.#context)) return null
    const untilMs = shares.nowMs() + maxWaitMs
    const topics = this.#readableTopics(session)
    if (session.unsent().length === 0 && topics.length > 0) {
      const hasNews = this.#answers.size > 0
      try {
        await this.#acquire(session, topics, maxRecords, hasNews ? 0 : maxWaitMs)
      } catch (error) {
        if (!isStratalogError(error)) throw error
        // The coordinator is changing, or its queue was closed: the client asks again.
        if (!error.retriable) return { errorCode: kafkaErrorCode(error), errorMessage: error.message }
      }
    }
    if (session.isClosed) await this.#release(session)
    else await this.#send(session, maxBytes, untilMs)
    // After the end of its session the client gets no error: it may re-authenticate on this connection.
    const revocation = revocationOf(this.#context)
    if (revocation?.code !== 'GROUP_AUTHORIZATION_FAILED') return null
    return { errorCode: kafkaErrorCode(revocation), errorMessage: revocation.message }
  }

  /** Waits for records and adds them to the session. If the member loses its access first, any that still arrive are given back. */
  async #acquire(
    session: ShareSession,
    topics: readonly ReadableTopic[],
    count: number,
    waitMs: number,
  ): Promise<void> {
    const { shares } = this.#services
    const { groupId } = session
    const asked = topics.map(({ name, partitions }) => ({ queue: name, partitions }))
    const hasLostTopic = (): boolean => topics.some(({ topicId }) => this.#denialOf(topicId) !== null)
    const interruption = interruptionOf(this.#context, hasLostTopic)
    const taking = shares.take(this.#context, { groupId, topics: asked, count, waitMs }, interruption)
    const addTo = (holder: ShareSession, taken: Awaited<typeof taking>): void => {
      const lockedUntilMs = shares.nowMs() + taken.lockMs
      holder.lockMs = taken.lockMs
      for (const [i, { epoch, runs }] of taken.topics.entries()) {
        for (const run of runs) holder.add(topics[i]!.topicId, run, epoch, lockedUntilMs)
      }
    }
    const taken = await unlessInterrupted(interruption, taking)
    if (taken !== null) {
      addTo(session, taken)
      return
    }
    // Adds the errors of the lost topics to the response.
    this.#readableTopics(session)
    const abandoned = new ShareSession(groupId, session.memberId)
    taking
      .then((late) => addTo(abandoned, late))
      .then(() => this.#release(abandoned))
      .catch(() => undefined)
  }

  /** Why the member must not get records of this topic now, or null. */
  #denialOf(topicId: string): StratalogError | null {
    const name = revocationOf(this.#context) ?? this.#services.topicNames.of(this.#context, 'read', topicId)
    return isStratalogError(name) ? name : null
  }

  /** Topics with the partitions that this broker leads. The others are answered with the reason. */
  #readableTopics(session: ShareSession): ReadableTopic[] {
    const { topicNames, shares } = this.#services
    const topics = new Map<string, ReadableTopic>()
    for (const { topicId, partition } of session.partitions()) {
      const name = topicNames.of(this.#context, 'read', topicId)
      const refusal = isStratalogError(name) ? name : shares.refusalOf({ name, topicId }, partition)
      if (refusal !== null) {
        this.#refuse({ topicId, partition }, refusal)
        continue
      }
      const topic = topics.get(topicId) ?? { name: name as string, topicId, partitions: [] }
      topics.set(topicId, topic)
      topic.partitions.push(partition)
    }
    return [...topics.values()]
  }

  /** Adds the batches of the session's records to the answer, as many as fit. The others stay in the session for its next request. */
  async #send(session: ShareSession, maxBytes: number, untilMs: number): Promise<void> {
    const { shares, topicNames } = this.#services
    const reservation = this.#context.connection.fetchAccount.open()
    this.#context.onSent(() => reservation.release())
    const found: (SharePlace & JobBatches)[] = []
    let bytes = 0
    for (const { topicId, partition, offsets } of session.unsent()) {
      if (bytes >= maxBytes) break
      const place = { topicId, partition }
      try {
        const name = topicNames.of(this.#context, 'read', topicId)
        if (isStratalogError(name)) throw name
        const read = { topic: { name, topicId }, partition, offsets, maxBytes: maxBytes - bytes, untilMs }
        const batches = await shares.read(this.#context, read, reservation)
        bytes += batches.sizeBytes
        found.push({ ...place, ...batches })
        const isCutShort = batches.endOffset <= offsets.at(-1)!
        if (isCutShort) break
      } catch (error) {
        if (!isStratalogError(error)) throw error
        await this.#giveBack(session, place, offsets)
        this.#refuse(place, error)
      }
    }
    this.#deliver(session, found)
    shares.spend(this.#context, bytes)
    reservation.markSending()
  }

  /** Synchronous, so that the check of the member's access still holds when the response is sent. */
  #deliver(session: ShareSession, found: readonly (SharePlace & JobBatches)[]): void {
    for (const { topicId, partition, chunks, endOffset } of found) {
      if (this.#denialOf(topicId) !== null) continue
      const acquiredRecords = session
        .sent({ topicId, partition }, endOffset)
        .map(({ attempt, firstOffset, lastOffset }) => {
          return { firstOffset, lastOffset, deliveryCount: attempt }
        })
      this.#answer(topicId, partition, { records: chunks, acquiredRecords })
    }
    for (const { offsets, ...place } of session.unsent()) {
      const denial = this.#denialOf(place.topicId)
      if (denial === null) continue
      if (denial.code === 'TOPIC_AUTHORIZATION_FAILED') this.#refuse(place, denial)
      void this.#giveBack(session, place, offsets)
    }
  }

  /** For records that were never sent, such as those of a partition whose leader has changed: they keep their attempt. */
  async #giveBack(session: ShareSession, place: SharePlace, offsets: readonly number[]): Promise<void> {
    const deliveries = offsets.flatMap((offset) => {
      const held = session.find(place, offset)
      return held === null ? [] : [{ partition: place.partition, offset, epoch: held.epoch, attempt: held.attempt }]
    })
    session.drop(place, offsets)
    await this.#settle(session.groupId, place.topicId, deliveries, { kind: 'give-back' })
  }

  /** Others may have the records at once. */
  async #release(session: ShareSession): Promise<void> {
    const unsent = session.unsent().map(({ offsets, ...place }) => this.#giveBack(session, place, offsets))
    const sent = session.release().map(({ topicId, deliveries }) => {
      return this.#settle(session.groupId, topicId, deliveries, { kind: 'retry', delayMs: 0 })
    })
    await Promise.all([...unsent, ...sent])
  }

  async #settle(
    groupId: string,
    topicId: string,
    deliveries: readonly JobResult['delivery'][],
    outcome: JobResult['outcome'],
  ): Promise<void> {
    const { shares, topicNames } = this.#services
    const name = topicNames.unchecked(topicId)
    if (name === null) return
    try {
      await shares.settle(
        this.#context,
        groupId,
        name,
        deliveries.map((delivery) => ({ delivery, outcome })),
      )
    } catch (error) {
      // Their locks end by themselves.
      if (!isStratalogError(error)) throw error
    }
  }

  #refuse({ topicId, partition }: SharePlace, error: unknown): void {
    const code = isStratalogError(error, 'LEADER_NOT_AVAILABLE')
      ? KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER
      : kafkaErrorCode(error)
    this.#answer(topicId, partition, {
      errorCode: KNOWN_TO_CONSUMERS.has(code) ? code : KAFKA_ERRORS.UNKNOWN_SERVER_ERROR,
      errorMessage: messageOf(error),
      currentLeader: { leaderId: -1, leaderEpoch: -1 },
      ...this.#leaders.fieldsOf(error),
    })
  }

  #answer(topicId: string, partitionIndex: number, fields: PartitionAnswer): void {
    const partitions = this.#answers.get(topicId) ?? new Map<number, PartitionAnswer>()
    this.#answers.set(topicId, partitions)
    partitions.set(partitionIndex, { partitionIndex, ...partitions.get(partitionIndex), ...fields })
  }
}
