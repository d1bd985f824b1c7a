/** HTTP handlers that describe and manage the cluster and its brokers. */
import type { Broker, BrokerChange, Cluster, ClusterOperations } from '@stratalog/proto/http-api'
import type { BrokerDescription, ClusterDescription } from '../../../service/cluster/cluster-api.ts'
import { CLUSTER } from '../../../service/request-context.ts'
import type { Rates } from '../../../service/statistics/traffic-rates.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

/** The history operations are in history.ts. */
type Operations = Omit<ClusterOperations, 'listChanges' | 'readHistory' | 'listTrends'>

export function clusterHandlers({ services, settings }: HandlerOptions): Handlers<Operations> {
  const { access, cluster, statistics } = services
  return {
    describeCluster: async (call) => {
      const areProblemsHidden = !access.allows(call, 'describe', 'cluster', CLUSTER)
      const [description, rates] = await Promise.all([cluster.describe(call), statistics.brokers()])
      return { ...clusterAsJson(description, rates, settings.clusterName), areProblemsHidden }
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
function roundedOrNull(timeMs: number | null): number | null {
  return timeMs === null ? null : Math.round(timeMs)
}
