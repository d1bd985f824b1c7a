/** Data of earlier releases opens and is raised to the current feature level, and clients see what they saw before. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { eventually } from '@stratalog/test-support'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { ARCHIVES, bucketSettings, clockFlags, compare, extractArchive } from './archives.ts'
import { Cli, linesOf } from './cli.ts'

async function withCluster(
  dataDir: string,
  flags: readonly string[],
  settings: Record<string, string>,
  use: (cli: Cli) => Promise<void>,
): Promise<void> {
  await using cluster = await ProcessCluster.plan({ directory: dataDir, settings, nodeFlags: flags })
  await cluster.deployAll()
  const cli = new Cli(cluster.bootstrap)
  // An archive with a bucket also has tables, whose missing files are a problem for `cluster health`.
  await ('remote.storage.url' in settings ? cli.run(['cluster', 'ready', '--wait', '2m']) : cli.awaitHealthy())
  await use(cli)
}

async function assertMoved(cli: Cli): Promise<void> {
  const status = await cli.run(['partition', 'status', 'orders-lz4', '0'])
  assert.match(status, /in sync: +2,3 of 2,3\nmoving to: +-\n/)
}

for (const archive of readdirSync(ARCHIVES)) {
  test(archive, async (t) => {
    using directory = await extractArchive(archive)
    const flags = clockFlags(directory)

    await t.test('the data opens unchanged at both feature levels, and its replay can be resumed', () =>
      withCluster(directory.join('data'), flags, bucketSettings(directory), async (cli) => {
        assert.equal(await cli.featureLevel(), 6)
        await compare(cli, directory.join('expected'))
        if (archive.includes('moving')) await eventually(() => assertMoved(cli), 60_000)
        await eventually(() => cli.run(['cluster', 'upgrade']))
        assert.equal(await cli.featureLevel(), 7)
        await compare(cli, directory.join('expected'))
        if (!existsSync(directory.join('replay'))) return
        const out = ['--out', directory.join('replay'), '--format', 'ndjson']
        await cli.run(['replay', 'orders-zstd', '--splits', '4', ...out, '--resume'])
      }),
    )

    if (!existsSync(directory.join('backup'))) return
    await t.test('the backup restores into an empty cluster', () =>
      withCluster(directory.join('restored'), flags, {}, async (cli) => {
        // The backups of earlier releases were made before the `native` records and the tiered topics existed.
        const hasAll = archive.startsWith('0.6.0')
        await cli.run(['restore', directory.join('backup'), ...(hasAll ? ['--no-remote-storage'] : [])])
        const ledger = linesOf(readFileSync(directory.join('expected', 'ledger.txt'), 'utf8'))
        assert.deepEqual(
          await cli.consume('ledger', '%o %v'),
          ledger.filter((line) => hasAll || !line.includes('native')),
        )
      }),
    )
  })
}
