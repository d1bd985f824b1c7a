/** Descriptions of topics and brokers as protobuf messages. */
import { type StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import type { BrokerDescription, RankedProblem } from '../../service/cluster/cluster-api.ts'
import type { HostsDescription } from '../../service/health/host-api.ts'
import type { TopicDescription, TopicsDescription } from '../../service/topics/topic-api.ts'

const { BrokerState, ProblemSeverity } = stratalog.v1

export function topicsMessage(description: TopicsDescription): stratalog.v1.DescribeTopicsResponse.$Properties {
  return { ...description, topics: description.topics.map(topicMessage) }
}

export function topicMessage(topic: TopicDescription): stratalog.v1.TopicInfo.$Properties {
  return { ...withErrorDetail(topic), partitions: topic.partitions.map(withErrorDetail) }
}

export function brokerMessage(broker: BrokerDescription): stratalog.v1.BrokerInfo.$Properties {
  const { brokerId, endpoint, isDrained, isDecommissioning, featureLevelMax, report } = broker
  return {
    ...(report === null ? {} : { ...report, problems: [...report.problems] }),
    endpoint: endpoint ?? { brokerId },
    hostName: broker.hostName,
    site: broker.site,
    standby: broker.isStandby,
    state: brokerState(broker),
    drained: isDrained,
    decommissioning: isDecommissioning,
    featureLevelMax: featureLevelMax ?? 0,
    diskFreeBytes: report?.disk?.freeBytes ?? 0,
    diskBytes: report?.disk?.totalBytes ?? 0,
    unreachableSinceAtMs: broker.unreachableSinceMs ?? 0,
  }
}

export function problemMessage(problem: RankedProblem): stratalog.v1.ClusterProblem.$Properties {
  const { severity, sinceAtMs, command } = problem
  return {
    ...problem,
    severity:
      severity === 'urgent' ? ProblemSeverity.PROBLEM_SEVERITY_URGENT : ProblemSeverity.PROBLEM_SEVERITY_WARNING,
    sinceAtMs: Math.round(sinceAtMs ?? 0),
    command: command ?? '',
  }
}

function brokerState({ isUp, isDrained, isDecommissioning, report }: BrokerDescription): stratalog.v1.BrokerState {
  if (!isUp || report === null) return BrokerState.BROKER_STATE_UNREACHABLE
  if (isDecommissioning) return BrokerState.BROKER_STATE_DECOMMISSIONING
  return isDrained || report.isStopping ? BrokerState.BROKER_STATE_DRAINING : BrokerState.BROKER_STATE_RUNNING
}

export function hostMessage(host: HostsDescription['hosts'][number]): stratalog.v1.BrokerHost.$Properties {
  if ('error' in host) return { brokerId: host.brokerId, error: toErrorDetail(host.error) }
  const { brokerId, clockAheadMs, roundTripMs, info } = host
  return {
    ...info,
    brokerId,
    clockAheadMs: Math.round(clockAheadMs),
    roundTripMs: Math.round(roundTripMs),
    certificates: [...info.certificates],
  }
}

/** Converts the `error` field of a topic or partition to its protobuf form. */
export function withErrorDetail<Part extends { readonly error: StratalogError | null }>(
  part: Part,
): Omit<Part, 'error'> & { readonly error: ReturnType<typeof toErrorDetail> | null } {
  return { ...part, error: part.error && toErrorDetail(part.error) }
}
