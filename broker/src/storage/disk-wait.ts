/** Notices when a broker's writes wait for its disk, as they do at the IOPS or throughput limit of a volume. */

import { readFileSync } from 'node:fs'
import { BROKER_NOTICES } from '@stratalog/proto'
import type { EventLog } from '../runtime/event-log.ts'

/** Totals since the broker's start. */
export interface DiskWaitSample {
  readonly syncCount: number
  /** The sum of the syncs' durations. */
  readonly syncMs: number
  /** The CPU time of the event loop. Its utilization would include the time for which the disk blocks it. */
  readonly busyMs: number
  /** The time for which the host's average core was busy; 0 if unknown. */
  readonly hostBusyMs: number
}

export const DISK_WAIT_INTERVAL_MS = 30_000
/** A volume within its limits takes 1 to 5 ms. */
const SLOW_SYNC_MS = 15
/** A busier event loop or host delays the completion of syncs, so only much slower ones point to the disk. */
const BUSY_SHARE_MAX = 0.8
const BUSY_SLOW_SYNC_MS = 200

export class DiskWait {
  readonly #logger: Pick<EventLog, 'info' | 'warn'>
  #previous: DiskWaitSample
  #notices: readonly string[] = []

  constructor(first: DiskWaitSample, logger: Pick<EventLog, 'info' | 'warn'>) {
    this.#previous = first
    this.#logger = logger
  }

  get notices(): readonly string[] {
    return this.#notices
  }

  /** Call it every {@link DISK_WAIT_INTERVAL_MS}. */
  add(sample: DiskWaitSample): void {
    const previous = this.#previous
    this.#previous = sample
    const syncMs = sample.syncMs - previous.syncMs
    const syncCount = sample.syncCount - previous.syncCount
    const averageMs = Math.round(syncMs / syncCount)
    const busyMs = Math.max(sample.busyMs - previous.busyMs, sample.hostBusyMs - previous.hostBusyMs)
    const isBusy = busyMs > BUSY_SHARE_MAX * DISK_WAIT_INTERVAL_MS
    // Occasional slow syncs do not count: their durations must add up to half of the interval.
    const isWaiting = averageMs >= (isBusy ? BUSY_SLOW_SYNC_MS : SLOW_SYNC_MS) && syncMs >= DISK_WAIT_INTERVAL_MS / 2
    const wasWaiting = this.#notices.length > 0
    const perSecond = Math.ceil((1000 * syncCount) / DISK_WAIT_INTERVAL_MS)
    const text = `${BROKER_NOTICES['disk-wait']}: a sync takes ${averageMs} ms on average, at ${perSecond} per second. Check its IOPS and throughput limits; see docs/sizing.md`
    this.#notices = isWaiting ? [text] : []
    if (isWaiting && !wasWaiting) this.#logger.warn({ averageMs }, text)
    else if (wasWaiting && !isWaiting) this.#logger.info({}, 'writes no longer wait for the disk')
  }
}

/** See {@link DiskWaitSample.busyMs}. */
export function readBusyMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** See {@link DiskWaitSample.hostBusyMs}. */
export function readHostBusyMs(): number {
  try {
    const [total = '', ...cores] = readFileSync('/proc/stat', 'latin1').match(/^cpu.*$/gm) ?? []
    // The first three columns are user, nice and system time, in hundredths of a second.
    const [user = 0, nice = 0, system = 0] = total.split(/ +/).slice(1).map(Number)
    return (10 * (user + nice + system)) / Math.max(1, cores.length)
  } catch {
    return 0
  }
}
