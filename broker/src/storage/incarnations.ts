/**
 * Gives an id to each *run* (incarnation), that is, each start of a broker on a data directory. The ids let the cluster
 * detect that a directory was restored from a backup.
 *
 * Each start generates a random id, stores it and registers it with the cluster. The directory must contain the last
 * registered id; a restored backup lacks it. A counter would not work, because a backup that is started repeatedly can
 * reach a higher count than the original. A restore goes undetected only if no running broker has seen a start that
 * came after the backup was taken.
 */
import { invariant } from '@stratalog/proto'
import type { KeyValueStore, StoreOperation } from './key-value-store.ts'

const KEY = 'local/runs'
const RUN_ID_BYTES = 6
/**
 * Number of ids kept. Another broker's metadata may lag by up to this many restarts and still recognize this broker.
 */
const RUN_COUNT_MAX = 64

/**
 * Generates and stores the id of this start. Durable when it resolves. Errors: store errors.
 * @returns the ids of the most recent starts, ending with this one.
 */
export async function newIncarnation(store: KeyValueStore, randomBytes: (count: number) => Buffer): Promise<string[]> {
  const runs = withNewRun(await storedRuns(store), randomBytes)
  await store.batch([runsRow(runs)], { sync: true })
  return runs
}

/** The ids of the most recent starts, oldest first. Errors: store errors. */
export async function storedRuns(store: KeyValueStore): Promise<string[]> {
  const row = await store.get(KEY)
  const runs: unknown = row === null ? [] : JSON.parse(row.toString())
  invariant(
    Array.isArray(runs) && runs.every((run) => typeof run === 'string'),
    'the stored incarnation ids must be strings',
  )
  return runs
}

export function withNewRun(earlier: readonly string[], randomBytes: (count: number) => Buffer): string[] {
  return [...earlier.slice(1 - RUN_COUNT_MAX), randomBytes(RUN_ID_BYTES).toString('hex')]
}

export function runsRow(runs: readonly string[]): StoreOperation {
  return { kind: 'put', key: KEY, value: Buffer.from(JSON.stringify(runs)) }
}
