/**
 * `stratalog top`: shows cluster activity periodically. On a terminal it redraws the screen; otherwise it prints one
 * JSON object per line.
 */

import { type AdminClient, delay, isStratalogError } from '@stratalog/client'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { LiveScreen } from '../output/live-screen.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type ClusterSample, snapshotOf } from './snapshot.ts'
import { renderTop } from './top-page.ts'

interface TopOptions extends ClusterOptions {
  /** Refresh interval in ms. */
  readonly interval: number
  /** Maximum number of rows in the topic table and in the group table. */
  readonly rows: number
  /** Number of refreshes before exiting; `undefined` = until Ctrl-C. */
  readonly count?: number
}

export async function runTop(options: TopOptions): Promise<void> {
  const shutdown = new ShutdownSignal()
  try {
    await withClient(options, ({ admin }) => refreshLoop(admin, options, shutdown.signal))
  } finally {
    shutdown.release()
  }
}

/**
 * Samples and prints the cluster at each interval. After the first successful sample, a retriable error does not stop
 * the loop, and is shown only on a terminal. All other errors are thrown.
 */
async function refreshLoop(admin: AdminClient, options: TopOptions, signal: AbortSignal): Promise<void> {
  const { interval, rows, count = Number.POSITIVE_INFINITY, output } = options
  const isInteractive = output === 'table' && process.stdout.isTTY === true
  using screen = new LiveScreen(process.stdout)
  let previousSample: ClusterSample | null = null
  for (let refreshCount = 1; !signal.aborted; refreshCount++) {
    try {
      const sample = await sampleCluster(admin, signal)
      const snapshot = snapshotOf(sample, previousSample, rows)
      if (isInteractive) screen.draw(renderTop(snapshot, new Date(), null))
      else writeOutput(`${JSON.stringify({ atMs: Date.now(), ...snapshot })}\n`)
      previousSample = sample
    } catch (error) {
      if (signal.aborted) return
      if (!isStratalogError(error) || !error.retriable || previousSample === null) throw error
      const remark = `retrying: ${error.code}: ${error.message}`
      if (isInteractive) screen.draw(renderTop(snapshotOf(previousSample, null, rows), new Date(), remark))
    }
    if (refreshCount >= count) return
    await delay(interval, signal).catch(() => undefined)
  }
}

async function sampleCluster(admin: AdminClient, signal: AbortSignal): Promise<ClusterSample> {
  const [cluster, partitions, { groups }] = await Promise.all([
    admin.describeCluster({ signal }),
    admin.describePartitions({}, { signal }),
    admin.listGroups({ signal, withProgress: true, retryTimeoutMs: 0 }),
  ])
  return { atMs: performance.now(), cluster, partitions, groups }
}
