/**
 * Benchmarks delayed jobs on a running cluster. It enqueues jobs whose due times are spread evenly over several
 * minutes, processes them, and reports their lateness, duplicate deliveries and the brokers' memory use:
 *
 *     npm run node -- bench/src/perf/work-queues/delays.ts --bootstrap 127.0.0.1:9400 --jobs 1000000 --minutes 10
 */
import { setTimeout as delay } from 'node:timers/promises'
import { createClient, createQueue } from '@stratalog/consumer'
import { Command, InvalidArgumentError } from 'commander'
import { noiseBetween, readCpuTimes } from '../host-usage/cpu-times.ts'
import { percentile } from '../results/statistics.ts'

interface DueJob {
  readonly number: number
  readonly dueMs: number
}

const JOBS_PER_PUT = 250
const CONCURRENT_PUTS = 4
const MEMORY_REPORT_INTERVAL_MS = 15_000
const MIB = 1024 * 1024

const { bootstrap, jobs, minutes, lead } = new Command('delays')
  .requiredOption('--bootstrap <host:port>', 'a broker of the cluster')
  .option('--jobs <n>', 'number of jobs', parsePositiveNumber, 1_000_000)
  .option('--minutes <n>', 'period over which the jobs become due', parsePositiveNumber, 10)
  .option('--lead <seconds>', 'time until the first job is due; all must be put by then', parsePositiveNumber, 120)
  .parse()
  .opts<{ readonly bootstrap: string; readonly jobs: number; readonly minutes: number; readonly lead: number }>()

await using client = createClient({ bootstrap, requestTimeoutMs: 60_000 })
await using queue = createQueue<DueJob>(client, `delays-${Date.now()}`)
const firstDueMs = Date.now() + lead * 1000
const dueIntervalMs = (minutes * 60_000 * JOBS_PER_PUT) / jobs

await putAll()
if (Date.now() > firstDueMs) throw new Error(`not all jobs were enqueued after ${lead} s: allow more time with --lead`)
console.log(`${jobs} jobs are put; the first is due in ${Math.round((firstDueMs - Date.now()) / 1000)} s`)
const stopMemoryWatch = new AbortController()
const memoryWatch = watchMemory(stopMemoryWatch.signal)
const cpuTimes = readCpuTimes()
const { latenessMs, earlyCount, repeatedCount } = await processAll()
const noise = noiseBetween(cpuTimes, readCpuTimes())
stopMemoryWatch.abort()
await memoryWatch
const latenessAt = (quantile: number): string => `${Math.round(percentile(latenessMs, quantile))} ms`
console.log(`late by ${latenessAt(0.5)} (median), ${latenessAt(0.99)} (p99), ${latenessAt(1)} (at most)`)
if (noise !== null) console.log(`CPU steal: ${Math.round(noise.stealShare * 100)} %`)
console.log(`${earlyCount} early, ${repeatedCount} more than once`)
process.exitCode = earlyCount + repeatedCount === 0 ? 0 : 1

async function putAll(): Promise<void> {
  let next = 0
  const put = async (): Promise<void> => {
    while (next < jobs) {
      const first = next
      next += JOBS_PER_PUT
      const dueMs = Math.round(firstDueMs + (first / JOBS_PER_PUT) * dueIntervalMs)
      const values = Array.from({ length: Math.min(JOBS_PER_PUT, jobs - first) }, (_, i) => ({
        number: first + i,
        dueMs,
      }))
      await queue.putMany(values, { at: new Date(dueMs) })
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_PUTS }, put))
}

async function processAll() {
  const seen = new Uint8Array(jobs)
  const latenessMs: number[] = []
  const stop = new AbortController()
  let [earlyCount, repeatedCount] = [0, 0]
  await queue.run({
    concurrency: 1000,
    signal: stop.signal,
    handler: ({ value: { number, dueMs } }) => {
      const lateMs = Date.now() - dueMs
      if (lateMs < 0) earlyCount++
      if (seen[number] === 1) repeatedCount++
      else latenessMs.push(lateMs)
      seen[number] = 1
      if (latenessMs.length === jobs) stop.abort()
    },
  })
  return { latenessMs, earlyCount, repeatedCount }
}

async function watchMemory(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const { hosts } = await client.admin.describeHosts()
    const { scheduled } = await queue.stats()
    const memory = hosts.map(
      ({ brokerId, processMemoryBytes }) => `${brokerId}: ${Math.round(processMemoryBytes / MIB)}`,
    )
    console.log(`${new Date().toISOString()}  ${scheduled} scheduled; broker memory in MiB: ${memory.join(', ')}`)
    await delay(MEMORY_REPORT_INTERVAL_MS, undefined, { signal }).catch(() => undefined)
  }
}

function parsePositiveNumber(text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new InvalidArgumentError('It must be a number above 0.')
  return value
}
