/** The problems of a cluster as `describeCluster` reports them, one per cause. */
import { stratalog } from '@stratalog/proto'

export interface ProblemPlace {
  readonly brokerId?: number
  readonly topic?: string
  readonly partition?: number
  readonly offset?: number
  readonly group?: string
  readonly memberId?: string
}

export interface ClusterProblem {
  /** Such as `broker-unreachable`; later releases may have others. */
  readonly kind: string
  readonly severity: 'urgent' | 'warning'
  /** A sentence without a full stop. */
  readonly title: string
  /** The impact of the problem, and what still works. */
  readonly text: string
  /** ms since 1970; `null` when unknown. */
  readonly sinceAtMs: number | null
  /** The affected resource. Only the applicable fields are set. */
  readonly place: ProblemPlace
  /** A CLI command that diagnoses or fixes it. */
  readonly command: string | null
}

export function toProblem(problem: stratalog.v1.ClusterProblem.$Properties): ClusterProblem {
  const isUrgent = problem.severity === stratalog.v1.ProblemSeverity.PROBLEM_SEVERITY_URGENT
  const place = Object.entries(problem.place ?? {}).filter(([, value]) => value !== null && value !== undefined)
  return {
    kind: problem.kind ?? '',
    severity: isUrgent ? 'urgent' : 'warning',
    title: problem.title ?? '',
    text: problem.text ?? '',
    sinceAtMs: problem.sinceAtMs || null,
    place: Object.fromEntries(place),
    command: problem.command || null,
  }
}
