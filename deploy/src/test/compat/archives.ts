/**
 * The archived data of earlier releases.
 *
 * Each archive in `testdata/data` has the directories of three brokers (`data`), the results of observations.ts on that
 * release (`expected`) and its date (`plan.json`). Its name gives their state:
 * - `stopped` or `killed`: with a finished replay (`replay`), since 0.2.0 a backup (`backup`), and since 0.3.0 a bucket
 *   (`bucket`). They lack the files of their tables, which name a fixed location;
 * - `moving`: the same data, still at its feature level, which 0.5.0 left during a move of orders-lz4-0;
 * - `grown`: the same data, which 0.6.0 raised to level 5. It then added the compacted topics `grown`, `same` and
 *   `chosen` (with another partitioner), partitions to the first, and their backup (`grown-backup`);
 * - `power-cut`: acknowledged records are only in the journals.
 *
 * Those of 0.6.0 continue `0.5.0-stopped` at level 6, with that level's features. The killed brokers left their journals.
 */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { TemporaryDirectory } from '@stratalog/test-support'
import { extract } from 'tar'
import { type Cli, linesOf } from './cli.ts'
import { OBSERVATIONS } from './observations.ts'

export const ARCHIVES: string = join(import.meta.dirname, 'testdata', 'data')
const HOUR_MS = 3_600_000

export async function extractArchive(name: string): Promise<TemporaryDirectory> {
  const directory = new TemporaryDirectory()
  // A journal consists mostly of zeros.
  await extract({ file: join(ARCHIVES, name), cwd: directory.path, strict: true, maxDecompressionRatio: 100_000 })
  return directory
}

/**
 * Node flags that set a broker's clock to an hour after the archive was written. With the real clock its offsets and records would
 * expire one day, and its schedules would fire.
 */
export function clockFlags(directory: TemporaryDirectory): string[] {
  const { createdAtMs } = JSON.parse(readFileSync(directory.join('plan.json'), 'utf8')) as { createdAtMs: number }
  const script = `const now = Date.now; Date.now = () => now() + ${createdAtMs + HOUR_MS - Date.now()}`
  return [`--import=data:text/javascript,${encodeURIComponent(script)}`]
}

export function bucketSettings(directory: TemporaryDirectory): Record<string, string> {
  const path = directory.join('bucket')
  return existsSync(path) ? { 'remote.storage.url': pathToFileURL(path).href } : {}
}

/** Asserts that clients observe what they did on the earlier release. */
export async function compare(cli: Cli, expectedDir: string): Promise<void> {
  for (const name of readdirSync(expectedDir)) {
    const observe = OBSERVATIONS.get(name)
    assert.ok(observe !== undefined, `observations.ts has no query for ${name}`)
    const text = readFileSync(join(expectedDir, name), 'utf8')
    const observed = await observe(cli)
    if (name.endsWith('.json')) assert.deepEqual({ [name]: observed }, { [name]: JSON.parse(text) })
    else assert.deepEqual({ [name]: (observed as string[]).toSorted() }, { [name]: linesOf(text).sort() })
  }
}
