/** The problems of a cluster as `describeCluster` reports them, one per cause. */
import { type ClusterProblem, stratalog } from '@stratalog/proto'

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
