/** `npm run bench -- standby`: the cost and the lag of a standby site. The method is in bench/README.md. */
import { spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command, InvalidArgumentError } from 'commander'
import type { BenchCluster } from '../../verify/chaos/broker/bench-cluster.ts'
import { percentile } from '../results/statistics.ts'
import { lagMsOf, logBytesOf, type Sender, senderOf, startMeasured, waitForStandby } from './measured-topic.ts'
import { SiteLink } from './site-link.ts'

interface Flags {
  readonly roundTrip: number
  readonly rate: number
  readonly seconds: number
  readonly out: string
}

/** Without and with a standby site. */
type Pair<T> = readonly [T, T]

const P99_RATIO_MAX = 1.1
const LAG_MS_MAX = 1000
const LINK_RATIO_MAX = 1.25
const LAG_INTERVAL_MS = 250

export function standbyCommand(): Command {
  return new Command('standby')
    .description('measure write latency, lag and link traffic with a standby site; exit with status 1 beyond a limit')
    .option('--round-trip <ms>', 'round trip between the sites', parsePositive, 80)
    .option('--rate <n>', 'records per second for each cluster', parsePositive, 200)
    .option('--seconds <n>', 'duration of each latency measurement', parsePositive, 80)
    .option('--out <dir>', 'directory for broker data', join(import.meta.dirname, '../../../out/standby'))
    .action(run)
}

async function run(flags: Flags): Promise<void> {
  // The command repeats itself in a new network namespace, which has no address yet.
  if (Object.keys(networkInterfaces()).length > 0) {
    const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
    const { status, error } = spawnSync('unshare', ['--net', ...command], { stdio: 'inherit' })
    if (error !== undefined) throw error
    process.exitCode = status ?? 1
    return
  }
  await mkdir(flags.out, { recursive: true })
  const directory = await mkdtemp(join(flags.out, 'run-'))
  await measure(flags, directory)
  await rm(directory, { recursive: true })
}

async function measure({ roundTrip, rate, seconds }: Flags, directory: string): Promise<void> {
  using link = await SiteLink.create(roundTrip)
  await using plain = await startMeasured(join(directory, 'plain'), 9400, null)
  await using sites = await startMeasured(join(directory, 'sites'), 9500, link)
  const senders = [senderOf(plain), senderOf(sites)] as const
  await applyLoad(senders, rate, seconds / 3)
  await waitForStandby(sites)
  console.log('| measure | result | limit |\n| --- | --- | --- |')

  const start = { linkBytes: link.sentBytes(), logBytes: await logBytesOf(sites) }
  reportLatency('up', await applyLoad(senders, rate, seconds))
  await waitForStandby(sites)
  const steadyRatio = (link.sentBytes() - start.linkBytes) / ((await logBytesOf(sites)) - start.logBytes)
  report('link bytes per log byte, steady', steadyRatio, LINK_RATIO_MAX)

  // Status requests would burden only one cluster, so the lag has a phase of its own.
  const [lagsMs] = await Promise.all([sampleLag(sites, seconds / 4), applyLoad(senders, rate, seconds / 4)])
  report(`greatest lag in ms (median ${percentile(lagsMs, 0.5)})`, Math.max(...lagsMs), LAG_MS_MAX)
  await waitForStandby(sites)

  const replicatedBytes = await logBytesOf(sites)
  link.setUp(false)
  reportLatency('down', await applyLoad(senders, rate, seconds))
  const backlogBytes = (await logBytesOf(sites)) - replicatedBytes
  const restored = { linkBytes: link.sentBytes(), atMs: performance.now() }
  link.setUp(true)
  await waitForStandby(sites)
  const catchUp = `${(backlogBytes / 1e6).toFixed(1)} MB in ${((performance.now() - restored.atMs) / 1000).toFixed(1)} s`
  const catchUpRatio = (link.sentBytes() - restored.linkBytes) / backlogBytes
  report(`link bytes per log byte, catching up ${catchUp}`, catchUpRatio, LINK_RATIO_MAX)
}

/** Sends records at Poisson-distributed times, and returns their latencies in ms. */
async function applyLoad(senders: Pair<Sender>, rate: number, seconds: number): Promise<Pair<number[]>> {
  const latenciesMs: Pair<number[]> = [[], []]
  const sends: Promise<unknown>[] = []
  const errors: unknown[] = []
  const meanGapMs = 1000 / (senders.length * rate)
  const endMs = performance.now() + seconds * 1000
  for (let dueMs = performance.now(); dueMs < endMs; dueMs += meanGapMs * -Math.log(1 - Math.random())) {
    while (performance.now() < dueMs) await sleep(Math.max(1, dueMs - performance.now()))
    const index = Math.random() < 0.5 ? 0 : 1
    const record = (): number => latenciesMs[index].push(performance.now() - dueMs)
    sends.push(senders[index]().then(record, (error: unknown) => errors.push(error)))
  }
  await Promise.all(sends)
  if (errors.length > 0) throw errors[0]
  return latenciesMs
}

async function sampleLag(cluster: BenchCluster, seconds: number): Promise<number[]> {
  const lagsMs: number[] = []
  const endMs = performance.now() + seconds * 1000
  while (performance.now() < endMs) {
    await sleep(LAG_INTERVAL_MS)
    lagsMs.push(await lagMsOf(cluster))
  }
  return lagsMs
}

function reportLatency(linkState: string, [plainMs, sitesMs]: Pair<number[]>): void {
  const text = (ms: number[]): string => `${percentile(ms, 0.5).toFixed(1)} / ${percentile(ms, 0.99).toFixed(1)} ms`
  const name = `write p99 ratio, link ${linkState} (p50 / p99: ${text(sitesMs)}; without a standby ${text(plainMs)})`
  report(name, percentile(sitesMs, 0.99) / percentile(plainMs, 0.99), P99_RATIO_MAX)
}

function report(name: string, value: number, limit: number): void {
  console.log(`| ${name} | ${Number(value.toFixed(2))} | ${limit} |`)
  if (!(value <= limit)) process.exitCode = 1
}

function parsePositive(text: string): number {
  const value = Number(text)
  if (!Number.isFinite(value) || value <= 0) throw new InvalidArgumentError('expected a positive number')
  return value
}
