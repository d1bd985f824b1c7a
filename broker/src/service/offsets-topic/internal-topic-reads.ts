/**
 * Handles Kafka clients' fetches of internal topics, so that they never receive Stratalog's record formats under
 * Kafka's topic names.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { socketCost } from '../../runtime/read-charge.ts'
import type { BatchResponse } from '../fetch/batch-fetcher.ts'
import { type BatchQuery, failedBatches, type PartitionBatches } from '../fetch/partition-fetch.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { OffsetsTranslator } from './offsets-translator.ts'

export class InternalTopicReads {
  readonly #broker: ServiceContext
  readonly #translator: OffsetsTranslator
  #stopWatching: (() => void) | null = null

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.#translator = new OffsetsTranslator(broker)
  }

  /** Starts to watch for deleted topics. */
  begin(): void {
    this.#stopWatching = this.#broker.controller().onChange((change) => this.#translator.onMetadataChange(change))
  }

  close(): void {
    this.#stopWatching?.()
  }

  /**
   * Translates the records of `__consumer_offsets` to Kafka's format, and returns an error for other internal topics.
   * The translated batches count against the connection's fetch memory limit.
   * @param queries one per partition of `stored`.
   * @returns the response to send instead of `stored`.
   */
  translateResponse(
    context: RequestContext,
    queries: readonly BatchQuery[],
    stored: BatchResponse,
  ): BatchResponse | Promise<BatchResponse> {
    return queries.some(({ topic }) => isInternalTopic(topic)) ? this.#translateAll(context, queries, stored) : stored
  }

  async #translateAll(
    { connection }: RequestContext,
    queries: readonly BatchQuery[],
    stored: BatchResponse,
  ): Promise<BatchResponse> {
    const reservation = connection.fetchAccount.open()
    const costOf = socketCost(connection.isEncrypted)
    const release = (): void => {
      stored.release()
      reservation.release()
    }
    try {
      const partitions: PartitionBatches[] = []
      for (const [index, found] of stored.partitions.entries()) {
        const translated = await this.#translatePartition(queries[index]!, found)
        if (translated !== found) for (const { length } of translated.chunks) reservation.add(costOf(length))
        partitions.push(translated)
      }
      reservation.markSending()
      return { partitions, release }
    } catch (error) {
      release()
      throw error
    }
  }

  async #translatePartition(query: BatchQuery, found: PartitionBatches): Promise<PartitionBatches> {
    if (found.error !== null || !isInternalTopic(query.topic)) return found
    if (query.topic !== OFFSETS_TOPIC) return failedBatches(unreadableTopicError(query))
    if (found.chunks.length === 0) return found
    try {
      const { batches, isComplete } = await this.#translator.translate(found.chunks as readonly Buffer[], query.offset)
      return { ...found, chunks: [batches], isCaughtUp: found.isCaughtUp && isComplete }
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return failedBatches(error)
    }
  }
}

/** Uses TOPIC_AUTHORIZATION_FAILED because Kafka's consumers report it to the application instead of retrying. */
function unreadableTopicError({ topic, partition }: BatchQuery): StratalogError {
  const text = `Kafka clients cannot read ${topic}, because its records are not in Kafka's format`
  return new StratalogError('TOPIC_AUTHORIZATION_FAILED', text, { topic, partition })
}
