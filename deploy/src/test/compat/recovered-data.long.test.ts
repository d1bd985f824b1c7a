/** One data directory of an earlier release is enough to recover its cluster, with every kind of state. */
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { planDevCluster } from '../../cli/cluster/dev-topology.ts'
import { ARCHIVES, bucketSettings, clockFlags, compare, extractArchive } from './archives.ts'
import { Cli } from './cli.ts'

const MAIN_PATH = join(import.meta.dirname, '../../main.ts')
const HOST = '127.0.0.1'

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
    const brokers: BrokerProcess[] = []
    try {
      for (const broker of await planDevCluster({ brokerCount: 3, basePort: 0, host: HOST })) {
        const dataDir = broker.brokerId === 1 ? survivorDir : directory.join(`replacement-${broker.brokerId}`)
        brokers.push(
          await BrokerProcess.start({
            ...broker,
            host: HOST,
            settings: { ...broker.settings, ...settings },
            dataDir,
            logPath: `${dataDir}.log`,
            nodeFlags,
          }),
        )
      }
      const cli = new Cli(brokers.map(({ address }) => address).join(','))
      await cli.run(['cluster', 'ready', '--wait', '3m'])
      await compare(cli, directory.join('expected'))
    } finally {
      await Promise.all(brokers.map((broker) => broker.stop()))
    }
  })
}
