/** Converts problems, incidents and the tolerance from their protobuf messages to the form that `describeCluster` returns. */
import { type ClusterProblem, CONSEQUENCES, type Incident, stratalog } from '@stratalog/proto'

export function toProblem(problem: stratalog.v1.ClusterProblem): ClusterProblem {
  const isUrgent = problem.severity === stratalog.v1.ProblemSeverity.PROBLEM_SEVERITY_URGENT
  // `place` identifies what the problem affects, such as a broker or a topic. Unset fields are omitted.
  const place = Object.entries(problem.place ?? {}).filter(([, value]) => value !== null)
  const consequence = CONSEQUENCES.find((each) => each === problem.consequence)
  return {
    kind: problem.kind,
    severity: isUrgent ? 'urgent' : 'warning',
    ...(consequence === undefined ? {} : { consequence }),
    title: problem.title,
    text: problem.text,
    sinceAtMs: problem.sinceAtMs || null,
    place: Object.fromEntries(place),
    command: problem.command || null,
  }
}

export function toIncident({ problem, partitions }: stratalog.v1.Incident): Incident {
  return { problem: toProblem(problem ?? stratalog.v1.ClusterProblem.create()), partitions }
}
