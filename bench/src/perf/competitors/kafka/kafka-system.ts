/** Starts a new Apache Kafka cluster for benchmarks. Each node is both broker and controller. */
import { randomBytes } from 'node:crypto'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import { isFsynced, type StartOptions, type SystemKind } from '../../systems/system.ts'
import { type RunningCompetitor, startCompetitor } from '../competitor-system.ts'
import type { ServerGroup } from '../server-group.ts'
import { runJavaLoad } from './java-load.ts'
import { BROKER_FLAGS, javaArgs, runKafkaClass, writeLogConfiguration } from './jvm.ts'
import { KafkaAdmin } from './kafka-admin.ts'
import { kafkaInstallation, kafkaRecipe } from './kafka-recipe.ts'
import { type KafkaNode, majorityOf, nodeProperties, renderProperties } from './node-properties.ts'
import { tieringProperties } from './tiering-properties.ts'

/** Directory of the initial metadata snapshot, which holds the feature levels of a new cluster. */
const METADATA_DIRECTORY = '__cluster_metadata-0'
const ID_BYTES = 16

export const kafkaSystem: SystemKind = {
  name: 'kafka',
  title: 'Apache Kafka',
  classes: ['single-memory', 'single-fsync', 'majority-memory', 'majority-fsync'],
  clients: ['java', 'librdkafka'],
  recipe: kafkaRecipe,
  installation: kafkaInstallation,
  start: (options) => startCompetitor(null, options, startKafka),
}

async function startKafka(servers: ServerGroup, options: StartOptions): Promise<RunningCompetitor> {
  const { directory, brokerCount } = options
  const ports = await freePorts(brokerCount * 3)
  const nodes = Array.from({ length: brokerCount }, (_, index) => ({
    id: index + 1,
    brokerPort: ports[index * 3]!,
    controllerPort: ports[index * 3 + 1]!,
    ...(options.certificate && { tls: { port: ports[index * 3 + 2]!, file: options.certificate.file } }),
    dataDirectory: join(directory, `node-${index + 1}`),
  }))
  // This broker-wide setting also covers Kafka's internal topics, where share groups store their acknowledgements.
  const flushSettings = isFsynced(options.durabilityClass) ? { 'log.flush.interval.messages': 1 } : {}
  for (const { dataDirectory } of nodes) await options.prepareDataDirectory?.(dataDirectory)
  await formatStorage(directory, nodes, (node) => ({
    ...nodeProperties(node, nodes),
    ...flushSettings,
    ...(options.deletesPromptly && { 'log.retention.check.interval.ms': 10_000, 'log.segment.delete.delay.ms': 1000 }),
    ...(options.tiering && tieringProperties(join(directory, 'bucket'), options.tiering, nodes.length)),
  }))
  const serverOptionsOf = ({ dataDirectory, brokerPort }: KafkaNode) => ({
    command: 'java',
    args: javaArgs(directory, BROKER_FLAGS, 'kafka.Kafka', [`${dataDirectory}.properties`]),
    directory,
    logPath: `${dataDirectory}.log`,
    port: brokerPort,
  })
  await servers.start(Object.fromEntries(nodes.map((node) => [nameOf(node.id), serverOptionsOf(node)])))
  const address = nodes.map(({ brokerPort }) => `127.0.0.1:${brokerPort}`).join(',')
  const admin = new KafkaAdmin(address)
  await admin.waitForBrokers(brokerCount)
  const configs = topicConfigs(options)
  const clientAddress = (usesTls: boolean): string => (usesTls ? `127.0.0.1:${nodes[0]!.tls!.port}` : address)
  return {
    address,
    clientAddress,
    deleteTopic: (name) => admin.deleteTopic(name),
    settings: { acks: 'all', ...configs },
    createTopic: (topic) =>
      admin.createTopic({ ...topic, configs: { ...configs, ...topic.configs }, replicationFactor: brokerCount }),
    leaderOf: async (topic) => nameOf(await admin.leaderOf(topic)),
    untilReplicated: (topic) => admin.waitForReplicas(topic),
    load: (load, signal) => {
      const target = clientAddress(load.kafkaSettings?.['security.protocol'] === 'SSL')
      return runJavaLoad(load, { address: target, directory, serverPids: servers.pids(), signal })
    },
  }
}

/**
 * Writes each node's configuration and formats its data directory. Kafka's storage tool takes two seconds of CPU time
 * per run, so it formats only the first node. The other nodes get a copy with their own ids.
 */
async function formatStorage(
  directory: string,
  nodes: readonly KafkaNode[],
  propertiesOf: (node: KafkaNode) => Readonly<Record<string, string | number>>,
): Promise<void> {
  await writeLogConfiguration(directory)
  for (const node of nodes) {
    await mkdir(node.dataDirectory, { recursive: true })
    await writeFile(`${node.dataDirectory}.properties`, renderProperties(propertiesOf(node)))
  }
  const [first, ...others] = nodes as [KafkaNode, ...KafkaNode[]]
  const clusterId = randomId()
  const args = ['format', `--cluster-id=${clusterId}`, `--config=${first.dataDirectory}.properties`]
  await runKafkaClass(directory, 'kafka.tools.StorageTool', args)
  for (const { id, dataDirectory } of others) {
    await cp(join(first.dataDirectory, METADATA_DIRECTORY), join(dataDirectory, METADATA_DIRECTORY), {
      recursive: true,
    })
    const properties = { version: 1, 'cluster.id': clusterId, 'node.id': id, 'directory.id': randomId() }
    await writeFile(join(dataDirectory, 'meta.properties'), renderProperties(properties))
  }
}

/** Returns a random id in Kafka's UUID notation. */
function randomId(): string {
  return randomBytes(ID_BYTES).toString('base64url')
}

/**
 * With several replicas, Kafka acknowledges a write once all in-sync replicas have it. `min.insync.replicas` makes that
 * at least a majority. Without `flush.messages`, Kafka never calls fsync.
 */
function topicConfigs({ durabilityClass, brokerCount }: StartOptions): Record<string, string> {
  const isFlushed = isFsynced(durabilityClass)
  const minInSyncConfig = { 'min.insync.replicas': String(majorityOf(brokerCount)) }
  return isFlushed ? { ...minInSyncConfig, 'flush.messages': '1' } : minInSyncConfig
}

const NAME_PREFIX = 'broker '

function nameOf(nodeId: number): string {
  return `${NAME_PREFIX}${nodeId}`
}
