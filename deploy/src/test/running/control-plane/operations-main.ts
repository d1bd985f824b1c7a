/**
 * Performs routine operations on the chart against a real control plane. Runs as root in its own network, mount and PID
 * namespaces: `operations-main.ts SETUP`, where SETUP is JSON.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { until } from '@stratalog/test-support'
import { runCommand } from '../../run-command.ts'
import { START_MS } from '../sandbox.ts'
import { ControlPlane } from './control-plane.ts'
import type { Image } from './images.ts'
import { Kubelet } from './kubelet.ts'
import { Release } from './release.ts'

export interface Setup {
  readonly directory: string
  /** By name, such as `stratalog:0.6.0`. */
  readonly images: Readonly<Record<string, Image>>
  readonly previousChart: string
}

const MISTYPED = ['settings.topic.defaults.retension.ms=1000']
const { directory, images, previousChart }: Setup = JSON.parse(process.argv[2]!)

async function installWithLatePod(release: Release, kubelet: Kubelet): Promise<void> {
  kubelet.pending.add('stratalog-0')
  await release.install()
  for (const id of [1, 2]) await release.waitForPod(id)
  await release.startWriting()
  await assert.rejects(
    release.upgrade(['settings.log.level=debug']),
    /would stop stratalog-2 while stratalog-0 runs no/,
  )
  kubelet.pending.clear()
  await release.waitForRollout(3)
  await cli(release, 'cluster ready --wait 3m')

  await assert.rejects(release.upgrade(['storage.size=200Gi']), /storage must stay at size 100Gi/)
  await assert.rejects(release.upgrade(['maintenance=true', 'replicas=1', 'controllers=1']), /cannot shrink below 3/)
  await assert.rejects(release.upgrade(['fullnameOverride=kafka']), /set fullnameOverride=stratalog/)
  await assert.rejects(release.upgrade(['security.enabled=true']), /security.migrationStep/)
  await release.upgrade(['maintenance=true'])
  await release.evict(0)
  await assert.rejects(release.upgrade(['settings.log.level=debug']), /first end the maintenance/)
  await release.upgrade()
  await release.waitForRollout(3)
}

async function upgradeAndMaintain(release: Release): Promise<void> {
  await release.install([], previousChart)
  await release.waitForRollout(3)
  await release.startWriting()
  await release.upgrade()
  await release.waitForRollout(3)
  await cli(release, 'cluster upgrade')

  let evictedUid = ''
  for (const id of [0, 1, 2]) evictedUid = await release.evict(id)
  await release.waitForPod(2, evictedUid)

  const { uid } = (await release.pod(1))!.metadata
  await release.run('kubectl delete pvc data-stratalog-1 --wait=false')
  await release.run('kubectl delete pod stratalog-1')
  await release.waitForPod(1, uid)
  await release.waitForPod(0, await release.evict(0))

  await assert.rejects(release.upgrade(MISTYPED), /did you mean topic.defaults.retention.ms/)
  await release.waitForPod(0, await release.evict(0))
  await release.run('helm rollback stratalog')
  await release.waitForRollout(3)
}

/**
 * Without the check, pod 2 fails. Pod 0 is then lost too, which no budget prevents, and must return with its settings.
 * Finally, all pods stop and start.
 */
async function overrideAndRollBack(release: Release): Promise<void> {
  await release.install()
  await release.waitForRollout(3)
  await release.startWriting()
  for (const revert of [() => release.run('helm rollback stratalog'), () => release.upgrade()]) {
    const { uid } = (await release.pod(2))!.metadata
    await release.upgrade(MISTYPED, '--no-hooks')
    const logs = (): Promise<string> => release.run('kubectl logs stratalog-2').catch(String)
    await until(
      async () => (await release.pod(2))?.metadata.uid !== uid && /retension/.test(await logs()),
      'the failure',
      START_MS,
    )
    const oldPod = (await release.pod(0))!.metadata
    release.expectsOutage = true
    await release.run('kubectl delete pod stratalog-0')
    await release.waitForPod(0, oldPod.uid)
    release.expectsOutage = false
    await revert()
    await release.waitForRollout(3)
  }
  release.expectsOutage = true
  await release.upgrade(['replicas=0'])
  await release.run('kubectl wait pods --all --for=delete --timeout=3m')
  await assert.rejects(release.upgrade(['replicas=1', 'controllers=1']), /keep replicas at 3/)
  await release.upgrade()
  await release.waitForRollout(3)
}

async function scale(release: Release): Promise<void> {
  await release.install(['replicas=1', 'controllers=1'])
  await release.waitForRollout(1)
  await release.startWriting()
  await assert.rejects(release.upgrade(['replicas=3', 'controllers=1']), /need controllers=3/)
  await release.upgrade(['replicas=5'])
  await release.waitForRollout(5)
  await assert.rejects(release.run('helm rollback stratalog'), /rollback is refused: a cluster cannot shrink below 3/)
  await release.run('helm rollback stratalog 2')
  const refusal = await release.upgrade().then(() => assert.fail('two brokers were removed'), String)
  await cli(
    release,
    /kubectl exec .* -- stratalog (broker decommission 3 4 [\w -]+)/.exec(refusal)?.[1] ?? assert.fail(refusal),
  )
  await release.upgrade()
  await release.waitForRollout(3)
  await assert.rejects(release.upgrade(['replicas=4']), /kubectl delete pvc .* data-stratalog-3/)
  await cli(release, 'cluster ready --wait 3m')
}

async function cli({ bootstrap }: Release, words: string): Promise<void> {
  const { status, stderr } = await runCommand([...words.split(' '), '--bootstrap', bootstrap])
  assert.equal(status, 0, stderr)
}

using plane = await ControlPlane.start(join(directory, 'control-plane'))
using kubelet = new Kubelet(plane, images, directory)
void kubelet.run()
const scenarios: Record<string, (release: Release) => Promise<void>> = {
  'late-pod': (release) => installWithLatePod(release, kubelet),
  upgrade: upgradeAndMaintain,
  override: overrideAndRollBack,
  scaling: scale,
}
for (const [name, perform] of Object.entries(scenarios)) {
  const release = new Release(plane, kubelet, name)
  await perform(release)
  const { checkedStopCount, longestWriteMs } = release
  console.log(
    `${name}: ${await release.finish()} records, ${checkedStopCount} stops, longest write ${longestWriteMs} ms`,
  )
}
process.exit(0)
