/**
 * Releases memory left over from startup or load while the broker is idle: drops caches, collects garbage, and has
 * glibc return free pages to the kernel.
 *
 * By default glibc only trims the end of its heap, where some small block always remains, so 150 MB can stay
 * resident after a busy period. V8's optimizing compiler takes up 6 MB of Node's binary and stays resident once it has
 * been used, so it is disabled until there is load.
 *
 * Releasing memory pauses the main thread for 1 to 2 ms per MiB of live heap, once per idle period: 0.1 s with 2,000
 * partitions, and up to 0.5 s on busy CPUs.
 */
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { cFunction } from './c-library.ts'
import { setOptimizingCompilerEnabled } from './v8-flags.ts'

const CHECK_INTERVAL_MS = 1000
/** The highest event loop utilization that counts as idle. An idle broker has 0.005 to 0.03, depending on the host. */
const IDLE_UTILIZATION_MAX = 0.05
/** The lowest utilization that counts as load. The work of releasing memory stays below it; real load exceeds it. */
const BUSY_UTILIZATION_MIN = 0.2
/** Number of consecutive checks that must find the broker idle. */
const IDLE_CHECK_COUNT = 5
/** Memory is released only if the process has grown by this much since the last release. */
const GROWTH_BYTES_MIN = 32 * 1024 * 1024
/**
 * A larger heap is not collected, because the pause grows with the heap and no requests are served during it. A broker
 * with 10,000 partitions is close to this limit.
 */
const HEAP_BYTES_MAX = 320 * 1024 * 1024
/** After a longer pause, the heap size limit is lowered to half the current heap, to keep later pauses short. */
const PAUSE_MS_MAX = 500
/** Pause duration announced to other brokers. It has a margin because the machine may be busy by then. */
const ANNOUNCED_PAUSE_MS = 3 * PAUSE_MS_MAX
/**
 * Below this heap size V8's last-resort mode is used, which collects at least twice and releases 7 MB of reserved
 * pages.
 */
const SMALL_HEAP_BYTES_MAX = 32 * 1024 * 1024
/** The time to wait after a collection, because V8 frees collected buffers on another thread. */
const BUFFER_RELEASE_WAIT_MS = 1000

/** The share of a memory limit above which free pages are returned under load too. */
const NEAR_LIMIT_SHARE = 0.7

const loadMallocTrim = cFunction('int malloc_trim(size_t pad)')

/**
 * Starts a timer that releases memory whenever this process is idle. The timer does not keep the process alive.
 * @param prepare called before each pause with its maximum duration, to drop caches and announce the pause.
 */
export function releaseMemoryWhenIdle(prepare: (pauseMsMax: number) => void): void {
  let before = performance.eventLoopUtilization()
  let idleCount = 0
  let rssAfterLastRelease = 0
  let heapBytesMax = HEAP_BYTES_MAX
  const release = async (heapBytes: number): Promise<void> => {
    prepare(ANNOUNCED_PAUSE_MS)
    const startMs = performance.now()
    await collectGarbage({ type: 'major', flavor: heapBytes > SMALL_HEAP_BYTES_MAX ? 'regular' : 'last-resort' })
    if (performance.now() - startMs > PAUSE_MS_MAX) heapBytesMax = heapBytes / 2
    await sleep(BUFFER_RELEASE_WAIT_MS, undefined, { ref: false })
    // After a busy period the young generation has 134 MB. V8 shrinks it only in a collection that follows little
    // allocation.
    await collectGarbage({ type: 'minor' })
    await sleep(BUFFER_RELEASE_WAIT_MS, undefined, { ref: false })
    await returnFreePages()
    rssAfterLastRelease = process.memoryUsage.rss()
  }
  const check = (): void => {
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, before)
    before = now
    idleCount = utilization <= IDLE_UTILIZATION_MAX ? idleCount + 1 : 0
    if (idleCount === 1) setOptimizingCompilerEnabled(false)
    else if (utilization >= BUSY_UTILIZATION_MIN) setOptimizingCompilerEnabled(true)
    if (idleCount !== IDLE_CHECK_COUNT) return
    const { rss, heapUsed } = process.memoryUsage()
    if (rss > rssAfterLastRelease + GROWTH_BYTES_MIN && heapUsed <= heapBytesMax) void release(heapUsed)
  }
  setInterval(check, CHECK_INTERVAL_MS).unref()
}

/** Starts a timer that returns free pages while the process is near its limit. Each thread's arena retains some. */
export function returnFreePagesNear(limitBytes: number): void {
  setInterval(() => {
    if (process.memoryUsage.rss() > NEAR_LIMIT_SHARE * limitBytes) void returnFreePages()
  }, CHECK_INTERVAL_MS).unref()
}

/** Collects garbage in a separate task, so that no stack frame keeps garbage alive. */
async function collectGarbage(options: Pick<NodeJS.GCOptions, 'type' | 'flavor'>): Promise<void> {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as NonNullable<typeof globalThis.gc>
  await collect({ ...options, execution: 'async' })
}

/** Returns the C allocator's free pages to the kernel. Does nothing if the C library is not glibc. */
async function returnFreePages(): Promise<void> {
  if (process.platform !== 'linux') return
  const trim = await loadMallocTrim()
  trim?.call(0)
}
