/** Lets a run last until its clients have done a given amount of work, however slow the machine is. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readHistory } from '../workload/history-file.ts'

const POLL_MS = 500
const DEADLINE_MS = 120_000

/** Resolves when the histories in `directory` have `count` committed transactions, or at the deadline. */
export async function awaitCommitted(directory: string, count: number): Promise<void> {
  const untilMs = performance.now() + DEADLINE_MS
  while ((await committedCount(directory)) < count && performance.now() < untilMs) await sleep(POLL_MS)
}

async function committedCount(directory: string): Promise<number> {
  let count = 0
  for (const name of await readdir(directory)) {
    for await (const event of readHistory(join(directory, name))) {
      if (event.kind === 'ended' && event.outcome === 'ok') count++
    }
  }
  return count
}
