/** Converts a cluster problem from its protobuf message to the form that `describeCluster` returns. */
import { type ClusterProblem, stratalog } from '@stratalog/proto'

export function toProblem(problem: stratalog.v1.ClusterProblem.$Properties): ClusterProblem {
  const isUrgent = problem.severity === stratalog.v1.ProblemSeverity.PROBLEM_SEVERITY_URGENT
  // `place` identifies what the problem affects, such as a broker or a topic. Unset fields are omitted.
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
