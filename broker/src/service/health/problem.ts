/** A cluster problem as it is reported to operators. There is one problem per cause. */
import type { ClusterProblem } from '@stratalog/proto'

/** Clients recognize these by their prefix, and do not count them against the cluster's health. */
export const TABLE_PROBLEM_KINDS = [
  'table-retention',
  'table-failed',
  'table-without-writer',
  'table-stale',
  'table-gap',
] as const

const CLUSTER_PROBLEM_KINDS = [
  'leaderless-partitions',
  'no-controller',
  'damaged-replicas',
  'stuck-group',
  'lagging-group',
  'broker-unreachable',
  'disk-full',
  'disk-filling',
  'under-replicated-partitions',
  'group-without-members',
  'broker',
] as const

export type TableProblemKind = (typeof TABLE_PROBLEM_KINDS)[number]
export type ProblemKind = (typeof CLUSTER_PROBLEM_KINDS)[number] | TableProblemKind

/** The kinds of problem, in the order in which problems of the same severity are listed. */
export const PROBLEM_KINDS: readonly ProblemKind[] = [...CLUSTER_PROBLEM_KINDS, ...TABLE_PROBLEM_KINDS]

export interface Problem extends ClusterProblem {
  readonly kind: ProblemKind
}
