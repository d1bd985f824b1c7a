/** A cluster problem as it is reported to operators. There is one problem per cause. */
import type { ClusterProblem } from '@stratalog/proto'

/** The kinds of problem, in the order in which problems of the same severity are listed. */
export const PROBLEM_KINDS = [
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

export type ProblemKind = (typeof PROBLEM_KINDS)[number]

export interface Problem extends ClusterProblem {
  readonly kind: ProblemKind
}

/** Whether the problem concerns a consumer group. Such problems do not make the cluster unhealthy. */
export function isGroupProblem({ kind }: Pick<Problem, 'kind'>): boolean {
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members'
}
