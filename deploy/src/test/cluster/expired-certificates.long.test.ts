/** Broker processes whose certificates expire while they run. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { resolveClusterAccess } from '../../cli/cluster/cluster-access.ts'
import { BROKER_IDS, SecuredCluster } from './secured-cluster.ts'

/** Long enough for a busy broker to load the certificate while it is still valid. */
const SHORT_VALIDITY_MS = 6000
const YEAR_MS = 365 * 86_400_000
/** Exceeds two intervals of the transfers to preferred leaders. */
const OBSERVATION_MS = 12_000

/** Starts a cluster, and a client whose connections to all brokers outlive their certificates. */
async function start(t: TestContext) {
  const cluster = await SecuredCluster.init()
  t.after(() => cluster[Symbol.asyncDispose]())
  await cluster.startAll()
  await cluster.succeed(['topic', 'create', 'orders', '--partitions', '6'])
  await cluster.untilLeadersAre(BROKER_IDS)
  const access = resolveClusterAccess({ profile: `${cluster.securityDir}/admin/client.env` }, {})
  const client = createClient(access)
  t.after(() => client.close())
  const epochs = async (): Promise<number[]> =>
    (await client.admin.describePartitions({})).map(({ leaderEpoch }) => leaderEpoch)
  let writtenCount = 0
  /** Writes to every partition and reads everything in a group, on new connections. */
  const assertServing = async (): Promise<void> => {
    for (let partition = 0; partition < 6; partition++) {
      await cluster.succeed(['produce', 'orders', '--quiet', '--partition', String(partition)], { input: 'x\n' })
      writtenCount++
    }
    const group = ['--group', `group-${writtenCount}`, '--from', 'earliest']
    assert.equal(await cluster.succeed(['consume', 'orders', '--quiet', ...group]), 'x\n'.repeat(writtenCount))
  }
  await assertServing()
  return { cluster, client, epochs, assertServing }
}

function install(cluster: SecuredCluster, brokerIds: readonly number[], validityMs: number): void {
  for (const brokerId of brokerIds) cluster.writeCertificate(brokerId, validityMs)
  for (const brokerId of brokerIds) cluster.reloadCertificates(brokerId)
}

async function untilAllExpired(cluster: SecuredCluster): Promise<void> {
  await until(async () => (await cluster.run(['topic', 'list', '--timeout', '2000'])).status !== 0)
}

test('a broker leads nothing from the expiry of its certificate until it has a new one', async (t) => {
  const { cluster, client, epochs, assertServing } = await start(t)
  const expiredId = (await client.admin.describeCluster()).controllerId!
  install(cluster, [expiredId], SHORT_VALIDITY_MS)
  await cluster.untilLeadersAre(BROKER_IDS.filter((id) => id !== expiredId))
  await until(async () => ![null, expiredId].includes((await client.admin.describeCluster()).controllerId))
  const epochsAfterTransfer = await epochs()
  await assertServing()
  await delay(OBSERVATION_MS)
  assert.deepEqual(await epochs(), epochsAfterTransfer, 'no leadership returns to the preferred leader')
  assert.match((await cluster.run(['cluster', 'health'])).text, /expired on/)

  install(cluster, [expiredId], YEAR_MS)
  await cluster.untilLeadersAre(BROKER_IDS)
  await assertServing()
  await cluster.succeed(['cluster', 'health'])
})

test('if all certificates expire, the first broker with a new one takes over', async (t) => {
  const { cluster, client, epochs, assertServing } = await start(t)
  await epochs()
  install(cluster, BROKER_IDS, SHORT_VALIDITY_MS)
  await untilAllExpired(cluster)
  await delay(OBSERVATION_MS / 2)
  const epochsAfterExpiry = await epochs()
  await delay(OBSERVATION_MS)
  assert.deepEqual(await epochs(), epochsAfterExpiry, 'leaderships do not circulate')
  assert.equal((await client.admin.describeCluster()).partitions.leaderless, 0)

  install(cluster, [2], YEAR_MS)
  await cluster.untilLeadersAre([2])
  await assertServing()
  install(cluster, [1, 3], YEAR_MS)
  await cluster.untilLeadersAre(BROKER_IDS)
  await assertServing()
})

test('brokers that were started with expired certificates recover when the files are renewed', async (t) => {
  const { cluster, assertServing } = await start(t)
  install(cluster, BROKER_IDS, SHORT_VALIDITY_MS)
  await untilAllExpired(cluster)
  await cluster.stopAll()
  const started = cluster.startAll()
  const hasStarted = await Promise.race([started.then(() => true), delay(OBSERVATION_MS, false)])
  assert.equal(hasStarted, false, 'the brokers refuse each other')
  await cluster.succeed(['security', 'issue', '--renew', '--dir', cluster.securityDir])
  await started
  await cluster.succeed(['cluster', 'ready', '--wait', '2m'])
  await assertServing()
})
