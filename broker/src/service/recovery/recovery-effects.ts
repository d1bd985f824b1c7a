/**
 * Adjusts groups and transactions to partitions that a recovery forces onto one replica, whose log may lack its newest
 * records. Runs on any broker, and reaches the coordinators of the whole cluster. The caller must authorize the request.
 *
 * Both steps are safe to repeat, and fail with a retriable error while a coordinator is unavailable.
 */

import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { type GroupRecoveryOptions, serveGroupRecovery } from './group-recovery-host.ts'
import { InternalLeaders } from './internal-leaders.ts'
import { LOWER_GROUPS } from './peer-requests.ts'
import type { LoweredOffset, RecoveredEnd, ResolvedTransaction } from './recovery-types.ts'
import { serveTransactionRecovery } from './transaction-recovery-host.ts'
import { TransactionResolver } from './transaction-resolver.ts'

export type { LoweredOffset, RecoveredEnd, ResolvedTransaction } from './recovery-types.ts'

export class RecoveryEffects {
  readonly #leaders: InternalLeaders
  readonly #transactions: TransactionResolver
  /** The offsets that calls have lowered before they failed. The successful retry reports them. */
  readonly #unreported = new Map<string, LoweredOffset>()

  constructor(options: GroupRecoveryOptions) {
    this.#leaders = new InternalLeaders(options)
    this.#transactions = new TransactionResolver(options, this.#leaders)
    serveGroupRecovery(options)
    serveTransactionRecovery(options)
  }

  /**
   * Lowers all group state that refers to offsets beyond the ends, so that no record or job that reuses an offset is
   * skipped. Members that read these partitions are removed from their groups, and rejoin. Transactions that may
   * have lost records are aborted.
   *
   * Precondition: the partitions accept no writes, unless they belong to an internal topic.
   * @param ends all recovered partitions, including those of the internal topics.
   * @returns one entry per group and partition, sorted; nothing for offsets that an earlier call has returned.
   */
  async lowerOffsets(ends: readonly RecoveredEnd[]): Promise<LoweredOffset[]> {
    if (ends.length > 0) await this.#transactions.prepare(ends)
    const dataEnds = ends.filter(({ topic }) => !isInternalTopic(topic))
    if (dataEnds.length === 0) return []
    const topics = new Map(dataEnds.map(({ topicId, topic }) => [topicId, topic]))
    await this.#leaders.forEach(OFFSETS_TOPIC, async (partition, send) => {
      for (const { groupId, topicId, ...position } of await send(LOWER_GROUPS, { partition, ends: dataEnds })) {
        const key = `${topicId}/${position.partition}/${groupId}`
        const from = Math.max(position.from, this.#unreported.get(key)?.from ?? 0)
        this.#unreported.set(key, { group: groupId, topic: topics.get(topicId)!, ...position, from })
      }
    })
    const lowered = [...this.#unreported.values()]
    this.#unreported.clear()
    return lowered.sort(compareLowered)
  }

  /**
   * Ends and lists the transactions that were unfinished in the surviving logs. A transaction that left no trace in
   * them cannot be listed.
   *
   * Precondition: the partitions have leaders again.
   * @param ends all recovered partitions, including those of the internal topics.
   */
  resolveTransactions(ends: readonly RecoveredEnd[]): Promise<ResolvedTransaction[]> {
    return this.#transactions.resolve(ends)
  }
}

function compareLowered(left: LoweredOffset, right: LoweredOffset): number {
  if (left.group !== right.group) return left.group < right.group ? -1 : 1
  if (left.topic !== right.topic) return left.topic < right.topic ? -1 : 1
  return left.partition - right.partition
}
