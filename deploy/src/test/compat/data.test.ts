/**
 * Data of earlier releases opens, and clients see what they saw before.
 *
 * Each archive in `testdata/data` has the directories of three brokers that were stopped or killed (`data`), the results of
 * observations.ts on that release (`expected`), a finished replay (`replay`, `plan.json`), and since 0.2.0 a backup (`backup`).
 */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { extract } from 'tar'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'
import { TemporaryDirectory } from '../temporary-directory.ts'
import { Cli, linesOf } from './cli.ts'
import { OBSERVATIONS } from './observations.ts'

const ARCHIVES = join(import.meta.dirname, 'testdata', 'data')
const HOUR_MS = 3_600_000

/**
 * Node flags that set a broker's clock to an hour after the archive was written. With the real clock its offsets and records would
 * expire one day, and its schedules would fire.
 */
function clockFlags(directory: TemporaryDirectory): string[] {
  const { createdAtMs } = JSON.parse(readFileSync(directory.join('plan.json'), 'utf8')) as { createdAtMs: number }
  const script = `const now = Date.now; Date.now = () => now() + ${createdAtMs + HOUR_MS - Date.now()}`
  return [`--import=data:text/javascript,${encodeURIComponent(script)}`]
}

async function withCluster(dataDir: string, flags: readonly string[], use: (cli: Cli) => Promise<void>): Promise<void> {
  await using cluster = await DevCluster.start({ brokerCount: 3, dataDir, basePort: 0, nodeFlags: () => flags })
  const cli = new Cli(cluster.bootstrap)
  await cli.awaitHealthy()
  await use(cli)
}

async function compare(cli: Cli, expectedDir: string): Promise<void> {
  for (const name of readdirSync(expectedDir)) {
    const observe = OBSERVATIONS.get(name)
    assert.ok(observe !== undefined, `observations.ts has no query for ${name}`)
    const text = readFileSync(join(expectedDir, name), 'utf8')
    const observed = await observe(cli)
    if (name.endsWith('.json')) assert.deepEqual({ [name]: observed }, { [name]: JSON.parse(text) })
    else assert.deepEqual({ [name]: (observed as string[]).toSorted() }, { [name]: linesOf(text).sort() })
  }
}

for (const archive of readdirSync(ARCHIVES)) {
  test(archive, async (t) => {
    using directory = new TemporaryDirectory()
    await extract({ file: join(ARCHIVES, archive), cwd: directory.path, strict: true })
    const flags = clockFlags(directory)

    await t.test('the data opens unchanged, and its replay can be resumed', () =>
      withCluster(directory.join('data'), flags, async (cli) => {
        await compare(cli, directory.join('expected'))
        const out = ['--out', directory.join('replay'), '--format', 'ndjson']
        await cli.run(['replay', 'orders-zstd', '--splits', '4', ...out, '--resume'])
      }),
    )

    if (!existsSync(directory.join('backup'))) return
    await t.test('the backup restores into an empty cluster', () =>
      withCluster(directory.join('restored'), flags, async (cli) => {
        await cli.run(['restore', directory.join('backup')])
        // The `native` records were produced after the backup.
        const ledger = linesOf(readFileSync(directory.join('expected', 'ledger.txt'), 'utf8'))
        assert.deepEqual(
          await cli.consume('ledger', '%o %v'),
          ledger.filter((line) => !line.includes('native')),
        )
      }),
    )
  })
}
