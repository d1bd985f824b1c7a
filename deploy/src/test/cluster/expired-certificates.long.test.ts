/** Broker processes whose certificates expire while they run. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { resolveClusterAccess } from '../../cli/cluster/cluster-access.ts'
import type { ProcessCluster } from './process-cluster.ts'
import {
  attempt,
  BROKER_IDS,
  planSecured,
  securityPath,
  succeed,
  untilLeadersAre,
  writeCertificate,
} from './security-fixture.ts'

/** Long enough for a busy broker to load the certificate while it is still valid. */
const SHORT_VALIDITY_MS = 6000
const YEAR_MS = 365 * 86_400_000
/** Exceeds two intervals of the transfers to preferred leaders. */
const OBSERVATION_MS = 12_000

/** Starts a cluster, and a client whose connections to all brokers outlive their certificates. */
async function start(t: TestContext) {
  const cluster = await planSecured()
  t.after(() => cluster[Symbol.asyncDispose]())
  await cluster.deployAll()
  await succeed(cluster, ['topic', 'create', 'orders', '--partitions', '6'])
  await untilLeadersAre(cluster, BROKER_IDS)
  const access = resolveClusterAccess({ profile: securityPath(cluster, 'admin/client.env') }, {})
  const client = createClient(access)
  t.after(() => client.close())
  const epochs = async (): Promise<number[]> =>
    (await client.admin.describePartitions({})).map(({ leaderEpoch }) => leaderEpoch)
  let writtenCount = 0
  /** Writes to every partition and reads everything in a group, on new connections. */
  const assertServing = async (): Promise<void> => {
    for (let partition = 0; partition < 6; partition++) {
      await succeed(cluster, ['produce', 'orders', '--quiet', '--partition', String(partition)], { input: 'x\n' })
      writtenCount++
    }
    const group = ['--group', `group-${writtenCount}`, '--from', 'earliest']
    assert.equal(await succeed(cluster, ['consume', 'orders', '--quiet', ...group]), 'x\n'.repeat(writtenCount))
  }
  await assertServing()
  return { cluster, client, epochs, assertServing }
}

function install(cluster: ProcessCluster, brokerIds: readonly number[], validityMs: number): void {
  for (const brokerId of brokerIds) writeCertificate(cluster, brokerId, validityMs)
  for (const brokerId of brokerIds) cluster.broker(brokerId).reloadCertificates()
}

async function untilAllExpired(cluster: ProcessCluster): Promise<void> {
  await until(async () => (await attempt(cluster, ['topic', 'list', '--timeout', '2000'])).status !== 0)
}

test('a broker leads nothing from the expiry of its certificate until it has a new one', async (t) => {
  const { cluster, client, epochs, assertServing } = await start(t)
  const expiredId = (await client.admin.describeCluster()).controllerId!
  install(cluster, [expiredId], SHORT_VALIDITY_MS)
  await untilLeadersAre(
    cluster,
    BROKER_IDS.filter((id) => id !== expiredId),
  )
  await until(async () => ![null, expiredId].includes((await client.admin.describeCluster()).controllerId))
  const epochsAfterTransfer = await epochs()
  await assertServing()
  await delay(OBSERVATION_MS)
  assert.deepEqual(await epochs(), epochsAfterTransfer, 'no leadership returns to the preferred leader')
  assert.match((await attempt(cluster, ['cluster', 'health'])).text, /expired on/)

  install(cluster, [expiredId], YEAR_MS)
  await untilLeadersAre(cluster, BROKER_IDS)
  await assertServing()
  await succeed(cluster, ['cluster', 'health'])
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
  await untilLeadersAre(cluster, [2])
  await assertServing()
  install(cluster, [1, 3], YEAR_MS)
  await untilLeadersAre(cluster, BROKER_IDS)
  await assertServing()
})

test('brokers that were started with expired certificates recover when the files are renewed', async (t) => {
  const { cluster, assertServing } = await start(t)
  install(cluster, BROKER_IDS, SHORT_VALIDITY_MS)
  await untilAllExpired(cluster)
  await cluster.stop()
  const started = cluster.deployAll()
  const hasStarted = await Promise.race([started.then(() => true), delay(OBSERVATION_MS, false)])
  assert.equal(hasStarted, false, 'the brokers refuse each other')
  await succeed(cluster, ['security', 'issue', '--renew', '--dir', securityPath(cluster)])
  await started
  await succeed(cluster, ['cluster', 'ready', '--wait', '2m'])
  await assertServing()
})
