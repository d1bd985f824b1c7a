/**
 * `stratalog top`: shows cluster activity periodically, in place on a terminal, otherwise as one JSON object per line.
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
  /** Maximum number of topics, and of groups. */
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
 * After the first successful sample, continues on retriable errors, and shows them in interactive mode only. Throws
 * all other errors.
 */
async function refreshLoop(admin: AdminClient, options: TopOptions, signal: AbortSignal): Promise<void> {
  const { interval, rows, count = Number.POSITIVE_INFINITY, output } = options
  const isInteractive = output === 'table' && process.stdout.isTTY === true
  using screen = new LiveScreen(process.stdout)
  let before: ClusterSample | null = null
  for (let page = 1; !signal.aborted; page++) {
    try {
      const sample = await sampleCluster(admin, signal)
      const snapshot = snapshotOf(sample, before, rows)
      if (isInteractive) screen.draw(renderTop(snapshot, new Date(), null))
      else writeOutput(`${JSON.stringify({ atMs: Date.now(), ...snapshot })}\n`)
      before = sample
    } catch (error) {
      if (signal.aborted) return
      if (!isStratalogError(error) || !error.retriable || before === null) throw error
      const remark = `retrying: ${error.code}: ${error.message}`
      if (isInteractive) screen.draw(renderTop(snapshotOf(before, null, rows), new Date(), remark))
    }
    if (page >= count) return
    await delay(interval, signal).catch(() => undefined)
  }
}

async function sampleCluster(admin: AdminClient, signal: AbortSignal): Promise<ClusterSample> {
  const [cluster, partitions, { groups }] = await Promise.all([
    admin.describeCluster({ signal }),
    admin.describePartitions({}, { signal }),
    admin.listGroups({ signal, withProgress: true }),
  ])
  return { atMs: performance.now(), cluster, partitions, groups }
}
