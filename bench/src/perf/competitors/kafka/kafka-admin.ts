/** Administration of a Kafka cluster, through the admin client of `@platformatic/kafka`. */
import { leaderOfFirstPartition } from '../../../leader-of-first-partition.ts'
import { withRetries } from '../../../with-retries.ts'
import { importCompetitorPackage } from '../install-directory.ts'

interface Partition {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

interface Admin {
  metadata(options: { readonly topics: readonly string[]; readonly forceUpdate: true }): Promise<{
    readonly brokers: ReadonlyMap<number, unknown>
    readonly topics: ReadonlyMap<string, { readonly partitions: readonly Partition[] }>
  }>
  createTopics(options: object): Promise<unknown>
  deleteTopics(options: { readonly topics: readonly string[] }): Promise<void>
  close(): Promise<void>
}

interface PlatformaticKafka {
  readonly Admin: new (options: object) => Admin
}

export interface KafkaTopic {
  readonly name: string
  readonly partitionCount: number
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
}

const NO_LEADER = -1

/** Each call opens a new connection, because brokers are killed and restarted during a run. */
export class KafkaAdmin {
  readonly #address: string

  constructor(address: string) {
    this.#address = address
  }

  /** Resolves when the cluster has `count` brokers; rejects after a minute. */
  async waitForBrokers(count: number): Promise<void> {
    await withRetries(async () => {
      const { brokers } = await this.#withAdmin((admin) => admin.metadata({ topics: [], forceUpdate: true }))
      if (brokers.size !== count) throw new Error(`Kafka has ${brokers.size} of ${count} brokers`)
    })
  }

  /** Resolves when every partition has a leader. */
  async createTopic({ name, partitionCount, replicationFactor, configs }: KafkaTopic): Promise<void> {
    const settings = Object.entries(configs).map(([key, value]) => ({ name: key, value }))
    const topic = { topics: [name], partitions: partitionCount, replicas: replicationFactor, configs: settings }
    await this.#withAdmin((admin) => admin.createTopics(topic))
    await withRetries(async () => {
      const withLeaderCount = (await this.#partitionsOf(name)).filter(({ leader }) => leader !== NO_LEADER).length
      if (withLeaderCount !== partitionCount)
        throw new Error(`${withLeaderCount} of ${partitionCount} partitions have a leader`)
    })
  }

  deleteTopic(name: string): Promise<void> {
    return this.#withAdmin((admin) => admin.deleteTopics({ topics: [name] }))
  }

  /** Returns the id of the broker that leads partition 0. */
  leaderOf(topic: string): Promise<number> {
    return leaderOfFirstPartition(topic, () => this.leadersOf(topic))
  }

  /** Returns the leader of each partition, or null for a partition without a leader. */
  async leadersOf(topic: string): Promise<readonly (number | null)[]> {
    return (await this.#partitionsOf(topic)).map(({ leader }) => (leader === NO_LEADER ? null : leader))
  }

  async waitForReplicas(topic: string): Promise<void> {
    await withRetries(async () => {
      const partitions = await this.#partitionsOf(topic)
      const isInSync = partitions.every(({ isr, replicas }) => isr.length === replicas.length)
      if (partitions.length === 0 || !isInSync) throw new Error(`not every replica of ${topic} is in sync`)
    })
  }

  async #partitionsOf(topic: string): Promise<readonly Partition[]> {
    const { topics } = await this.#withAdmin((admin) => admin.metadata({ topics: [topic], forceUpdate: true }))
    return topics.get(topic)?.partitions ?? []
  }

  async #withAdmin<Result>(use: (admin: Admin) => Promise<Result>): Promise<Result> {
    const library = await importCompetitorPackage<PlatformaticKafka>('@platformatic/kafka')
    const bootstrapBrokers = this.#address.split(',')
    const admin = new library.Admin({ clientId: 'bench-admin', bootstrapBrokers, retries: 0 })
    try {
      return await use(admin)
    } finally {
      await admin.close()
    }
  }
}
