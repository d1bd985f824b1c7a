/** A cluster problem as it is reported to operators. There is one problem per cause. */

/** Among problems of the same severity, the most urgent first. */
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

/** The affected resource. Only the fields that apply are set. */
export interface ProblemResource {
  readonly brokerId?: number
  readonly topic?: string
  readonly partition?: number
  readonly offset?: number
  readonly group?: string
  readonly memberId?: string
}

export interface Problem {
  readonly kind: ProblemKind
  readonly severity: 'urgent' | 'warning'
  /** A sentence without a full stop. */
  readonly title: string
  /** The impact of the problem, and what still works. */
  readonly text: string
  /** ms since 1970; null when unknown. */
  readonly sinceAtMs: number | null
  readonly place: ProblemResource
  /** A CLI command that shows details or fixes the problem. */
  readonly command: string | null
}

/** Whether the problem concerns a consumer group. Such problems do not make the cluster unhealthy. */
export function isGroupProblem({ kind }: Pick<Problem, 'kind'>): boolean {
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members'
}
