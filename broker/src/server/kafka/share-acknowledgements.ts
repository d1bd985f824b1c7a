/** Translates a share consumer's acknowledgements into job results. */

import type { ShareAcknowledgeRequest } from '@stratalog/kafka'
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { ClientServices } from '../../service/client-services.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { JobResult } from '../../service/share-groups/share-api.ts'
import { errorMessageOf, kafkaErrorCode } from './error-codes.ts'
import type { SharePartition, ShareSession } from './share-sessions.ts'

type AcknowledgedTopic = ShareAcknowledgeRequest['topics'][number]
/** It has one type for the whole batch, or one per record. */
type AcknowledgementBatch = AcknowledgedTopic['partitions'][number]['acknowledgementBatches'][number]

export interface AcknowledgedPartition extends SharePartition {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export interface AcknowledgementServices extends Pick<ClientServices, 'shares' | 'topicNames'> {
  readonly context: RequestContext
}

/** Outcomes indexed by Kafka's AcknowledgeType: gap (no record, so done), accept, release, reject and renew. */
const OUTCOMES: readonly JobResult['outcome'][] = [
  { kind: 'done' },
  { kind: 'done' },
  { kind: 'retry', delayMs: null },
  { kind: 'fail', reason: 'a consumer has rejected it' },
  { kind: 'extend' },
]

interface PartitionJobResults extends SharePartition {
  readonly results: readonly JobResult[]
}

/**
 * Applies the acknowledgements, and returns one result per partition that has any. If a partition's result is an error,
 * none of its acknowledgements was applied. The exception is the error that other members have acquired some of the
 * records.
 */
export async function acknowledge(
  services: AcknowledgementServices,
  session: ShareSession,
  { topics, isRenewAck }: Pick<ShareAcknowledgeRequest, 'topics' | 'isRenewAck'>,
): Promise<readonly AcknowledgedPartition[]> {
  const topicResults = topics.map(async ({ topicId, partitions }) => {
    const acknowledged = partitions.filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
    const parsed = acknowledged.map(({ partitionIndex: partition, acknowledgementBatches }) => {
      const topicPartition = { topicId, partition }
      const results = resultsOf(session, topicPartition, acknowledgementBatches, isRenewAck)
      return typeof results === 'number' ? partitionResult(topicPartition, results) : { ...topicPartition, results }
    })
    const valid = parsed.filter((each): each is PartitionJobResults => 'results' in each)
    const submitted = valid.length === 0 ? [] : await submitResults(services, session, topicId, valid)
    return [...parsed.filter((each): each is AcknowledgedPartition => 'errorCode' in each), ...submitted]
  })
  return (await Promise.all(topicResults)).flat()
}

/** Converts acknowledgement batches to job results. Returns a Kafka error code instead if a batch is invalid. */
function resultsOf(
  session: ShareSession,
  topicPartition: SharePartition,
  batches: readonly AcknowledgementBatch[],
  mayRenew: boolean,
): readonly JobResult[] | number {
  if (!areValid(batches, mayRenew)) return KAFKA_ERRORS.INVALID_REQUEST
  const results: JobResult[] = []
  for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
    if (lastOffset - firstOffset >= session.heldCount(topicPartition)) return KAFKA_ERRORS.INVALID_RECORD_STATE
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      const held = session.find(topicPartition, offset)
      if (held === null) return KAFKA_ERRORS.INVALID_RECORD_STATE
      const outcome = OUTCOMES[acknowledgeTypes[acknowledgeTypes.length === 1 ? 0 : offset - firstOffset]!]!
      if (outcome.kind === 'extend' && !session.allowsRenew) return KAFKA_ERRORS.INVALID_RECORD_STATE
      const { epoch, attempt } = held
      results.push({ delivery: { partition: topicPartition.partition, offset, epoch, attempt }, outcome })
    }
  }
  return results
}

/** Whether the batches are in ascending order, and each has either one valid type or one per record. */
function areValid(batches: readonly AcknowledgementBatch[], mayRenew: boolean): boolean {
  const isAllowed = (type: number): boolean =>
    OUTCOMES[type] !== undefined && (mayRenew || OUTCOMES[type].kind !== 'extend')
  return batches.every(({ firstOffset, lastOffset, acknowledgeTypes }, index) => {
    const count = lastOffset - firstOffset + 1
    const isAscending = count > 0 && firstOffset > (batches[index - 1]?.lastOffset ?? -1)
    return isAscending && [1, count].includes(acknowledgeTypes.length) && acknowledgeTypes.every(isAllowed)
  })
}

async function submitResults(
  { context, shares, topicNames }: AcknowledgementServices,
  session: ShareSession,
  topicId: string,
  partitions: readonly PartitionJobResults[],
): Promise<readonly AcknowledgedPartition[]> {
  const results = partitions.flatMap((partition) => partition.results)
  try {
    const name = orThrow(topicNames.resolve(context, 'read', topicId))
    const errors = (await shares.reportResults(context, session.groupId, name, results)).values()
    return partitions.map((topicPartition) => {
      let failed: AcknowledgedPartition | null = null
      const releasedOffsets: number[] = []
      for (const { delivery, outcome } of topicPartition.results) {
        const error = errors.next().value ?? null
        if (error !== null) failed ??= partitionResult(topicPartition, kafkaErrorCode(error), errorMessageOf(error))
        if (error === null && outcome.kind === 'extend') {
          session.extend(topicPartition, delivery.offset, shares.nowMs() + session.lockMs)
        } else {
          releasedOffsets.push(delivery.offset)
        }
      }
      session.drop(topicPartition, releasedOffsets)
      return failed ?? partitionResult(topicPartition, KAFKA_ERRORS.NONE)
    })
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return partitions.map((topicPartition) =>
      partitionResult(topicPartition, kafkaErrorCode(error), errorMessageOf(error)),
    )
  }
}

function partitionResult(
  { topicId, partition }: SharePartition,
  errorCode: number,
  errorMessage: string | null = null,
) {
  return { topicId, partition, errorCode, errorMessage }
}
