/**
 * Handlers that describe and manage the cluster: its brokers, balance and sites, and its history of metrics and
 * changes.
 */
import type {
  BalanceOperations,
  Broker,
  BrokerChange,
  Cluster,
  ClusterOperations,
  History,
  SitesOperations,
} from '@stratalog/proto/http-api'
import type { BrokerDescription, ClusterDescription } from '../../../service/cluster/cluster-api.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { CLUSTER } from '../../../service/request-context.ts'
import type { MinuteValues } from '../../../service/statistics/history.ts'
import type { Rates } from '../../../service/statistics/traffic-rates.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type Operations = ClusterOperations & BalanceOperations & SitesOperations

export function clusterHandlers(options: HandlerOptions): Handlers<Operations> {
  const { access, balance, cluster, statistics } = options.services
  return {
    ...historyHandlers(options),
    describeCluster: async (call) => {
      const areProblemsHidden = !access.allows(call, 'describe', 'cluster', CLUSTER)
      const [description, rates] = await Promise.all([cluster.describe(call), statistics.brokers()])
      return { ...clusterAsJson(description, rates, options.settings['cluster.name']), areProblemsHidden }
    },
    describeQuorum: async (call) => {
      const { voters, learners, ...quorum } = await cluster.quorum(call)
      const replicas = learners.map(({ lagMs, lagBytes = null, ...replica }) =>
        lagMs === undefined ? replica : { ...replica, lagMs, lagBytes },
      )
      return { ...quorum, voters: [...voters], learners: replicas }
    },
    upgradeCluster: (call, { dryRun }, { featureLevel }) => cluster.upgrade(call, featureLevel ?? 0, dryRun),
    watchChanges: (call) => {
      const events = call.openEventStream()
      const stop = cluster.changes.watch((parts) => {
        for (const part of parts) events.send(part)
      })
      events.onClose(stop)
      call.authorization?.onRevoked((error) => events.fail(error))
      return null
    },
    drainBroker: async (call, { brokerId, dryRun }, { force = false }) =>
      changeAsJson(await cluster.drain(call, { brokerId, undo: false, validateOnly: dryRun, force })),
    undrainBroker: async (call, { brokerId, dryRun }) =>
      changeAsJson(await cluster.drain(call, { brokerId, undo: true, validateOnly: dryRun, force: false })),
    decommissionBroker: async (call, { brokerId, dryRun }) =>
      changeAsJson(await cluster.decommission(call, { brokerId, cancel: false, validateOnly: dryRun, commandId: '' })),
    // Cancels the decommissioning of a broker.
    keepBroker: async (call, { brokerId, dryRun }) =>
      changeAsJson(await cluster.decommission(call, { brokerId, cancel: true, validateOnly: dryRun, commandId: '' })),
    describeBalance: async (call, { withPlan }) => {
      const { brokers, plan, ...otherFields } = await balance.describe(call, withPlan)
      const steps = (plan?.steps ?? []).map((step) => ({ ...step, from: [...step.from], to: [...step.to] }))
      return { ...otherFields, brokers: [...brokers], plan: plan && { ...plan, steps } }
    },
    startBalancing: (call) => balance.start(call),
    pauseBalancing: (call) => balance.setPaused(call, true),
    resumeBalancing: (call) => balance.setPaused(call, false),
    describeSites: (call) => cluster.sites.describe(call),
    switchSite: (call, _, { site }) => cluster.sites.switch(call, site),
  }
}

function clusterAsJson(
  description: ClusterDescription,
  rates: ReadonlyMap<number, Rates | null>,
  name: string,
): Omit<Cluster, 'areProblemsHidden'> {
  const { clusterId, controllerId, brokerId, version, featureLevel, partitions, brokers, causes, notices } = description
  const controller = controllerId < 0 ? null : controllerId
  return {
    clusterId,
    name,
    brokerId,
    version,
    controllerId: controller,
    featureLevel,
    partitions,
    notices,
    ...(description.tolerance && { tolerance: description.tolerance }),
    ...(description.foundingId === '' ? {} : { foundingId: description.foundingId }),
    brokers: brokers.map((broker) => brokerAsJson(broker, controller, rates.get(broker.brokerId) ?? null)),
    problems: causes.map(({ sinceAtMs, ...problem }) => ({ ...problem, sinceAtMs: roundedOrNull(sinceAtMs) })),
    incidents: description.incidents.map((incident) => ({ ...incident, partitions: [...incident.partitions] })),
  }
}

function brokerAsJson(broker: BrokerDescription, controllerId: number | null, rates: Rates | null): Broker {
  const { brokerId, endpoint, report, assignedCount, unreachableSinceMs } = broker
  // Callers without permission to describe the cluster get no process, disk or traffic details.
  const hasDetails = report !== null && report.pid !== 0
  return {
    brokerId,
    host: endpoint?.host ?? null,
    port: endpoint?.port ?? null,
    rack: endpoint?.rack ?? '',
    hostName: broker.hostName,
    ...(broker.site !== '' && { site: broker.site, isStandby: broker.isStandby }),
    state: stateOf(broker),
    isDrained: broker.isDrained,
    isDecommissioning: broker.isDecommissioning,
    isController: brokerId === controllerId,
    version: report?.version ?? null,
    startedAtMs: hasDetails ? roundedOrNull(report.startedAtMs) : null,
    leaderCount: report?.leaderCount ?? null,
    replicaCount: assignedCount,
    logBytes: hasDetails ? report.logBytes : null,
    diskBytes: report?.disk?.totalBytes ?? null,
    diskFreeBytes: report?.disk?.freeBytes ?? null,
    bytesInPerSecond: hasDetails ? (rates?.bytesIn ?? null) : null,
    bytesOutPerSecond: hasDetails ? (rates?.bytesOut ?? null) : null,
    unreachableSinceAtMs: roundedOrNull(unreachableSinceMs),
  }
}

function stateOf({ isUp, isDrained, isDecommissioning, report }: BrokerDescription): Broker['state'] {
  if (!isUp || report === null) return 'unreachable'
  if (isDecommissioning) return 'decommissioning'
  return isDrained || report.isStopping ? 'draining' : 'running'
}

/** @param broker null when it has left the cluster. */
function changeAsJson(broker: BrokerDescription | null): BrokerChange {
  if (broker === null) return { state: 'removed', leaderCount: 0, replicaCount: 0, logBytes: 0 }
  const { report, assignedCount } = broker
  return {
    state: stateOf(broker),
    leaderCount: report?.leaderCount ?? null,
    replicaCount: assignedCount,
    logBytes: report?.logBytes ?? null,
  }
}

/** Rounds to whole milliseconds, because some hosts' clocks report fractions. */
export function roundedOrNull(timeMs: number | null): number | null {
  return timeMs === null ? null : Math.round(timeMs)
}

function historyHandlers({ services }: HandlerOptions) {
  const { minuteHistory, changes } = services.history
  return {
    readHistory: async (call, query): Promise<History> => {
      const history = await minuteHistory.read(call, query)
      const { endAtMs, recordsIn, bytesIn, bytesOut, writeP99Ms, lagMs, lagRecords } = history
      return {
        endAtMs,
        recordsInPerSecond: [...recordsIn],
        bytesInPerSecond: [...bytesIn],
        bytesOutPerSecond: [...bytesOut],
        writeP99Ms: [...writeP99Ms],
        lagMs: [...lagMs],
        lagRecords: [...lagRecords],
      }
    },
    listTrends: async (call, { topics, groups }) => {
      const trends = await minuteHistory.trends(call, parseNames('topics', topics), parseNames('groups', groups))
      const { endAtMs } = trends
      return { endAtMs, topics: toJsonObject(trends.topics), groups: toJsonObject(trends.groups) }
    },
    listChanges: async (call, { limit }) => {
      return { changes: (await changes.list(call, limit)).map((change) => ({ ...change, place: { ...change.place } })) }
    },
  } satisfies Partial<Handlers<ClusterOperations>>
}

/** Parses a comma-separated list of percent-encoded names. Errors: INVALID_REQUEST. */
function parseNames(parameter: string, text: string): string[] {
  try {
    return text === '' ? [] : text.split(',').map(decodeURIComponent)
  } catch {
    throw invalidField(
      parameter,
      `${parameter} has a % that is not followed by two hexadecimal digits: write it as %25`,
    )
  }
}

function toJsonObject(values: ReadonlyMap<string, MinuteValues>): Record<string, (number | null)[]> {
  return Object.fromEntries(Array.from(values, ([name, list]) => [name, [...list]]))
}
