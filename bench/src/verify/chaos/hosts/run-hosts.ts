/** The scenario `hosts`: the workload and the checks of `chaos`, on three hosts with two broker processes each. */

import type { BenchCluster } from '../broker/bench-cluster.ts'
import { waitForHealth } from '../broker/cluster-health.ts'
import { FaultRun, type FaultRunOptions } from '../fault-run.ts'
import { type FaultContext, type FaultKind, injectKill, injectPause, pick } from '../nemesis/fault.ts'
import { type ClientLoad, PARTITIONS } from '../produce-consume.ts'
import { runCli } from '../recovery/cli-process.ts'
import type { ChaosReport } from '../report.ts'
import { ChaosRun } from '../run-chaos.ts'
import { HOST_COUNT, type HostService, PROCESS_COUNT, startHostServices } from './host-service.ts'

type Context = FaultContext<BenchCluster<HostService>>

const UPGRADE_HEALTH_TIMEOUT_MS = 180_000
const NOTHING_TO_END = async (): Promise<void> => {}

const serviceIn = ({ cluster, random }: Context): HostService => pick(random, cluster.brokers)

function fault(text: string, holdMsMax: number, begin: FaultKind<Context>['begin']): FaultKind<Context> {
  return { text, holdMsMin: holdMsMax / 4, holdMsMax, begin }
}

export const HOST_FAULTS: Readonly<Record<string, FaultKind<Context>>> = {
  'kill-process': fault('kill -9 of one broker, which its host restarts', 2000, async ({ cluster, random }) => {
    const brokerId = pick(random, cluster.ids)
    cluster.broker(brokerId).signal('SIGKILL', [brokerId])
    return { detail: `broker ${brokerId}`, end: NOTHING_TO_END }
  }),
  'kill-supervisor': fault("kill -9 of a host's parent process alone", 2000, async (context) => {
    const { name, host } = serviceIn(context)
    await host.kill()
    return { detail: name, end: NOTHING_TO_END }
  }),
  'kill-host': fault('kill -9 of all processes of a host', 8000, (context) => injectKill(serviceIn(context))),
  'pause-host': fault('SIGSTOP of all brokers of a host', 6000, async (context) => injectPause(serviceIn(context))),
  'kill-hosts': fault('kill -9 of all hosts', 1000, ({ cluster }) => injectKill(...cluster.brokers)),
  'lose-host': {
    ...fault('a host is killed, and returns with empty disks', 8000, async (context) => {
      const service = serviceIn(context)
      await service.destroy()
      return { detail: service.name, end: () => service.start() }
    }),
    destroysData: true,
  },
  'rolling-restart': fault('`broker restart --host` for each host', 400, async ({ cluster, partitions }) => {
    for (const { name, host } of cluster.brokers) {
      await waitForHealth(cluster, partitions, UPGRADE_HEALTH_TIMEOUT_MS)
      const args = ['broker', 'restart', '--host', name, '--', 'kill', String(host.pid)]
      const { status, stderr } = await runCli(args, cluster.bootstrap)
      if (status !== 0) throw new Error(`the restart of ${name} has failed: ${stderr}`)
    }
    return { detail: 'all hosts', end: NOTHING_TO_END }
  }),
}

export async function runHosts(given: FaultRunOptions & ClientLoad): Promise<ChaosReport> {
  const options = { ...given, brokerCount: HOST_COUNT * PROCESS_COUNT }
  const names = options.faults ?? Object.keys(HOST_FAULTS)
  const unknown = names.find((name) => !Object.hasOwn(HOST_FAULTS, name))
  if (unknown !== undefined) throw new Error(`the scenario hosts has no fault ${unknown}`)
  await using run = await FaultRun.startWith(options, PARTITIONS, () => startHostServices(options.directory))
  await waitForHealth(run.cluster, [], options.healthTimeoutMs)
  const checkedKinds = Object.entries(HOST_FAULTS).map(([name, kind]): [string, FaultKind<Context>] => {
    return [name, { ...kind, begin: (context) => checkPlacement(context).then(() => kind.begin(context)) }]
  })
  return await new ChaosRun(options, run).run({
    names,
    kinds: Object.fromEntries(checkedKinds),
    contextOf: (each) => each,
  })
}

/** A partition that cannot be described now is checked before another fault. */
async function checkPlacement({ cluster }: Context): Promise<void> {
  const partitions = await cluster.client.admin.describePartitions({ includeInternal: true }).catch(() => [])
  for (const { topic, partition, replicas, targetReplicas } of partitions) {
    const hosts = new Set(replicas.map(({ brokerId }) => cluster.broker(brokerId)))
    if (targetReplicas.length === 0 && hosts.size < replicas.length) {
      throw new Error(`${topic}-${partition} has two replicas on one host`)
    }
  }
}
