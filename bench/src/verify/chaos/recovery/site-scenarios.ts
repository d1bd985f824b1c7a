/** Scenarios in which the active site is lost, the standby site is promoted, and the old site returns. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { faultsBetween } from '../network/link-rules.ts'
import { createState, verifyState } from './cluster-state.ts'
import type { Host } from './host.ts'
import { acceptLoss, assertExported, FENCED_STATUS, recover } from './lost-majority-scenarios.ts'
import { type RecordLedger, TOPIC } from './record-ledger.ts'
import { bucketUrlOf, follow, type RecoveryCluster, SITES, type SiteOptions } from './recovery-cluster.ts'
import { logBytes } from './segment-files.ts'

const SITE_LOST = 'The active site is lost'
const SITE_RETURNS = 'The old site returns'
const TIERED_TOPIC = 'clicks'

type Site = keyof typeof SITES

export const KILLED_SITES: SiteOptions = { network: 'secured', settings: { 'metadata.max.staleness.ms': '15000' } }
export const CUT_OFF_SITES: SiteOptions = { network: 'proxied', settings: { 'remote.storage.delete.delay.ms': '1000' } }

/**
 * The active site is killed under load, while one standby broker lags. By the time of the promotion, that broker has
 * restarted, and the others have stale metadata.
 */
export async function siteKilled(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  const clicks = await prepare(cluster)
  const standbys = hostsOf(cluster, 'B')
  const lagging = standbys.find((host) => existsSync(host.partitionDirectory(TOPIC, 0)))!
  const operated = standbys.find((host) => host !== lagging)!
  const replicatedCount = ledger.acknowledgedCount
  await ledger.writeDuring(async () => {
    await lagging.kill()
    const countBefore = ledger.acknowledgedCount
    await uploadClick(cluster.client, clicks)
    await cluster.until('writes are acknowledged', async () => ledger.acknowledgedCount > countBefore + 100)
    await Promise.all(hostsOf(cluster, 'A').map((host) => host.kill()))
  })
  await assertPrefixes(cluster)
  lagging.start()
  await untilLogged(cluster, [operated], /the metadata is stale/)
  await operated.kill('SIGTERM')
  const values = { SITE: 'B', IDS: SITES.A.join(','), FILE: operated.configPath }
  cluster.log(await follow(cluster, { heading: SITE_LOST, step: 3, alternative: 1 }, values))
  const plan = await recover(cluster, { heading: SITE_LOST, step: 4, alternative: 1 }, values)
  operated.start()
  const lostRecords = acceptLoss(cluster, ledger, plan)
  assert.ok(ledger.acknowledgedCount >= replicatedCount, 'the plan gave up records that the standby had')
  await verifyPromoted(cluster, ledger, clicks)

  for (const host of hostsOf(cluster, 'A')) host.start()
  const setAside = await rejoin(cluster)
  await assertExported(cluster, setAside, plan, lostRecords, { heading: SITE_RETURNS, step: 4 })
  await switchBack(cluster, ledger, clicks)
}

/** The active site is only cut off. It keeps writing until it reads the promotion's fence in the bucket. */
export async function siteCutOff(cluster: RecoveryCluster, ledger: RecordLedger): Promise<void> {
  const clicks = await prepare(cluster)
  cluster.proxy!.setRules(faultsBetween(SITES.A, SITES.B, { isRefused: true }))
  await using stranded = createClient({ bootstrap: cluster.broker(1).address, logger: SILENT_LOGGER })
  await cluster.waitForBrokers(SITES.A.length)
  await ledger.writeBatches(5)
  await uploadClick(stranded, clicks)
  await stranded.admin.createTopic({ name: 'unheard-of' })
  const values = { SITE: 'B', IDS: SITES.A.join(','), STANDBY: cluster.broker(4).address }
  assert.match(await follow(cluster, { heading: SITE_LOST, step: 3 }, values), /newer than the metadata/)
  const plan = await recover(cluster, { heading: SITE_LOST, step: 4 }, values)
  const lostRecords = acceptLoss(cluster, ledger, plan)
  assert.equal(plan.partitions.find(({ topic }) => topic === TIERED_TOPIC)?.bucket?.isSource, true)

  await untilLogged(cluster, hostsOf(cluster, 'A'), /fenced by a promotion or recovery \(according to .*\/fence\)/)
  cluster.proxy!.setRules([])
  const setAside = await rejoin(cluster)
  await verifyPromoted(cluster, ledger, clicks)
  assert.doesNotMatch(await cluster.run(['topic', 'list']), /unheard-of/)
  await assertExported(cluster, setAside, plan, lostRecords, { heading: SITE_RETURNS, step: 4 })
  await switchBack(cluster, ledger, clicks)
}

function hostsOf(cluster: RecoveryCluster, site: Site): Host[] {
  return SITES[site].map((brokerId) => cluster.broker(brokerId))
}

/** Creates all kinds of state, and waits until the standby site has them. Returns the values in the tiered topic. */
async function prepare(cluster: RecoveryCluster): Promise<string[]> {
  const { admin } = cluster.client
  await admin.createTopic({ name: TIERED_TOPIC, configs: { 'remote.storage.enable': 'true' } })
  const clicks: string[] = []
  await uploadClick(cluster.client, clicks)
  await createState(cluster)
  await cluster.until('the standby site has caught up', async () => {
    const { standby } = await admin.sites.describe()
    return standby?.lagBytes === 0 && standby.worstPartitions.length === 0
  })
  return clicks
}

/** Appends a value to the tiered topic and to `clicks`, and uploads it. */
async function uploadClick(client: Client, clicks: string[]): Promise<void> {
  await using producer = createProducer(client)
  const value = `click ${clicks.length}`
  await producer.send({ topic: TIERED_TOPIC, value })
  clicks.push(value)
  await client.admin.bucket.sync({ topic: TIERED_TOPIC })
}

function untilLogged(cluster: RecoveryCluster, hosts: readonly Host[], pattern: RegExp): Promise<void> {
  return cluster.until(`the brokers log ${pattern}`, async () => {
    const logs = await Promise.all(hosts.map(({ logPath }) => readFile(logPath, 'utf8')))
    return logs.every((log) => pattern.test(log))
  })
}

/** Checks that each log of the standby site, internal ones included, is a prefix of one in the active site. */
async function assertPrefixes(cluster: RecoveryCluster): Promise<void> {
  let comparedBytes = 0
  for (const standby of hostsOf(cluster, 'B')) {
    for (const name of await readdir(join(standby.dataDir, 'topics'))) {
      const read = ({ dataDir }: Host): Promise<Buffer> => logBytes(join(dataDir, 'topics', name))
      const copy = await read(standby)
      if (copy.length === 0) continue
      const originals = await Promise.all(hostsOf(cluster, 'A').map(read))
      const longest = originals.reduce((best, log) => (log.length > best.length ? log : best))
      // A replica of a tiered partition may begin where the bucket ends.
      const start = name === `${TIERED_TOPIC}-0` ? longest.indexOf(copy) : 0
      assert.ok(start >= 0, `${name} is not part of the active site's log`)
      // A leader sends a batch before it writes it, so the standby may also have a last one that was never acknowledged.
      const original = longest.subarray(start, start + copy.length)
      assert.ok(original.equals(copy.subarray(0, original.length)), `${name} is not a prefix`)
      comparedBytes += original.length
    }
  }
  assert.ok(comparedBytes > 0)
}

async function verifyPromoted(cluster: RecoveryCluster, ledger: RecordLedger, clicks: string[]): Promise<void> {
  await follow(cluster, { heading: SITE_LOST, step: 6 })
  await verifyActive(cluster, 'B', ledger, clicks)
  await verifyState(cluster)
  const [committed] = await cluster.client.admin.fetchOffsets('billing')
  await using consumer = createConsumer(cluster.client)
  for await (const { partition, offset } of await consumer.subscribe({
    group: 'billing',
    topics: [TOPIC],
    from: 'earliest',
  })) {
    if (partition !== committed!.partition) continue
    assert.equal(offset, committed!.offset, 'the group did not resume at its offset')
    break
  }
}

/** Checks that the site has all voters, accepts writes and uploads, and has every expected record. */
async function verifyActive(
  cluster: RecoveryCluster,
  site: Site,
  ledger: RecordLedger,
  clicks: string[],
): Promise<void> {
  const { admin } = cluster.client
  await cluster.until(`site ${site} has all voters`, async () => {
    const groups = (await admin.describePartitions({ includeInternal: true })).map(({ replicas }) =>
      replicas.filter(({ role }) => role !== 'learner'),
    )
    for (const voters of [...groups, (await admin.describeQuorum()).voters])
      assert.deepEqual(voters.map(({ brokerId }) => brokerId).sort(), SITES[site])
    return true
  })
  await ledger.writeBatches(5)
  await ledger.verify()
  await uploadClick(cluster.client, clicks)
  await using consumer = createConsumer(cluster.client)
  const values: string[] = []
  for await (const { value } of await consumer.assign({ topics: [TIERED_TOPIC], from: 'earliest', until: 'end' }))
    values.push(String(value))
  assert.deepEqual(values, clicks)
  await cluster.run(['bucket', 'verify', bucketUrlOf(cluster), '--deep'])
}

/** Waits until the brokers of site A are fenced, and makes them the standby. Returns where their data is set aside. */
async function rejoin(cluster: RecoveryCluster): Promise<string[]> {
  const directories: string[] = []
  for (const host of hostsOf(cluster, 'A')) {
    await cluster.until(`broker ${host.brokerId} exits`, async () => host.pid === undefined)
    assert.equal(await host.exited, FENCED_STATUS)
    const output = await follow(cluster, { heading: SITE_RETURNS, step: 2 }, { FILE: host.configPath }, [
      '--output',
      'json',
    ])
    directories.push(JSON.parse(output).brokers[0].setAside)
  }
  for (const host of hostsOf(cluster, 'A')) host.start()
  await cluster.waitForBrokers(cluster.brokers.length)
  cluster.log(await follow(cluster, { heading: SITE_RETURNS, step: 3 }))
  return directories
}

async function switchBack(cluster: RecoveryCluster, ledger: RecordLedger, clicks: string[]): Promise<void> {
  await follow(cluster, { heading: SITE_RETURNS, step: 5 }, { SITE: 'A' })
  await verifyActive(cluster, 'A', ledger, clicks)
}
