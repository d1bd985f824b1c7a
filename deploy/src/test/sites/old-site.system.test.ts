/** A site that has decommissioned its standby brokers returns after they were promoted. */
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import type { TestBroker } from '@stratalog/broker/testing'
import { completes, until } from '@stratalog/test-support'
import { runProcess } from '../command-process.ts'
import { runCommand } from '../run-command.ts'
import { caughtUp, startSites } from './site-fixture.ts'

const peerAddressOf = ({ broker }: TestBroker): string => broker.config.settings['peer.listen']

test('the old site does not fence the promoted one, but is fenced by it and rejoins', async () => {
  let addresses = ''
  let refusalCount = 0
  await using cluster = await startSites({
    standbyCount: 2,
    settingsOf: () => ({ join: addresses }),
    dependenciesOf: () => ({
      aroundNetwork: (network) => {
        const requestAt = network.requestAt.bind(network)
        network.requestAt = (address, kind, ...rest) =>
          requestAt(address, kind, ...rest).catch((error) => {
            if (error.code === 'BROKER_DECOMMISSIONED' && kind.startsWith('register')) refusalCount++
            throw error
          })
        return network
      },
    }),
  })
  const [old, second, third] = cluster.brokers as [TestBroker, TestBroker, TestBroker]
  const decommission = async (id: string): Promise<string> =>
    (await cluster.run(['broker', 'decommission', id, '--wait', '--yes'], { site: 'A' })).stderr
  await caughtUp(cluster)
  await cluster.stop('B')
  assert.doesNotMatch(await decommission('2'), /removes the standby site/)
  assert.match(await decommission('3'), /removes the standby site B/)
  await cluster.stop('A')
  const settings = ['broker.site=B', `peer.listen=${peerAddressOf(second)}`, 'listen=127.0.0.1:0']
  const flags = ['--data', second.dataDir, ...settings.flatMap((each) => ['--set', each])]
  const starting = third.restart()
  const promotion = await runCommand(['site', 'promote', 'B', '--yes', '--lost', '1', ...flags])
  assert.equal(promotion.status, 0, promotion.stderr)
  await Promise.all([starting, second.restart()])
  const { voters } = await cluster.client.admin.describeQuorum()
  const [controller, other] = voters[0]!.brokerId === 2 ? [second, third] : [third, second]
  await cluster.stop('B')

  // Without its controller, a promoted broker tries to register with the old site.
  await old.restart()
  addresses = cluster.brokers.map(peerAddressOf).join(',')
  const registering = other.restart()
  await Promise.race([registering, until(() => refusalCount >= 2, 'the registration is repeated')])
  await Promise.all([registering, controller.restart()])

  const removal = old.restart().then(
    () => old.broker.removed,
    (error: unknown) => error,
  )
  assert.match(String(await completes(removal, 'the old site is fenced')), /was fenced .* site B is active/)
  await old.stop()
  const { status, stderr } = await runProcess([
    'broker',
    '--data',
    old.dataDir,
    '--set',
    'broker.site=A',
    '--set',
    'listen=127.0.0.1:0',
  ])
  assert.equal(status, 78)
  assert.match(
    stderr,
    /error: BROKER_DECOMMISSIONED: .*\nhint: After a promotion or recovery, run `stratalog site rejoin`/,
  )

  const further = join(old.dataDir, 'process-1001')
  const properties = await readFile(join(old.dataDir, 'meta.properties'), 'utf8')
  await mkdir(further)
  await writeFile(join(further, 'meta.properties'), properties.replace('broker.id=1', 'broker.id=1001'))
  await writeFile(join(further, 'fenced'), '')
  const rejoin = ['site', 'rejoin', '--data', old.dataDir, '--set', `join=${addresses}`]
  assert.match((await runCommand([...rejoin, '--set', 'broker.id=7'])).stderr, /belongs to broker 1, not to broker 7/)
  assert.match(String((await runCommand(rejoin)).stdout), /broker 1 will join.*broker 1001 is still fenced/s)
  await old.restart()
  await caughtUp(cluster)
})
