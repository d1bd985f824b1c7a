/** Serves the requests of a recovery for the transactions that this broker coordinates or participates in. */

import { isStratalogError } from '@stratalog/proto'
import { partitionOfGroup } from '../../coordinator/group-host/group-coordinator.ts'
import type { Participation, RecoveryScope } from '../../coordinator/transactions/transaction-recovery.ts'
import type { Participant } from '../../coordinator/transactions/transaction-types.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { TRANSACTIONS_TOPIC } from '../../metadata/transactions-topic.ts'
import type { Partition } from '../../partition/partition.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { ServiceContext } from '../service-context.ts'
import {
  type CoordinatorRecovery,
  ENDED_TRANSACTIONS,
  FENCE_TRANSACTIONS,
  OPEN_TRANSACTIONS,
  RECOVERED_OUTCOMES,
  type UnfinishedTransactions,
} from './peer-requests.ts'
import { logEndsOf, type RecoveredEnd } from './recovery-types.ts'

export function serveTransactionRecovery(broker: ServiceContext): void {
  const { requests, transactions, registry } = broker
  requests.serve(OPEN_TRANSACTIONS, ({ ends }) => unfinishedTransactions(broker, ends))
  requests.serve(FENCE_TRANSACTIONS, ({ open, ...request }) => {
    const scope = scopeOf(broker, request)
    return transactions.activeAt(request.partition).run(({ recovery }, nowMs) => {
      return open === null ? recovery.complete(scope) : recovery.prepare(scope, open, nowMs)
    })
  })
  requests.serve(RECOVERED_OUTCOMES, ({ ended, ...request }) => {
    const scope = scopeOf(broker, request)
    return transactions.activeAt(request.partition).run(({ recovery }) => {
      const found = [
        ...recovery.interruptedCommits(scope).map((each) => ({ ...each, isCommit: true })),
        ...recovery.presumedAborts(scope).map((each) => ({ ...each, isCommit: false })),
        ...ended,
      ]
      const response = found.map((each) => ({ ...each, known: recovery.outcomeOf(each.transaction) }))
      return { records: [], markers: [], response, needsLeadershipCheck: true }
    })
  })
  requests.serve(ENDED_TRANSACTIONS, async ({ topic, topicId, partition, endOffset }) => {
    const replica = orThrow(registry.get(topic, partition, Buffer.from(topicId, 'hex')))
    const participant = { kind: 'partition', topicId, partition } as const
    const ended = await replica.transactions.endedAfter(endOffset)
    return ended.map(({ isCommit, ...transaction }) => ({ transaction, participant, isCommit }))
  })
}

function scopeOf({ image }: ServiceContext, { partition, ends }: CoordinatorRecovery): RecoveryScope {
  const logEnds = logEndsOf(ends)
  const offsetsTopic = image().topicsByName.get(OFFSETS_TOPIC)
  const isRecovered = (participant: Participant): boolean => {
    if (participant.kind === 'partition') return logEnds.get(participant.topicId, participant.partition) !== undefined
    if (offsetsTopic === undefined) return false
    const groupPartition = partitionOfGroup(participant.groupId, offsetsTopic.partitions.length)
    return logEnds.get(offsetsTopic.topicId, groupPartition) !== undefined
  }
  const isLogRecovered = ends.some((end) => end.topic === TRANSACTIONS_TOPIC && end.partition === partition)
  return { isLogRecovered, isRecovered }
}

function unfinishedTransactions(
  { registry, transactionalReplicas, coordinator }: ServiceContext,
  ends: readonly RecoveredEnd[],
): UnfinishedTransactions {
  const inSurvivingLogs = ends.flatMap(({ topic, topicId, partition, endOffset }) => {
    const replica = registry.get(topic, partition, Buffer.from(topicId, 'hex'))
    if (isStratalogError(replica)) return []
    // Before the partition has a leader, the surviving replica is the one with the given end.
    return replica.isServing || replica.bounds().logEndOffset === endOffset ? openIn(replica, endOffset) : []
  })
  const inPartitions = [...transactionalReplicas]
    .filter(({ isServing }) => isServing)
    .flatMap((replica) => openIn(replica, Number.POSITIVE_INFINITY))
  const inGroups = [...coordinator.activeCoordinators()]
    .flatMap((active) => active.staged())
    .map(({ groupId, producerId, producerEpoch }): Participation => {
      return { transaction: { producerId, producerEpoch }, participant: { kind: 'group', groupId } }
    })
  return { inSurvivingLogs, all: [...inPartitions, ...inGroups] }
}

/** The open transactions that began below `endOffset`. */
function openIn({ topicId, partition, transactions }: Partition, endOffset: number): Participation[] {
  const participant = { kind: 'partition', topicId: topicId.toString('hex'), partition } as const
  return [...transactions.open]
    .filter(({ firstOffset }) => firstOffset < endOffset)
    .map(({ producerId, producerEpoch }) => ({ transaction: { producerId, producerEpoch }, participant }))
}
