/** A cluster problem as it is reported to operators. There is one problem per cause. */
import type { ClusterProblem, Consequence } from '@stratalog/proto'

/** Clients recognize these kinds by their prefix, and do not count them against the cluster's health. */
export const TABLE_CONSEQUENCES = {
  'table-gap': 'records-lost',
  'table-retention': 'at-risk',
  'table-diverged': 'degraded',
  'table-failed': 'degraded',
  'table-without-writer': 'degraded',
  'table-stale': 'degraded',
} as const

const CLUSTER_PROBLEM_KINDS = [
  'recovery',
  'leaderless-partitions',
  'no-controller',
  'damaged-replicas',
  'broker-unreachable',
  'disk-fault',
  'disk-full',
  'disk-filling',
  'under-replicated-partitions',
  'intent-unmet',
  'broker',
  // Clients recognize these kinds by their prefix, and do not count them against the cluster's health.
  'standby-unreachable',
  'standby-missing',
  'standby-lagging',
  'standby-broker',
  'stuck-group',
  'lagging-group',
  'group-without-members',
] as const

export type TableProblemKind = keyof typeof TABLE_CONSEQUENCES
export type ProblemKind = (typeof CLUSTER_PROBLEM_KINDS)[number] | TableProblemKind

export const TABLE_PROBLEM_KINDS: readonly TableProblemKind[] = Object.keys(TABLE_CONSEQUENCES) as TableProblemKind[]

/** The kinds of problem, in the order in which problems with the same consequence are listed. */
export const PROBLEM_KINDS: readonly ProblemKind[] = [...CLUSTER_PROBLEM_KINDS, ...TABLE_PROBLEM_KINDS]

/** A problem as it is found. Its consequence decides its rank and its severity. */
export interface Problem extends Omit<ClusterProblem, 'severity'> {
  readonly kind: ProblemKind
  readonly consequence: Consequence
}

export type RankedProblem = Problem & Pick<ClusterProblem, 'severity'>

const SEVERITIES: Readonly<Record<Consequence, ClusterProblem['severity']>> = {
  'records-lost': 'urgent',
  unavailable: 'urgent',
  'at-risk': 'urgent',
  degraded: 'warning',
  advisory: 'warning',
}

export function withSeverity(problem: Problem): RankedProblem {
  return { ...problem, severity: SEVERITIES[problem.consequence] }
}
