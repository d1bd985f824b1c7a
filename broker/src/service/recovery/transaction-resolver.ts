/** Directs the transaction coordinators and the participants of the whole cluster through a recovery. */

import { mapConcurrently, StratalogError } from '@stratalog/proto'
import { partitionOfGroup } from '../../coordinator/group-host/group-coordinator.ts'
import { partitionOfProducer } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { Participation } from '../../coordinator/transactions/transaction-recovery.ts'
import type { Participant } from '../../coordinator/transactions/transaction-types.ts'
import { participantKey } from '../../coordinator/transactions/transaction-types.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { TRANSACTIONS_TOPIC } from '../../metadata/transactions-topic.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { liveBrokerIds } from '../live-brokers.ts'
import type { ServiceContext } from '../service-context.ts'
import { QUERY_OUTCOMES, WRITE_MARKERS } from '../transactions/peer-requests.ts'
import type { InternalLeaders } from './internal-leaders.ts'
import type { RecoveredOutcome } from './peer-requests.ts'
import {
  ENDED_TRANSACTIONS,
  type EndedParticipation,
  FENCE_TRANSACTIONS,
  OPEN_TRANSACTIONS,
  RECOVERED_OUTCOMES,
  type UnfinishedTransactions,
} from './peer-requests.ts'
import type { RecoveredEnd, ResolvedTransaction } from './recovery-types.ts'

interface ReportContext {
  /** Returns `topic-partition` of a partition, or of the partition that stores a group. */
  readonly nameOf: (participant: Participant) => string
  /** Whether the partition of the transaction log that stores this producer was recovered. */
  readonly isCoordinatorRecovered: (producerId: number) => boolean
}

type Assessment = Pick<ResolvedTransaction, 'outcome' | 'isIncomplete' | 'reason'>

const CONCURRENT_SCANS = 8

export class TransactionResolver {
  readonly #broker: ServiceContext
  readonly #leaders: InternalLeaders

  constructor(broker: ServiceContext, leaders: InternalLeaders) {
    this.#broker = broker
    this.#leaders = leaders
  }

  /** Runs while the recovered data partitions have no leaders; see TransactionRecovery.prepare. */
  async prepare(ends: readonly RecoveredEnd[]): Promise<void> {
    if (!this.#hasCoordinators()) return
    const found = await this.#unfinishedByBroker(ends)
    const open = distinct(found.flatMap(({ inSurvivingLogs }) => inSurvivingLogs))
    await this.#leaders.forEach(TRANSACTIONS_TOPIC, (partition, send) => {
      return send(FENCE_TRANSACTIONS, { partition, ends, open: this.#coordinatedBy(partition, open) })
    })
  }

  /** Ends the transactions that the recovery interrupted, and reports them together with those that have ended since. */
  async resolve(ends: readonly RecoveredEnd[]): Promise<ResolvedTransaction[]> {
    if (!this.#hasCoordinators()) return []
    const { topicsById } = this.#broker.image()
    const dataEnds = ends.filter(({ topic, topicId }) => !isInternalTopic(topic) && topicsById.has(topicId))
    const leaderIds = dataEnds.map((end) => this.#leaderOf(end))
    const recoveredLogs = new Set(
      ends.flatMap(({ topic, partition }) => (topic === TRANSACTIONS_TOPIC ? partition : [])),
    )
    const isCoordinatorRecovered = (producerId: number): boolean => recoveredLogs.has(this.#partitionOf(producerId))
    await this.#leaders.forEach(TRANSACTIONS_TOPIC, (partition, send) => {
      return send(FENCE_TRANSACTIONS, { partition, ends, open: null })
    })
    for (const { brokerId, inSurvivingLogs, all } of await this.#unfinishedByBroker(dataEnds)) {
      const served = new Set(all.map(keyOf))
      const interrupted = inSurvivingLogs.filter((each) => served.has(keyOf(each)))
      await this.#end(brokerId, interrupted, true)
      // The coordinators have already ended the affected transactions, so those that began later stay open.
      const orphaned = all.filter(({ transaction, participant }) => {
        return participant.kind === 'group' || isCoordinatorRecovered(transaction.producerId)
      })
      await this.#end(brokerId, orphaned, false)
    }
    const ended: EndedParticipation[] = []
    await mapConcurrently(dataEnds.entries(), CONCURRENT_SCANS, async ([index, end]) => {
      for (const each of await this.#broker.requests.send(leaderIds[index]!, ENDED_TRANSACTIONS, end)) ended.push(each)
    })
    const outcomes = await this.#leaders.forEach(TRANSACTIONS_TOPIC, (partition, send) => {
      return send(RECOVERED_OUTCOMES, { partition, ends, ended: this.#coordinatedBy(partition, ended) })
    })
    return reportTransactions(outcomes.flat(), { nameOf: (each) => this.#nameOf(each), isCoordinatorRecovered })
  }

  /**
   * Queries the outcomes of transactions that are open on a broker, and has it write their markers.
   * @param isAbandoned whether a transaction that is still in progress is aborted.
   */
  async #end(brokerId: number, open: readonly Participation[], isAbandoned: boolean): Promise<void> {
    await this.#leaders.forEach(TRANSACTIONS_TOPIC, async (partition, send) => {
      const queries = this.#coordinatedBy(partition, open).map((each) => ({ ...each, ageMs: 0, isAbandoned }))
      if (queries.length === 0) return
      const verdicts = (await send(QUERY_OUTCOMES, queries)).map(orThrow)
      const markers = verdicts.flatMap((verdict) => (verdict.kind === 'ended' ? verdict.marker : []))
      const results = await this.#broker.requests.send(brokerId, WRITE_MARKERS, { coordinatorEpoch: 0, markers })
      for (const result of results) orThrow(result)
    })
  }

  #unfinishedByBroker(ends: readonly RecoveredEnd[]): Promise<(UnfinishedTransactions & { brokerId: number })[]> {
    const { cluster, requests } = this.#broker
    return Promise.all(
      liveBrokerIds(cluster).map(async (brokerId) => ({
        brokerId,
        ...(await requests.send(brokerId, OPEN_TRANSACTIONS, { ends })),
      })),
    )
  }

  #hasCoordinators(): boolean {
    return this.#broker.image().topicsByName.has(TRANSACTIONS_TOPIC)
  }

  #partitionOf(producerId: number): number {
    return partitionOfProducer(producerId, this.#broker.image().topicsByName.get(TRANSACTIONS_TOPIC)!.partitions.length)
  }

  #coordinatedBy<Item extends Participation>(partition: number, items: readonly Item[]): Item[] {
    return items.filter(({ transaction }) => this.#partitionOf(transaction.producerId) === partition)
  }

  #leaderOf({ topic, topicId, partition }: RecoveredEnd): number {
    const { leaderId } = this.#broker.cluster.leaderOf(topicId, partition)
    if (leaderId !== null) return leaderId
    throw new StratalogError('LEADER_NOT_AVAILABLE', `${topic}-${partition} has no leader yet`, { topic, partition })
  }

  #nameOf(participant: Participant): string {
    const { topicsById, topicsByName } = this.#broker.image()
    if (participant.kind === 'partition') {
      return `${topicsById.get(participant.topicId)?.name ?? participant.topicId}-${participant.partition}`
    }
    const partitionCount = topicsByName.get(OFFSETS_TOPIC)?.partitions.length ?? 1
    return `${OFFSETS_TOPIC}-${partitionOfGroup(participant.groupId, partitionCount)}`
  }
}

function keyOf({ transaction, participant }: Participation): string {
  return `${transaction.producerId} ${transaction.producerEpoch} ${participantKey(participant)}`
}

function distinct(participations: readonly Participation[]): Participation[] {
  return [...new Map(participations.map((each) => [keyOf(each), each])).values()]
}

/** Summarizes how each interrupted transaction ended, and whether it is atomic. Sorted by producer id and epoch. */
function reportTransactions(found: readonly RecoveredOutcome[], context: ReportContext): ResolvedTransaction[] {
  const sorted = [...found].sort(({ transaction: left }, { transaction: right }) => {
    return left.producerId - right.producerId || left.producerEpoch - right.producerEpoch
  })
  const byTransaction = Map.groupBy(
    sorted,
    ({ transaction }) => `${transaction.producerId}/${transaction.producerEpoch}`,
  )
  return Array.from(byTransaction.values(), (parts) => {
    const { transaction, known } = parts[0]!
    const { producerId } = transaction
    const partitions = [...new Set(parts.map(({ participant }) => context.nameOf(participant)))].sort()
    return { producerId, transactionalId: known.transactionalId, partitions, ...assess(parts, context) }
  })
}

function assess(parts: readonly RecoveredOutcome[], { nameOf, isCoordinatorRecovered }: ReportContext): Assessment {
  const { transaction, known } = parts[0]!
  const aborted = [...new Set(parts.filter(({ isCommit }) => !isCommit).map(({ participant }) => nameOf(participant)))]
  if (known.outcome === 'commit' || parts.some(({ isCommit }) => isCommit)) {
    const reason =
      aborted.length === 0
        ? 'it was committed, but its last writes to a recovered partition may be lost'
        : `it was committed, but is aborted in ${aborted.sort().join(', ')}, because its commit marker was lost`
    return { outcome: 'committed', isIncomplete: true, reason }
  }
  if (isCoordinatorRecovered(transaction.producerId)) {
    const reason = 'the recovered transaction log has no commit for it; if one was lost, it may be committed elsewhere'
    return { outcome: 'aborted', isIncomplete: true, reason }
  }
  if (known.outcome === null) {
    const reason = 'its marker was lost and its coordinator no longer has the outcome, so it may be committed elsewhere'
    return { outcome: 'aborted', isIncomplete: true, reason }
  }
  return { outcome: 'aborted', isIncomplete: false, reason: 'it had not been committed' }
}
