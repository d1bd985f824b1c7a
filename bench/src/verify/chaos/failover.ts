/**
 * Measures how long a partition is unavailable for writes: repeatedly kills leaders and transfers leadership while a
 * producer sends a value every millisecond.
 */
import { mkdir, rm } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { percentile } from '../../perf/results/statistics.ts'
import { type ChaosCluster, startChaosCluster } from './broker/chaos-cluster.ts'
import { waitForHealth } from './broker/cluster-health.ts'
import { renderGaps } from './gap-histogram.ts'
import { Probe } from './workload/probe.ts'

export interface FailoverOptions {
  /** Number of leader kills. The same number of leadership transfers is made. */
  readonly rounds: number
  readonly brokerCount: number
  readonly directory: string
  readonly log: (line: string) => void
}

const TOPIC = 'probe'
const PARTITION = { topic: TOPIC, partition: 0 }
const HEALTH_TIMEOUT_MS = 60_000
/** How long writes are observed after a kill and after a transfer, ms. */
const KILL_WINDOW_MS = 4000
const TRANSFER_WINDOW_MS = 1000
/** Highest allowed p99 of the write outage ("gap") after a leader failure and after a planned transfer, ms. */
const KILL_TARGET_MS = 300
const TRANSFER_TARGET_MS = 50

/** @returns the exit status: 0 if both limits are met */
export async function runFailover(options: FailoverOptions): Promise<number> {
  const { directory, brokerCount, rounds, log } = options
  await rm(directory, { recursive: true, force: true })
  await mkdir(directory, { recursive: true })
  await using cluster = await startChaosCluster({ brokerCount, directory, hasProxy: false })
  const { admin } = cluster.client
  await admin.createTopic({ name: TOPIC, partitionCount: 1, replicationFactor: Math.min(3, brokerCount) })
  await waitForHealth(cluster, [PARTITION], HEALTH_TIMEOUT_MS)
  const probe = new Probe(cluster.bootstrap, PARTITION)
  try {
    await sleep(TRANSFER_WINDOW_MS)
    const baseline: ObservationWindow[] = []
    for (let round = 0; round < rounds; round++)
      baseline.push(await observeWindow(probe, TRANSFER_WINDOW_MS, async () => {}))
    log(renderGaps('baseline without faults', gapsOf(baseline)))
    const transfers: ObservationWindow[] = []
    if (brokerCount > 1) {
      for (let round = 0; round < rounds; round++) {
        transfers.push(await observeWindow(probe, TRANSFER_WINDOW_MS, () => transferLeadership(cluster)))
      }
    }
    const kills: ObservationWindow[] = []
    for (let round = 0; round < rounds; round++) {
      const leader = cluster.broker((await cluster.leaderOf(TOPIC, 0)) ?? 1)
      kills.push(await observeWindow(probe, KILL_WINDOW_MS, () => leader.kill()))
      await leader.start()
      await waitForHealth(cluster, [PARTITION], HEALTH_TIMEOUT_MS)
      log(`kill ${round + 1} of broker ${leader.brokerId}: ${kills.at(-1)!.gapMs.toFixed(0)} ms`)
    }
    return printSummary(transfers, kills, probe.counts, log)
  } finally {
    await probe.stop()
  }
}

type ObservationWindow = ReturnType<Probe['takeGap']>

function gapsOf(windows: readonly ObservationWindow[]): number[] {
  return windows.map(({ gapMs }) => gapMs)
}

async function observeWindow(probe: Probe, windowMs: number, event: () => Promise<void>): Promise<ObservationWindow> {
  probe.takeGap()
  await event()
  await sleep(windowMs)
  return probe.takeGap()
}

/** Transfers leadership to the replica with the next broker id. */
async function transferLeadership(cluster: ChaosCluster): Promise<void> {
  const leader = (await cluster.leaderOf(TOPIC, 0)) ?? 1
  const followers = cluster.ids.filter((brokerId) => brokerId !== leader)
  const to = followers.find((brokerId) => brokerId > leader) ?? followers[0]!
  await cluster.client.admin.transferLeader(TOPIC, 0, to, { timeoutMs: 10_000 })
}

function printSummary(
  transfers: readonly ObservationWindow[],
  kills: readonly ObservationWindow[],
  counts: Readonly<Record<string, number>>,
  log: (line: string) => void,
): number {
  if (transfers.length > 0) log(renderGaps('planned transfers', gapsOf(transfers)))
  log(renderGaps('leader failures', gapsOf(kills)))
  const transferErrors = transfers.flatMap(({ errorCodes }) => errorCodes)
  const killErrors = kills.flatMap(({ errorCodes }) => errorCodes)
  log(
    `values: ${JSON.stringify(counts)}; failed in transfers ${transferErrors.length}, in leader failures ${killErrors.length}`,
  )
  const areTargetsMet =
    percentile(gapsOf(kills), 0.99) <= KILL_TARGET_MS &&
    (transfers.length === 0 || percentile(gapsOf(transfers), 0.99) <= TRANSFER_TARGET_MS) &&
    transferErrors.length === 0
  log(
    areTargetsMet
      ? 'the targets are met'
      : `MISSED a target: leader failures ${KILL_TARGET_MS} ms, transfers ${TRANSFER_TARGET_MS} ms and no error`,
  )
  return areTargetsMet ? 0 : 1
}
