/** A topic on three broker processes, optionally with a standby broker across a link. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { createProducer } from '@stratalog/producer'
import { BenchCluster } from '../../verify/chaos/broker/bench-cluster.ts'
import { ChaosBroker } from '../../verify/chaos/broker/chaos-broker.ts'
import { FAR_HOST, NEAR_HOST, type SiteLink } from './site-link.ts'

const TOPIC = 'measured'
const PARTITION_COUNT = 6
const ACTIVE_IDS = [1, 2, 3]
const STANDBY_ID = 4
const PEER_PORT_OFFSET = 10
const TIMEOUT_MS = 120_000
const RECORD_BYTES = 1000

/** @param link null for a cluster without sites. */
export function startMeasured(directory: string, basePort: number, link: SiteLink | null): Promise<BenchCluster> {
  return BenchCluster.start(directory, async (cluster) => {
    for (const id of link === null ? ACTIVE_IDS : [...ACTIVE_IDS, STANDBY_ID])
      cluster.add(createBroker(id, directory, basePort, link))
    await cluster.startBrokers()
    await cluster.client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3 })
  })
}

/** Sends one record. */
export type Sender = () => Promise<unknown>

export function senderOf({ client }: BenchCluster): Sender {
  const producer = createProducer(client)
  let count = 0
  return () => producer.send({ topic: TOPIC, partition: count++ % PARTITION_COUNT, value: randomBytes(RECORD_BYTES) })
}

/** The size of one replica of each partition. */
export async function logBytesOf({ client }: BenchCluster): Promise<number> {
  const [topic] = await client.admin.describeTopics([TOPIC])
  return topic!.partitions.reduce((sum, { logBytes }) => sum + logBytes, 0)
}

/** The greatest lag of a standby replica; infinite if one is unknown. */
export async function lagMsOf({ client }: BenchCluster): Promise<number> {
  const { standby } = await client.admin.sites.describe()
  return (standby?.unknownCount === 0 ? standby.lagMs : null) ?? Number.POSITIVE_INFINITY
}

export function waitForStandby(cluster: BenchCluster): Promise<void> {
  return cluster.until('the standby has caught up', async () => (await lagMsOf(cluster)) <= 0, TIMEOUT_MS)
}

function createBroker(brokerId: number, directory: string, basePort: number, link: SiteLink | null): ChaosBroker {
  const isStandby = link !== null && brokerId === STANDBY_ID
  const host = isStandby ? FAR_HOST : NEAR_HOST
  const dataDir = join(directory, `broker-${brokerId}`)
  return new ChaosBroker({
    brokerId,
    dataDir,
    logPath: `${dataDir}.log`,
    address: `${host}:${basePort + brokerId}`,
    settings: {
      'peer.listen': `${host}:${basePort + PEER_PORT_OFFSET + brokerId}`,
      controllers: ACTIVE_IDS.map((id) => `${id}@${NEAR_HOST}:${basePort + PEER_PORT_OFFSET + id}`).join(','),
      ...(link !== null && { 'broker.site': isStandby ? 'B' : 'A' }),
    },
    launcher: isStandby ? link.launcher : [],
    startTimeoutMs: TIMEOUT_MS,
    onUnexpectedExit: (description) => {
      console.error(description)
      process.exitCode = 1
    },
  })
}
