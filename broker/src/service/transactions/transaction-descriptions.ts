/** Describes the transactions of clients with a `transactional.id` for Kafka's admin tools. Runs on the coordinator. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { compilePattern } from '../../coordinator/consumer-groups/topic-patterns.ts'
import type { RegisteredSummary } from '../../coordinator/transactions/transaction-requests.ts'
import type { ActiveProducer } from '../../partition/log-details.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'

export type { RegisteredSummary }

const PATTERN_CHARS_MAX = 1000

export interface DescribedTransaction extends Omit<RegisteredSummary, 'participants' | 'ageMs'> {
  /** Null if no transaction is open. */
  readonly beganAtMs: number | null
  /** The partitions that have joined the transaction, limited to the topics that the caller may see. */
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

export class TransactionDescriptions {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** Lists the transactional ids that this broker coordinates and the caller may see. */
  async list(context: RequestContext): Promise<readonly RegisteredSummary[]> {
    const { transactions, access } = this.#broker
    const lists = [...transactions.activeCoordinators()].map((active) => {
      return active.run((shard, nowMs) => ({ records: [], response: shard.registered.list(nowMs), markers: [] }))
    })
    const all = (await Promise.all(lists)).flat()
    return all.filter(({ transactionalId }) => access.allows(context, 'describe', 'transactional-id', transactionalId))
  }

  /** Returns null for an unknown id. Errors: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NOT_COORDINATOR. */
  async describe(context: RequestContext, transactionalId: string): Promise<DescribedTransaction | null> {
    const { transactions, access, image, clock } = this.#broker
    access.assert(context, 'describe', 'transactional-id', transactionalId)
    const active = transactions.activeOfTransactionalId(transactionalId)
    const summary = await active.run((shard, nowMs) => {
      return { records: [], response: shard.registered.describe(transactionalId, nowMs), markers: [] }
    })
    if (summary === null) return null
    const topics = new Map<string, number[]>()
    for (const participant of summary.participants) {
      const name = participant.kind === 'partition' ? image().topicsById.get(participant.topicId)?.name : undefined
      if (participant.kind !== 'partition' || name === undefined) continue
      if (!access.allows(context, 'describe', 'topic', name)) continue
      topics.getOrInsert(name, []).push(participant.partition)
    }
    const { ageMs, participants: _, ...otherFields } = summary
    const beganAtMs = ageMs === null ? null : clock.nowMs() - ageMs
    return { ...otherFields, beganAtMs, topics: Array.from(topics, ([topic, partitions]) => ({ topic, partitions })) }
  }

  /**
   * Returns the open transactions of a partition that this broker leads, or an error such as
   * TOPIC_AUTHORIZATION_FAILED.
   */
  producersOf(context: RequestContext, topic: string, partition: number): readonly ActiveProducer[] | StratalogError {
    const { registry, access } = this.#broker
    const error = access.authorizationError(context, 'read', 'topic', topic)
    if (error !== null) return error
    const replica = registry.get(topic, partition)
    if (isStratalogError(replica)) return replica
    if (!replica.isServing) return new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition })
    return replica.inspection.producers()
  }
}

/** Returns a test of whole transactional ids. Errors: INVALID_REGULAR_EXPRESSION. */
export function transactionalIdMatcher(pattern: string): (transactionalId: string) => boolean {
  const field = 'transactional_id_pattern'
  if (pattern.length > PATTERN_CHARS_MAX) {
    const text = `${field} has ${pattern.length} characters; at most ${PATTERN_CHARS_MAX} are allowed`
    throw new StratalogError('INVALID_REGULAR_EXPRESSION', text, { metadata: { field } })
  }
  const expression = orThrow(compilePattern(pattern, field))
  return (transactionalId) => expression.testExact(transactionalId)
}
