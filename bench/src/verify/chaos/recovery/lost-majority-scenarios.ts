/** Scenarios in which the controllers or some partitions lose their majority. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdir, rename } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { RecoveryPlan } from '@stratalog/client'
import { createState, verifyState } from './cluster-state.ts'
import type { Host } from './host.ts'
import { type AcknowledgedRecord, PARTITION_COUNT, type RecordLedger, TOPIC } from './record-ledger.ts'
import { follow, newHost, type Placeholders, type RecoveryCluster } from './recovery-cluster.ts'
import { type RunbookStep, runbookCommand } from './runbook.ts'
import { flipBit, segmentPaths, segmentsDigest } from './segment-files.ts'

const MAJORITY_LOST = 'A majority of the controllers is lost'
const BROKER_RETURNS = 'A lost broker returns'
const LEADERLESS = 'StratalogPartitionsLeaderless'
const JSON_OUTPUT = ['--output', 'json']
const OFFSETS_TOPIC = '__consumer_offsets'
const USAGE_STATUS = 2
export const FENCED_STATUS = 78

/** Two of three hosts are destroyed under load. The survivor keeps running. */
export async function twoHostsLost(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  await createState(cluster)
  const countBefore = ledger.acknowledgedCount
  await ledger.writeDuring(async () => {
    await cluster.until('writes are acknowledged', async () => ledger.acknowledgedCount > countBefore + 100)
    await Promise.all([1, 3].map((id) => cluster.broker(id).destroy()))
  })
  cluster.log(await follow(cluster, { heading: MAJORITY_LOST, step: 3 }))
  const plan = await recover(cluster, { heading: MAJORITY_LOST, step: 4 }, { IDS: '1,3' })
  assert.deepEqual(plan.lostBrokerIds, [1, 3])
  acceptLoss(cluster, ledger, plan)
  assert.ok(ledger.acknowledgedCount >= countBefore, 'the plan gave up records that all replicas had')
  await ledger.verify()
  await verifyState(cluster)
  await ledger.writeBatches(5)
  // One replacement reuses the id of a lost broker.
  const replacements = [await newHost(cluster, 1), await newHost(cluster, 4)]
  for (const host of replacements) startReplacement(cluster, host, 2)
  await waitUntilRestored(cluster)
  // The replacements must be able to restart without the survivor, although their settings name only that broker.
  await Promise.all([cluster.broker(2).destroy(), ...replacements.map((host) => host.kill())])
  for (const host of replacements) startReplacement(cluster, host, 2)
  await cluster.updateBootstrap()
  await cluster.waitForBrokers(2)
  await ledger.writeBatches(5)
  await ledger.verify()
  await cluster.client.admin.createTopic({ name: 'created-later', replicationFactor: 1 })
}

/**
 * Two of three hosts fail while the third is down, so that acknowledged records are lost. The recovery runs on the
 * survivor's data directory. Then both hosts return with their data, first while the survivor is down.
 */
export async function lostHostsReturn(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  await createState(cluster)
  const survivor = cluster.broker(3)
  const lostHosts = [cluster.broker(1), cluster.broker(2)]
  const keptCount = ledger.acknowledgedCount
  await survivor.kill()
  await ledger.writeBatches(5)
  await Promise.all(lostHosts.map((host) => host.kill()))
  await assertMistakesRefused(cluster, survivor, lostHosts[0]!)
  const values = { IDS: '1,2', FILE: survivor.configPath }
  cluster.log(await follow(cluster, { heading: MAJORITY_LOST, step: 3, alternative: 1 }, values))
  const plan = await recover(cluster, { heading: MAJORITY_LOST, step: 4, alternative: 1 }, values)
  const lostRecords = acceptLoss(cluster, ledger, plan)
  assert.equal(ledger.acknowledgedCount, keptCount)
  survivor.start()
  await cluster.waitForBrokers(1)
  await ledger.writeBatches(5)
  await verifyState(cluster)

  const digests = await Promise.all(lostHosts.map(({ dataDir }) => segmentsDigest(join(dataDir, 'topics'))))
  for (const [index, host] of lostHosts.entries()) {
    host.start()
    assert.equal(await host.exited, FENCED_STATUS)
    assert.equal(await segmentsDigest(join(host.dataDir, 'topics')), digests[index], 'a fenced broker changed its logs')
  }
  // Together they are a majority of the old controllers, and must not revive the old cluster.
  await survivor.kill('SIGTERM')
  for (const host of lostHosts) host.start()
  for (const host of lostHosts) assert.equal(await host.exited, FENCED_STATUS)
  survivor.start()

  await assertExported(cluster, [cluster.broker(1).dataDir], plan, lostRecords)
  for (const host of lostHosts) await rename(host.dataDir, `${host.dataDir}.fenced`)
  for (const { brokerId } of lostHosts) startReplacement(cluster, await newHost(cluster, brokerId), survivor.brokerId)
  await waitUntilRestored(cluster)
  await ledger.writeBatches(5)
  await ledger.verify()
}

/** Two of five hosts fail while the third replica of some partitions lags. One of them returns after the recovery. */
export async function partitionMajorityLost(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  for (let partition = 0; partition < PARTITION_COUNT; partition++)
    await cluster.run(['partition', 'move', TOPIC, String(partition), '--to', '4,5,3', '--wait'])
  await createState(cluster)
  const [lagging, returning, destroyed] = [cluster.broker(3), cluster.broker(4), cluster.broker(5)]
  await lagging.kill()
  await ledger.writeBatches(5)
  await Promise.all([returning.kill(), destroyed.destroy()])
  lagging.start()
  await cluster.waitForBrokers(3)
  assert.match(await follow(cluster, { heading: LEADERLESS, step: 1 }), /orders.* leaderless/)
  cluster.log(await follow(cluster, { heading: LEADERLESS, step: 4 }))
  const plan = await recover(cluster, { heading: LEADERLESS, step: 4, alternative: 1 }, { IDS: '4,5' })
  assert.equal(plan.controllers, null)
  const lostRecords = acceptLoss(cluster, ledger, plan)
  await ledger.writeBatches(5)
  await verifyState(cluster)

  returning.start()
  await cluster.waitForBrokers(4)
  await follow(cluster, { heading: LEADERLESS, step: 5 }, { ID: destroyed.brokerId }, ['--yes'])
  await cluster.run(['cluster', 'ready', '--wait', '3m'])
  const setAside = join(returning.dataDir, 'set-aside')
  const directories: string[] = []
  for (const name of await readdir(setAside)) {
    const partitions = await readdir(join(setAside, name, 'topics'))
    if (partitions.some((each) => each.startsWith(`${TOPIC}-`))) directories.push(join(setAside, name))
  }
  await assertExported(cluster, directories, plan, lostRecords)
  await ledger.verify()
}

/** Two of three hosts are destroyed, and the running survivor has corrupt batches that it has not detected. */
export async function survivorCorrupt(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  const { admin } = cluster.client
  const survivor = cluster.broker(3)
  for (let offset = 0; offset < 10; offset++)
    await admin.commitOffsets('billing', [{ topic: TOPIC, partition: 1, offset }])
  await cluster.run(['cluster', 'ready', '--wait', '3m'])
  const partitions = await admin.describePartitions({ topics: [OFFSETS_TOPIC] })
  const { partition } = partitions.toSorted((a, b) => b.logBytes - a.logBytes)[0]!
  await Promise.all([1, 2].map((id) => cluster.broker(id).destroy()))
  for (const directory of [
    survivor.partitionDirectory(TOPIC, 0),
    survivor.partitionDirectory(OFFSETS_TOPIC, partition),
  ])
    await flipBit((await segmentPaths(directory))[0]!, 0.25)

  const args = [...runbookCommand({ heading: MAJORITY_LOST, step: 4 }, { IDS: '1,2' }), '--yes']
  assert.match(
    await cluster.run(args, { expectedStatus: USAGE_STATUS }),
    /__consumer_offsets-\d would lose all records/,
  )
  await cluster.run([...args, '--allow-empty'])
  // The corrupt batch is in the first half of its partition.
  const { offset: startOffset } = ledger.acceptDeletionOfHalf(0)
  await admin.deleteRecords({ topic: TOPIC, partition: 0, beforeOffset: startOffset })
  await admin.commitOffsets('billing', [{ topic: TOPIC, partition: 1, offset: 1 }])
  for (const brokerId of [4, 5]) startReplacement(cluster, await newHost(cluster, brokerId), survivor.brokerId)
  await waitUntilRestored(cluster)
  await ledger.writeBatches(5)
  await ledger.verify()
}

/** Checks the guards against declaring a running broker lost, and against omitting a lost one. */
async function assertMistakesRefused(cluster: RecoveryCluster, survivor: Host, lost: Host): Promise<void> {
  const refusal = (...options: string[]): Promise<string> =>
    cluster.run(['cluster', 'recover', '--yes', '--config', survivor.configPath, ...options], {
      expectedStatus: USAGE_STATUS,
    })
  assert.match(await refusal('--lost', '1'), /broker 2 cannot be reached/)
  assert.match(await refusal('--lost', '1,2,3'), /names the surviving broker 3/)
  // A broker that requires TLS closes a plaintext connection like this.
  const { hostname, port } = new URL(`tcp://${lost.peerAddress}`)
  await using server = createServer((socket) => socket.destroy()).listen(Number(port), hostname)
  await once(server, 'listening')
  assert.match(await refusal(), /broker 1, whose peer port accepts connections/)
}

export async function recover(
  cluster: RecoveryCluster,
  step: RunbookStep,
  values: Placeholders,
): Promise<RecoveryPlan> {
  const { recovered, plan } = JSON.parse(await follow(cluster, step, values, ['--yes', ...JSON_OUTPUT]))
  assert.equal(recovered, true)
  return plan
}

export function acceptLoss(cluster: RecoveryCluster, ledger: RecordLedger, plan: RecoveryPlan): AcknowledgedRecord[] {
  const lost = ledger.acceptLoss(plan.partitions)
  cluster.log(`the plan keeps ${ledger.acknowledgedCount} acknowledged records and gives up ${lost.length}`)
  return lost
}

function startReplacement(cluster: RecoveryCluster, host: Host, survivorId: number): void {
  const values = { FILE: host.configPath, SURVIVOR: cluster.broker(survivorId).peerAddress }
  const args = runbookCommand({ heading: MAJORITY_LOST, step: 6 }, values)
  cluster.log(`$ stratalog ${args.join(' ')}`)
  host.start(args)
}

/** Checks that `cluster ready` returns only once every partition and the controllers have three replicas again. */
async function waitUntilRestored(cluster: RecoveryCluster): Promise<void> {
  const { admin } = cluster.client
  await follow(cluster, { heading: MAJORITY_LOST, step: 7 })
  for (const { topic, partition, replicas } of await admin.describePartitions({ includeInternal: true }))
    assert.equal(replicas.filter(({ role }) => role !== 'learner').length, 3, `voters of ${topic}-${partition}`)
  assert.equal((await admin.describeQuorum()).voters.length, 3, 'controllers')
}

/** Checks that the runbook's export finds every acknowledged record that the recovery gave up. */
export async function assertExported(
  cluster: RecoveryCluster,
  directories: readonly string[],
  plan: RecoveryPlan,
  lostRecords: readonly AcknowledgedRecord[],
  step: RunbookStep = { heading: BROKER_RETURNS, step: 1 },
): Promise<void> {
  assert.ok(lostRecords.length > 0)
  const exported = new Set<string>()
  for (const { partition, endOffset } of plan.partitions.filter(({ topic }) => topic === TOPIC)) {
    for (const directory of directories) {
      if (!(await readdir(join(directory, 'topics'))).includes(`${TOPIC}-${partition}`)) continue
      const values = { TOPIC, DATA: directory, N: partition, END: endOffset }
      const lines = (await follow(cluster, step, values)).match(/.+/g) ?? []
      for (const line of lines) exported.add(JSON.parse(line).value)
    }
  }
  assert.deepEqual(
    lostRecords.filter(({ value }) => !exported.has(value)),
    [],
  )
}
