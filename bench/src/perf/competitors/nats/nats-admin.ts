/** Administration of NATS servers, through `@nats-io/jetstream`. */

import { withRetries } from '../../../with-retries.ts'
import { streamOf, subjectOf } from '../../clients/nats-client.ts'
import type { SystemTopic } from '../../systems/system.ts'
import { importCompetitorPackage } from '../install-directory.ts'

interface StreamManager {
  readonly streams: {
    add(config: object): Promise<unknown>
    info(stream: string): Promise<{ readonly cluster?: StreamCluster }>
  }
}

interface StreamCluster {
  /** Name of the leading server; absent while the stream has no leader. */
  readonly leader?: string
  readonly replicas?: readonly { readonly current: boolean; readonly offline?: boolean }[]
}

/** Each call opens a new connection, because servers are killed and restarted during a run. */
export class NatsAdmin {
  readonly #address: string
  readonly #replicaCount: number

  constructor(address: string, replicaCount: number) {
    this.#address = address
    this.#replicaCount = replicaCount
  }

  async createTopic({ name, partitionCount }: SystemTopic): Promise<void> {
    const common = { storage: 'file', num_replicas: this.#replicaCount }
    await this.#withManager(async ({ streams }) => {
      for (let partition = 0; partition < partitionCount; partition++) {
        const stream = { name: streamOf(name, partition), subjects: [subjectOf(name, partition)], ...common }
        // A cluster refuses streams until it has elected a meta leader.
        await withRetries(() => streams.add(stream))
      }
    })
  }

  /** Name of the server that leads partition 0. */
  leaderOf(topic: string): Promise<string> {
    return withRetries(async () => {
      const { leader } = await this.#clusterOf(topic)
      if (leader === undefined) throw new Error(`partition 0 of ${topic} has no leader`)
      return leader
    })
  }

  /** Resolves when all replicas of partition 0 are live and caught up. */
  async untilReplicated(topic: string): Promise<void> {
    await withRetries(async () => {
      const { replicas = [] } = await this.#clusterOf(topic)
      const liveCount = replicas.filter(({ current, offline }) => current && offline !== true).length
      // The leader is not in `replicas`.
      if (liveCount < this.#replicaCount - 1)
        throw new Error(`partition 0 of ${topic} has ${1 + liveCount} of ${this.#replicaCount} replicas in sync`)
    })
  }

  async #clusterOf(topic: string): Promise<StreamCluster> {
    return (await this.#withManager(({ streams }) => streams.info(streamOf(topic, 0)))).cluster ?? {}
  }

  async #withManager<Result>(use: (manager: StreamManager) => Promise<Result>): Promise<Result> {
    const transport = await importCompetitorPackage<{ connect(options: object): Promise<{ close(): Promise<void> }> }>(
      '@nats-io/transport-node',
    )
    const { jetstreamManager } = await importCompetitorPackage<{
      jetstreamManager(connection: object): Promise<StreamManager>
    }>('@nats-io/jetstream')
    const connection = await transport.connect({ servers: this.#address.split(',') })
    try {
      return await use(await withRetries(() => jetstreamManager(connection)))
    } finally {
      await connection.close()
    }
  }
}
