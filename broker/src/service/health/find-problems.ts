/**
 * Derives problems from the status of brokers, partitions and groups: one per cause, the worst first.
 *
 * Invariant: every unhealthy partition is counted in some problem. A partition is not reported separately if a problem
 * of its broker explains it.
 */
import { CONSEQUENCES } from '@stratalog/proto'
import type { BrokerStatus, PartitionStatus } from '../../cluster/cluster-types.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { brokerProblems } from './broker-problems.ts'
import { diskFaultProblems } from './disk-fault-problems.ts'
import { diskProblems } from './disk-problems.ts'
import { groupProblems } from './group-problems.ts'
import { type Controllers, findPartitionCauses, isDown } from './partition-causes.ts'
import { PROBLEM_KINDS, type Problem, type RankedProblem, withSeverity } from './problem.ts'

export interface ClusterSnapshot {
  readonly brokers: readonly BrokerStatus[]
  readonly partitions: readonly PartitionStatus[]
  readonly groups: readonly GroupProgress[]
  /** As the active controller reports them. */
  readonly tableProblems: readonly Problem[]
  /** The problems of the standby site, whose brokers are not among `brokers`. */
  readonly standbyProblems?: readonly Problem[]
  /** The differences from the desired state. */
  readonly intentProblems?: readonly Problem[]
  readonly controllers: Controllers
  /** Returns a broker's advertised host; null if unknown. */
  readonly hostOf: (brokerId: number) => string | null
  /** ms since 1970. */
  readonly nowMs: number
}

export function findProblems(snapshot: ClusterSnapshot): RankedProblem[] {
  const { brokers, partitions, groups, controllers, hostOf, nowMs } = snapshot
  const causes = findPartitionCauses(brokers, partitions, controllers)
  const up = brokers.filter((broker) => !isDown(broker))
  const problems = [
    ...brokerProblems(brokers, causes),
    ...diskFaultProblems(brokers, partitions, controllers),
    ...diskProblems(up, causes.impactByBroker, hostOf, nowMs),
    ...groupProblems(groups, nowMs),
    ...snapshot.tableProblems,
    ...(snapshot.standbyProblems ?? []),
    ...(snapshot.intentProblems ?? []),
  ]
  return problems
    .map(withSeverity)
    .sort(
      (a, b) =>
        CONSEQUENCES.indexOf(a.consequence) - CONSEQUENCES.indexOf(b.consequence) ||
        PROBLEM_KINDS.indexOf(a.kind) - PROBLEM_KINDS.indexOf(b.kind) ||
        (a.sinceAtMs ?? nowMs) - (b.sinceAtMs ?? nowMs),
    )
}

/** Returns how many partitions would lose their majority if one more broker failed, in the worst case. */
export function countPartitionsAtRisk(partitions: readonly PartitionStatus[]): number {
  const byBroker = new Map<number, number>()
  for (const { replicas, problems } of partitions) {
    if (problems.includes('leaderless')) continue
    const voters = replicas.filter(({ role }) => role === 'leader' || role === 'voter' || role === 'missing')
    const live = voters.filter(({ role, isLive, isCaughtUp }) => role !== 'missing' && isLive && isCaughtUp)
    if (live.length - 1 > voters.length / 2) continue
    for (const { brokerId } of live) byBroker.set(brokerId, (byBroker.get(brokerId) ?? 0) + 1)
  }
  return Math.max(0, ...byBroker.values())
}
