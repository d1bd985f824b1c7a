/** `group describe --watch`: refreshes the description periodically, and continues after retriable errors. */

import { type Client, delay, type GroupDescription, isStratalogError, type StratalogError } from '@stratalog/client'
import { formatCount } from '@stratalog/proto'
import type { OutputFormat } from '../output/failure.ts'
import { LiveScreen } from '../output/live-screen.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { withGroupSuggestion } from './find-group.ts'
import { renderGroup } from './group-text.ts'

interface Snapshot {
  readonly group: GroupDescription
  /** When the snapshot was taken, in ms on the monotonic clock. */
  readonly atMs: number
}

/** Shows the group until the signal is aborted. Rejects on a non-retriable error, such as GROUP_ID_NOT_FOUND. */
export async function watchGroup(
  { admin }: Client,
  groupId: string,
  { interval: intervalMs, output }: { readonly interval: number; readonly output: OutputFormat },
  signal: AbortSignal,
): Promise<void> {
  using screen = new LiveScreen(process.stdout)
  let last: Snapshot | null = null
  for (;;) {
    try {
      const group = await withGroupSuggestion(admin, groupId, () => admin.describeGroup(groupId, { signal }))
      const snapshot = { group, atMs: performance.now() }
      if (output === 'table') screen.draw(renderPage(snapshot, last, null))
      else writeOutput(`${JSON.stringify(group)}\n`)
      last = snapshot
    } catch (error) {
      if (signal.aborted) return
      if (!isStratalogError(error) || !error.retriable) throw error
      if (output === 'table') screen.draw(last === null ? `${errorText(error)}\n` : renderPage(last, null, error))
    }
    try {
      await delay(intervalMs, signal)
    } catch {
      return
    }
  }
}

function renderPage(snapshot: Snapshot, before: Snapshot | null, error: StratalogError | null): string {
  const rate = before === null ? '-' : `${formatCount(commitRate(before, snapshot))} records/s committed`
  const pairs: [string, string][] = [['progress', error === null ? rate : errorText(error)]]
  return renderGroup(snapshot.group, Date.now(), pairs)
}

function errorText(error: StratalogError): string {
  return `retrying: ${error.code}: ${error.message}`
}

/** Records committed per second; a partition whose committed offset moved backwards counts as 0. */
function commitRate(before: Snapshot, after: Snapshot): number {
  const offsets = new Map(
    before.group.partitions.map((each) => [`${each.topic}-${each.partition}`, each.committedOffset]),
  )
  const records = after.group.partitions.reduce((sum, { topic, partition, committedOffset }) => {
    const from = offsets.get(`${topic}-${partition}`) ?? null
    return from === null || committedOffset === null ? sum : sum + Math.max(0, committedOffset - from)
  }, 0)
  return (records * 1000) / Math.max(1, after.atMs - before.atMs)
}
