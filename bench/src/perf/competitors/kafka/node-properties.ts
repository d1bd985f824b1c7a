/** The configuration of Kafka nodes that are both broker and controller, as a `.properties` file each. */

export interface KafkaNode {
  readonly id: number
  readonly brokerPort: number
  readonly controllerPort: number
  readonly dataDirectory: string
  /** A further listener, with the PEM file of its key and certificate. */
  readonly tls?: { readonly port: number; readonly file: string }
}

const HOST = '127.0.0.1'
const REPLICAS_MAX = 3

/**
 * Largest batch that brokers accept. Clients fill a batch with 1 MiB of values. With framing, that exceeds Kafka's
 * default limit of 1 MiB.
 */
const BATCH_BYTES_MAX = 8 * 1024 * 1024

/**
 * Returns a node's settings. Apart from addresses, they differ from Kafka's defaults in replication, the batch size
 * limit and automatic topic creation. The offsets topic is smaller and the initial rebalance delay is 0, so that the
 * first consumer starts promptly.
 */
export function nodeProperties(node: KafkaNode, cluster: readonly KafkaNode[]): Record<string, string | number> {
  const voters = cluster.map(({ id, controllerPort }) => `${id}@${HOST}:${controllerPort}`)
  const replicas = Math.min(cluster.length, REPLICAS_MAX)
  const minInSyncReplicas = majorityOf(replicas)
  const { tls } = node
  const tlsListener = tls ? `,SSL://${HOST}:${tls.port}` : ''
  return {
    'process.roles': 'broker,controller',
    'node.id': node.id,
    'controller.quorum.voters': voters.join(','),
    listeners: `PLAINTEXT://${HOST}:${node.brokerPort},CONTROLLER://${HOST}:${node.controllerPort}${tlsListener}`,
    'advertised.listeners': `PLAINTEXT://${HOST}:${node.brokerPort}${tlsListener}`,
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'PLAINTEXT',
    'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT${tls ? ',SSL:SSL' : ''}`,
    ...(tls && { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': tls.file }),
    'log.dirs': node.dataDirectory,
    'default.replication.factor': replicas,
    'min.insync.replicas': minInSyncReplicas,
    'offsets.topic.replication.factor': replicas,
    'offsets.topic.num.partitions': 8,
    'transaction.state.log.replication.factor': replicas,
    'transaction.state.log.min.isr': minInSyncReplicas,
    'share.coordinator.state.topic.replication.factor': replicas,
    'share.coordinator.state.topic.min.isr': minInSyncReplicas,
    'auto.create.topics.enable': 'false',
    'group.initial.rebalance.delay.ms': 0,
    'message.max.bytes': BATCH_BYTES_MAX,
  }
}

export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1
}

export function renderProperties(properties: Readonly<Record<string, string | number>>): string {
  return Object.entries(properties)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('')
}
