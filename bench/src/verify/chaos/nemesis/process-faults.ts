/** Faults of broker processes: kills, pauses, shutdowns and power cuts, of single brokers or of all. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import { pollUntilHealthy } from '../broker/cluster-health.ts'
import {
  type ActiveFault,
  type FaultContext,
  type FaultKind,
  injectKill,
  injectPause,
  injectStop,
  pick,
  randomLeader,
  rollingRestart,
  shuffled,
} from './fault.ts'

const DEFAULT_DURATION = { holdMsMin: 500, holdMsMax: 6000 } as const
/** Maximum wait for the cluster to recover after each broker of a rolling restart. */
const RECOVERY_TIMEOUT_MS = 30_000

export const PROCESS_FAULTS = {
  kill: {
    ...DEFAULT_DURATION,
    text: 'kill -9 of a broker, started again later',
    begin: ({ cluster, random }) => injectKill(pick(random, cluster.brokers)),
  },
  'kill-leader': {
    ...DEFAULT_DURATION,
    text: 'kill -9 of the leader of a partition',
    begin: async (context) => injectKill(await randomLeader(context)),
  },
  'kill-twice': {
    ...DEFAULT_DURATION,
    text: 'kill -9 of a broker, and again while it restarts',
    holdMsMax: 1500,
    begin: async ({ cluster, random }) => {
      const broker = pick(random, cluster.brokers)
      await broker.kill()
      const starting = broker.start().catch(() => {})
      await sleep(100 + random() * 900)
      const active = await injectKill(broker)
      await starting
      return active
    },
  },
  'kill-all': {
    ...DEFAULT_DURATION,
    text: 'kill -9 of all brokers simultaneously',
    holdMsMax: 2000,
    begin: ({ cluster }) => injectKill(...cluster.brokers),
  },
  'power-loss': {
    ...DEFAULT_DURATION,
    text: 'the power of all brokers fails: unsynced bytes dropped, the last write torn',
    holdMsMax: 1000,
    begin: powerLoss,
  },
  pause: {
    ...DEFAULT_DURATION,
    text: 'SIGSTOP of the leader of a partition, past the election timeout',
    holdMsMin: 2000,
    begin: async (context) => injectPause(await randomLeader(context)),
  },
  hiccup: {
    ...DEFAULT_DURATION,
    text: 'SIGSTOP of a broker about as long as an election takes',
    holdMsMin: 300,
    holdMsMax: 1500,
    begin: async ({ cluster, random }) => injectPause(pick(random, cluster.brokers)),
  },
  'pause-two': {
    text: 'SIGSTOP of two brokers, resumed one after another',
    brokersMin: 3,
    holdMsMin: 1500,
    holdMsMax: 4000,
    begin: async ({ cluster, random }) => {
      const [first, second] = shuffled(random, cluster.brokers) as [ChaosBroker, ChaosBroker]
      const active = injectPause(first, second)
      const end = async (): Promise<void> => {
        first.resume()
        await sleep(500)
        second.resume()
      }
      return { ...active, end }
    },
  },
  stop: {
    ...DEFAULT_DURATION,
    text: 'SIGTERM of a broker, started again later',
    begin: async (context) => injectStop(await randomLeader(context)),
  },
  'rolling-restart': {
    text: 'every broker stopped and started in turn',
    holdMsMin: 0,
    holdMsMax: 500,
    begin: ({ cluster, partitions, random }) =>
      rollingRestart(shuffled(random, cluster.brokers), () =>
        pollUntilHealthy(cluster, partitions, RECOVERY_TIMEOUT_MS),
      ),
  },
} as const satisfies Record<string, FaultKind>

async function powerLoss({ cluster, random }: FaultContext): Promise<ActiveFault> {
  const seeds = cluster.brokers.map(() => Math.floor(random() * 2 ** 32))
  const reports = await Promise.all(cluster.brokers.map((broker, index) => broker.losePower(seeds[index]!)))
  const lossDescriptions = reports.map((report, index) => {
    if (report === null) return `broker ${index + 1} had already exited`
    const { lostBytes, tornPaths, undoneNameCount } = report
    return `broker ${index + 1}: ${lostBytes} bytes lost, ${tornPaths.length} torn, ${undoneNameCount} directory changes undone`
  })
  const end = async (): Promise<void> => {
    await Promise.all(cluster.brokers.map((broker) => broker.start()))
  }
  return { detail: lossDescriptions.join('; '), end }
}

/** Faults that must cause data loss, to show that the suite detects it. They run only when requested by name. */
export const DATA_LOSS_FAULTS = {
  'lying-power-loss': {
    text: 'as power-loss, after a period in which syncs had no effect',
    holdMsMin: 0,
    holdMsMax: 0,
    begin: async (context) => {
      const { brokers } = context.cluster
      for (const broker of brokers) await broker.setDiskFaults({ syncLies: true })
      await sleep(4000)
      const active = await powerLoss({ ...context, random: () => 0 })
      const end = async (): Promise<void> => {
        for (const broker of brokers) await broker.setDiskFaults({})
        await active.end()
      }
      return { ...active, end }
    },
  },
} as const satisfies Record<string, FaultKind>
