/**
 * Handles ShareFetch and ShareAcknowledge (KIP-932). A share group locks each record to one member at a time.
 *
 * ```
 *  ShareFetch ─► acknowledgements ─► coordinator
 *             ─► acquire records ─► coordinator ─► their batches, from this broker's log (share-delivery.ts)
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
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import { revocationOf } from '../../../service/request-context.ts'
import { type JobResult, MEMBER_ID_CHARS_MAX } from '../../../service/share-groups/share-api.ts'
import { errorMessageOf, kafkaErrorCode, shareFetchErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { LeaderHints } from '../named-topic.ts'
import type { AcknowledgementServices } from '../share-acknowledgements.ts'
import { acknowledge } from '../share-acknowledgements.ts'
import { ShareDelivery } from '../share-delivery.ts'
import { CLOSING_EPOCH, type SharePartition, type ShareSession } from '../share-sessions.ts'
import { settleRecords } from '../share-settlement.ts'

export type ShareFetchServices = Pick<ClientServices, 'shares' | 'topicNames' | 'addresses'>

type PartitionResponse = Draft<ShareFetchResponse['responses'][number]['partitions'][number]>

const OPENING_EPOCH = 0

export function shareFetchHandlers(services: ShareFetchServices): readonly KafkaHandler[] {
  return [
    kafkaHandler(ShareFetch, [1, 2], (context, request) => new ShareRequest(services, context).fetch(request), {
      mayWait: true,
    }),
    kafkaHandler(ShareAcknowledge, [1, 2], (context, request) =>
      new ShareRequest(services, context).acknowledge(request),
    ),
  ]
}

class ShareRequest {
  readonly #services: AcknowledgementServices
  readonly #context: KafkaContext
  readonly #leaders: LeaderHints
  /** The partition responses, by topic id and then by partition. */
  readonly #responses = new Map<string, Map<number, PartitionResponse>>()

  constructor({ shares, topicNames, addresses }: ShareFetchServices, context: KafkaContext) {
    this.#services = { shares, topicNames, context }
    this.#context = context
    this.#leaders = new LeaderHints(addresses, context)
  }

  async fetch(request: ShareFetchRequest): Promise<Draft<ShareFetchResponse>> {
    const { shareSessionEpoch, topics, forgottenTopicsData, isRenewAck } = request
    const isAcknowledging = topics.some(({ partitions }) => {
      return partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
    })
    const { maxWaitMs, minBytes, maxBytes, maxRecords } = request
    const requestsRecords = [maxWaitMs, minBytes, maxBytes, maxRecords].some((limit) => limit > 0)
    if ((isRenewAck && requestsRecords) || (isAcknowledging && shareSessionEpoch === OPENING_EPOCH)) {
      return { errorCode: KAFKA_ERRORS.INVALID_REQUEST }
    }
    const session = this.#openOrFindSession(request, shareSessionEpoch === OPENING_EPOCH)
    if ('errorCode' in session) return session
    for (const { topicId, partition, errorCode, errorMessage } of await acknowledge(this.#services, session, request)) {
      this.#setResponse(topicId, partition, { acknowledgeErrorCode: errorCode, acknowledgeErrorMessage: errorMessage })
    }
    if (shareSessionEpoch === CLOSING_EPOCH) await this.#release(session)
    else if (!isRenewAck) {
      for (const { topicId, partitions } of topics) {
        for (const { partitionIndex } of partitions) session.startFetching({ topicId, partition: partitionIndex })
      }
      for (const { topicId, partitions } of forgottenTopicsData) {
        for (const partition of partitions) session.forget({ topicId, partition })
      }
      const requestError = await this.#acquireRecords(session, request)
      if (requestError !== null) return requestError
    }
    return {
      acquisitionLockTimeoutMs: session.lockMs,
      responses: [...this.#responses].map(([topicId, partitions]) => ({
        topicId,
        partitions: [...partitions.values()],
      })),
      nodeEndpoints: this.#leaders.nodeEndpoints,
    }
  }

  async acknowledge(request: ShareAcknowledgeRequest): Promise<Draft<ShareAcknowledgeResponse>> {
    const session = this.#openOrFindSession(request, false)
    if ('errorCode' in session) return session
    const results = await acknowledge(this.#services, session, request)
    if (request.shareSessionEpoch === CLOSING_EPOCH) await this.#release(session)
    return {
      ...(this.#context.apiVersion > 1 ? { acquisitionLockTimeoutMs: session.lockMs } : {}),
      responses: request.topics.map(({ topicId }) => ({
        topicId,
        partitions: results
          .filter((result) => result.topicId === topicId)
          .map(({ partition, errorCode, errorMessage }) => ({ partitionIndex: partition, errorCode, errorMessage })),
      })),
    }
  }

  /** Returns the request's session, or the top-level error. */
  #openOrFindSession(
    { groupId, memberId, shareSessionEpoch }: Pick<ShareFetchRequest, 'groupId' | 'memberId' | 'shareSessionEpoch'>,
    mayOpen: boolean,
  ): ShareSession | { readonly errorCode: number; readonly errorMessage?: string } {
    const { shares } = this.#services
    const { shareSessions } = this.#context
    if (groupId === null || !memberId || memberId.length > MEMBER_ID_CHARS_MAX) {
      const errorMessage = `group_id must not be null, and member_id must have 1 to ${MEMBER_ID_CHARS_MAX} characters`
      return { errorCode: KAFKA_ERRORS.INVALID_REQUEST, errorMessage }
    }
    try {
      shares.assertGroupReadable(this.#context, groupId)
    } catch (error) {
      return { errorCode: kafkaErrorCode(error), errorMessage: errorMessageOf(error) }
    }
    // If the connection closes, the member's records are released to other members.
    shareSessions.onEnd((endedSession, isConnectionLost) => void this.#release(endedSession, isConnectionLost))
    const session = mayOpen
      ? shareSessions.open(groupId, memberId)
      : shareSessions.find(groupId, memberId, shareSessionEpoch)
    if (typeof session === 'number') return { errorCode: session }
    session.expire(shares.nowMs())
    return session
  }

  /** Acquires records and adds them to the partition responses. Returns the top-level error, or null. */
  async #acquireRecords(
    session: ShareSession,
    request: ShareFetchRequest,
  ): Promise<{ readonly errorCode: number; readonly errorMessage: string } | null> {
    if (request.maxRecords <= 0 || request.maxBytes <= 0 || this.#services.shares.isOverQuota(this.#context))
      return null
    const delivery = new ShareDelivery(this.#services, this.#context, session, {
      deliver: ({ topicId, partition }, records, acquiredRecords) => {
        this.#setResponse(topicId, partition, { records, acquiredRecords })
      },
      addError: (topicPartition, error) => this.#setError(topicPartition, error),
    })
    try {
      await delivery.run(request, () => this.#responses.size === 0)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      // A retriable error (the coordinator is changing, or its queue was closed) is not reported. The client fetches
      // again.
      if (!error.retriable) return { errorCode: kafkaErrorCode(error), errorMessage: errorMessageOf(error) }
    }
    // An expired SASL session is not reported as an error, because the client may re-authenticate on this connection.
    const revocation = revocationOf(this.#context)
    if (revocation?.code !== 'GROUP_AUTHORIZATION_FAILED') return null
    return { errorCode: kafkaErrorCode(revocation), errorMessage: errorMessageOf(revocation) }
  }

  /**
   * Releases the session's records, so that other members can receive them immediately.
   * @param isConnectionLost whether the connection was lost, in which case one of the records may have crashed the
   * member.
   */
  async #release(session: ShareSession, isConnectionLost = false): Promise<void> {
    const outcome: JobResult['outcome'] = isConnectionLost ? { kind: 'lost' } : { kind: 'retry', delayMs: 0 }
    await settleRecords(this.#services, this.#context, session.groupId, session.release(), outcome)
  }

  #setError({ topicId, partition }: SharePartition, error: StratalogError): void {
    this.#setResponse(topicId, partition, {
      errorCode: shareFetchErrorCode(error),
      errorMessage: errorMessageOf(error),
      currentLeader: { leaderId: -1, leaderEpoch: -1 },
      ...this.#leaders.fieldsOf(error),
    })
  }

  #setResponse(topicId: string, partitionIndex: number, fields: PartitionResponse): void {
    const partitions = this.#responses.getOrInsertComputed(topicId, () => new Map())
    partitions.set(partitionIndex, { partitionIndex, ...partitions.get(partitionIndex), ...fields })
  }
}
