/** Scenarios in which no majority of a partition's replicas is intact, but every batch has an intact copy. */
import assert from 'node:assert/strict'
import type { Host } from './host.ts'
import { PARTITION_COUNT, type RecordLedger, TOPIC } from './record-ledger.ts'
import { follow, newHost, type RecoveryCluster } from './recovery-cluster.ts'
import { flipBit, segmentPaths } from './segment-files.ts'

const BROKER_DOWN = 'StratalogBrokerDown'
const REPLICA_FAILED = 'StratalogReplicaFailed'

type RepairCheck = () => Promise<boolean>

/** One of three hosts is destroyed, and another restarts with a flipped bit in every partition. */
export async function hostLostAndBitFlipped(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  const corrupt = cluster.broker(2)
  await Promise.all([cluster.broker(1).destroy(), corrupt.kill()])
  const repairChecks = await flipInEveryPartition(corrupt, 0.5)
  corrupt.start()
  await cluster.waitForBrokers(2)
  await ledger.writeBatches(5)
  await ledger.verify()
  await waitForRepairs(cluster, repairChecks)

  assert.match(await follow(cluster, { heading: BROKER_DOWN, step: 1 }), /^ *1 .* unreachable/m)
  const replacement = await newHost(cluster, 4)
  replacement.start(['broker', '--config', replacement.configPath, '--set', `join=${corrupt.peerAddress}`])
  await cluster.waitForBrokers(3)
  await follow(cluster, { heading: BROKER_DOWN, step: 4 }, { ID: 1 }, ['--yes'])
  await follow(cluster, { heading: REPLICA_FAILED, step: 2 })
  await assertNotRebuilt(cluster, [2, 3])
  await ledger.verify()
}

/** A different batch of every partition is corrupt on each host: first after a crash of all, then while they run. */
export async function allReplicasCorrupt(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  const hosts = cluster.brokers
  const flipOnAllHosts = async (fraction: number): Promise<RepairCheck[]> =>
    (await Promise.all(hosts.map((host, index) => flipInEveryPartition(host, fraction + 0.25 * index)))).flat()

  await Promise.all(hosts.map((host) => host.kill()))
  const flippedWhileDown = await flipOnAllHosts(0.1)
  for (const host of hosts) host.start()
  await follow(cluster, { heading: REPLICA_FAILED, step: 2 })
  await ledger.verify()
  await ledger.writeBatches(5)
  await waitForRepairs(cluster, flippedWhileDown)

  const flippedWhileUp = await flipOnAllHosts(0.2)
  await ledger.verify()
  await waitForRepairs(cluster, flippedWhileUp)
  await follow(cluster, { heading: REPLICA_FAILED, step: 2 })
  await follow(cluster, { heading: REPLICA_FAILED, step: 1 })
  await assertNotRebuilt(cluster, [1, 2, 3])
  await ledger.writeBatches(5)
  await ledger.verify()
}

function flipInEveryPartition(host: Host, fraction: number): Promise<RepairCheck[]> {
  return Promise.all(
    Array.from({ length: PARTITION_COUNT }, async (_, partition) => {
      const [path] = await segmentPaths(host.partitionDirectory(TOPIC, partition))
      return await flipBit(path!, fraction)
    }),
  )
}

/** Corruption that no client reads is found by the scrub, which is made to run continuously instead of daily. */
async function waitForRepairs(cluster: RecoveryCluster, checks: readonly RepairCheck[]): Promise<void> {
  await cluster.run(['broker', 'config', '--set', 'log.scrub.interval.ms=500'])
  await cluster.until('every flipped bit is repaired', async () =>
    (await Promise.all(checks.map((isRepaired) => isRepaired()))).every(Boolean),
  )
  await cluster.run(['broker', 'config', '--unset', 'log.scrub.interval.ms'])
}

export async function assertNotRebuilt({ client }: RecoveryCluster, brokerIds: readonly number[]): Promise<void> {
  for (const { partition, replicas } of await client.admin.describePartitions({ topics: [TOPIC] })) {
    for (const { brokerId, generation } of replicas.filter((replica) => brokerIds.includes(replica.brokerId)))
      assert.equal(generation, 0, `the replica of partition ${partition} on broker ${brokerId} was rebuilt`)
  }
}
