/** A single host with several disks loses the first, which has the broker that founded its cluster. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { reservePorts } from '@stratalog/broker/free-ports'
import { eventually, temporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { runProcess } from '../command-process.ts'
import { runCommand } from '../run-command.ts'

async function hostWith(t: TestContext, diskCount: number) {
  const { ports, release } = await reservePorts(2, '127.0.0.1', diskCount)
  t.after(release)
  const [dataDir = '', ...others] = Array.from({ length: diskCount }, () => temporaryDirectory(t))
  const bootstrap = `127.0.0.1:${ports[0]}`
  const settings = {
    'peer.listen': `127.0.0.1:${ports[1]}`,
    'broker.processes': String(diskCount),
    'data.extra.dirs': others.join(','),
  }
  const logPath = `${temporaryDirectory(t)}/log`
  return {
    flags: [
      '--data',
      dataDir,
      ...Object.entries({ ...settings, listen: bootstrap }).flatMap((pair) => ['--set', pair.join('=')]),
    ],
    loseFirstDisk: () => rmSync(dataDir, { recursive: true }),
    async start(): Promise<AsyncDisposable> {
      const service = await BrokerProcess.start({
        brokerId: 1,
        dataDir,
        host: '127.0.0.1',
        port: ports[0]!,
        logPath,
        settings,
      })
      return { [Symbol.asyncDispose]: () => service.stop() }
    },
    async run(command: string, input = ''): Promise<string> {
      const { status, stdout, stderr } = await runCommand(command.split(' '), { bootstrap, input })
      assert.equal(status, 0, stderr)
      return String(stdout)
    },
  }
}

for (const diskCount of [2, 3]) {
  const needsRecovery = diskCount === 2
  test(`a host with ${diskCount} disks keeps its records ${needsRecovery ? 'through a' : 'without a'} recovery`, async (t) => {
    const host = await hostWith(t, diskCount)
    const isTolerant = (): Promise<unknown> =>
      eventually(async () => assert.match(await host.run('cluster health'), new RegExp(`of: ${diskCount - 2} broker`)))
    {
      await using _ = await host.start()
      await host.run('topic create orders --partitions 2')
      await host.run('produce orders', 'kept\n')
      await isTolerant()
    }
    host.loseFirstDisk()
    if (needsRecovery) {
      await assert.rejects(host.start(), { code: 'DATA_DIRECTORY_MISMATCH', hint: /cluster recover/ })
      const { status, stderr } = await runProcess(['cluster', 'recover', '--yes', ...host.flags])
      assert.equal(status, 0, stderr)
    }
    await using _ = await host.start()
    await isTolerant()
    assert.match(await host.run('consume orders --from earliest --count 1'), /kept/)
  })
}
