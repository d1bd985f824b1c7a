/** Keeps a test run going until its clients have committed enough transactions, even on a slow machine. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readHistory } from '../workload/history-file.ts'

const POLL_MS = 500
const TIMEOUT_MS = 120_000

/** Resolves when the histories in `directory` have `count` committed transactions, or after the timeout. */
export async function awaitCommitted(directory: string, count: number): Promise<void> {
  const untilMs = performance.now() + TIMEOUT_MS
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
