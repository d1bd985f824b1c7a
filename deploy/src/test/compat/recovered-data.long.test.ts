/** One data directory of an earlier release is enough to recover its cluster, with every kind of state. */
import { execFile } from 'node:child_process'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { HOST, ProcessCluster } from '../cluster/process-cluster.ts'
import { ARCHIVES, bucketSettings, clockFlags, compare, extractArchive } from './archives.ts'
import { Cli } from './cli.ts'

const MAIN_PATH = join(import.meta.dirname, '../../main.ts')

for (const archive of readdirSync(ARCHIVES).filter((name) => !name.includes('moving'))) {
  test(archive, async () => {
    using directory = await extractArchive(archive)
    const nodeFlags = clockFlags(directory)
    const survivorDir = directory.join('data', 'broker-1')
    const listeners = ['--set', `listen=${HOST}:0`, '--set', `peer.listen=${HOST}:0`]
    const settings = bucketSettings(directory)
    const bucket = Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`])
    const command = ['cluster', 'recover', '--data', survivorDir, ...listeners, ...bucket, '--lost', '2,3', '--yes']
    const nodeArgs = ['--conditions=typescript-source', ...nodeFlags, MAIN_PATH]
    await promisify(execFile)(process.execPath, [...nodeArgs, ...command])

    // The replacements have the ids and settings of the lost brokers.
    for (const name of ['broker-2', 'broker-3']) rmSync(directory.join('data', name), { recursive: true })
    await using cluster = await ProcessCluster.plan({ directory: directory.join('data'), settings, nodeFlags })
    for (const brokerId of cluster.ids) await cluster.deploy(brokerId)
    await cluster.run(['cluster', 'ready', '--wait', '3m'])
    await compare(new Cli(cluster.bootstrap), directory.join('expected'))
  })
}
