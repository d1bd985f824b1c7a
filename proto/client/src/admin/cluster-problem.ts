/** Converts problems, incidents and the tolerance from their protobuf messages to the form that `describeCluster` returns. */
import { type ClusterProblem, CONSEQUENCES, type Incident, stratalog } from '@stratalog/proto'
import type { ClusterDescription } from './admin-types.ts'

export function toProblem(problem: stratalog.v1.ClusterProblem.$Properties): ClusterProblem {
  const isUrgent = problem.severity === stratalog.v1.ProblemSeverity.PROBLEM_SEVERITY_URGENT
  // `place` identifies what the problem affects, such as a broker or a topic. Unset fields are omitted.
  const place = Object.entries(problem.place ?? {}).filter(([, value]) => value !== null && value !== undefined)
  const consequence = CONSEQUENCES.find((each) => each === problem.consequence)
  return {
    kind: problem.kind ?? '',
    severity: isUrgent ? 'urgent' : 'warning',
    ...(consequence === undefined ? {} : { consequence }),
    title: problem.title ?? '',
    text: problem.text ?? '',
    sinceAtMs: problem.sinceAtMs || null,
    place: Object.fromEntries(place),
    command: problem.command || null,
  }
}

export function toIncident({ problem, partitions }: stratalog.v1.Incident.$Properties): Incident {
  return {
    problem: toProblem(problem ?? {}),
    partitions: (partitions ?? []).map(({ topic, partition, endOffset }) => {
      return { topic: topic ?? '', partition: partition ?? 0, endOffset: endOffset ?? 0 }
    }),
  }
}

export function toTolerance({
  brokers,
  hosts,
  zones,
}: stratalog.v1.FailureTolerance.$Properties): NonNullable<ClusterDescription['tolerance']> {
  return { brokers: brokers ?? 0, hosts: hosts ?? 0, zones: zones === -1 ? null : (zones ?? 0) }
}
