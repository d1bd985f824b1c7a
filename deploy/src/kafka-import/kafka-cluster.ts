/** Sends requests to the brokers of the source, and knows its topics. Invariant: no request changes the source. */
import { createHash } from 'node:crypto'
import { type Api, ListOffsets, Metadata, NO_UUID, type VersionRange } from '@stratalog/kafka'
import { backoffDelayMs, delay, RETRY_BACKOFF, throwIfAborted } from '@stratalog/proto/waiting'
import type { KafkaSecurity } from './client-properties.ts'
import { type Address, KafkaConnection, type RequestOf } from './kafka-connection.ts'
import { checked, KafkaError } from './kafka-error.ts'

export interface SourceTopic {
  readonly name: string
  /** Derived from the name before Kafka 2.8. */
  readonly topicId: string
  readonly replicationFactor: number
  /** By partition. */
  readonly leaderIds: readonly number[]
}

/** End offsets are exclusive. */
export interface SourceBounds {
  readonly startOffset: number
  /** Less than `endOffset` while a transaction is open. */
  readonly stableOffset: number
  readonly endOffset: number
}

/** Longer than the election after the loss of a broker. */
const RETRY_TIMEOUT_MS = 120_000
const METADATA_AGE_MS_MIN = 200
const EARLIEST = -2
const LATEST = -1

export class KafkaCluster implements Disposable {
  clusterId = ''
  /** By name, without Kafka's internal topics. */
  topics: ReadonlyMap<string, SourceTopic> = new Map()
  brokers: ReadonlyMap<number, Address> = new Map()
  /** If true, no broker lists some of the groups. */
  hasOfflineCoordinator = false
  readonly signal: AbortSignal
  readonly #bootstrap: readonly Address[]
  readonly #security: KafkaSecurity
  /** By address. */
  readonly #idle = new Map<string, KafkaConnection[]>()
  #refreshing: Promise<void> | null = null

  constructor(bootstrap: readonly Address[], security: KafkaSecurity, signal: AbortSignal) {
    this.#bootstrap = bootstrap
    this.#security = security
    this.signal = signal
  }

  /** Reads the metadata from the first broker that responds. Errors, here and below: KafkaError. */
  async refresh(): Promise<void> {
    const addresses = [...this.brokers.values(), ...this.#bootstrap]
    for (const [index, address] of addresses.entries()) {
      try {
        return await this.#readMetadata(address)
      } catch (error) {
        if (!(error instanceof KafkaError && error.isRetriable) || index === addresses.length - 1) throw error
      }
    }
  }

  /** Repeats `attempt` with new metadata after a retriable error. */
  async retrying<Result>(attempt: () => Promise<Result>, timeoutMs: number = RETRY_TIMEOUT_MS): Promise<Result> {
    const deadlineMs = performance.now() + timeoutMs
    for (let failureCount = 0; ; failureCount++) {
      try {
        if (failureCount > 0) {
          await delay(backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random), this.signal)
          await this.#refreshSoon()
        }
        return await attempt()
      } catch (error) {
        throwIfAborted(this.signal)
        if (!(error instanceof KafkaError && error.isRetriable) || performance.now() > deadlineMs) throw error
      }
    }
  }

  /** @param brokerId null for any broker. */
  async send<Request, Response>(
    brokerId: number | null,
    api: Api<Request, Response>,
    versions: VersionRange,
    request: RequestOf<Request>,
  ): Promise<Response> {
    const ids = [...this.brokers.keys()]
    const address = this.brokers.get(brokerId ?? ids[Math.floor(Math.random() * ids.length)]!)
    if (address === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', 'a partition in Kafka has no leader')
    return await this.#withConnection(address, (connection) => connection.call(api, versions, request))
  }

  leaderOf({ name, topicId }: SourceTopic, partition: number): number {
    const current = this.topics.get(name)
    if (current?.topicId === topicId) return current.leaderIds[partition] ?? -1
    throw new KafkaError('TOPIC_DELETED', `${name} was deleted in Kafka during the import`, 'run the command again')
  }

  /** By partition. */
  async bounds(topic: SourceTopic): Promise<SourceBounds[]> {
    // In this order, no offset is below the one before it.
    const starts = await this.#offsets(topic, EARLIEST, 0)
    const stables = await this.#offsets(topic, LATEST, 1)
    const ends = await this.#offsets(topic, LATEST, 0)
    return starts.map((startOffset, at) => ({ startOffset, stableOffset: stables[at]!, endOffset: ends[at]! }))
  }

  [Symbol.dispose](): void {
    for (const connection of [...this.#idle.values()].flat()) connection.close()
  }

  #offsets(topic: SourceTopic, timestamp: number, isolationLevel: number): Promise<number[]> {
    return this.retrying(async () => {
      const offsets: number[] = []
      const leaderIds = topic.leaderIds.map((_, partition) => this.leaderOf(topic, partition))
      for (const leaderId of new Set(leaderIds)) {
        const partitions = leaderIds.flatMap((id, partitionIndex) =>
          id === leaderId ? { partitionIndex, timestamp } : [],
        )
        const request = { replicaId: -1, isolationLevel, topics: [{ name: topic.name, partitions }] }
        for (const each of (await this.send(leaderId, ListOffsets, [2, 6], request)).topics[0]!.partitions)
          offsets[each.partitionIndex] = checked(each, `the offsets of ${topic.name}-${each.partitionIndex}`).offset
      }
      return offsets
    })
  }

  /** Many requests fail at once when a broker does, and share one refresh. */
  #refreshSoon(): Promise<void> {
    this.#refreshing ??= delay(METADATA_AGE_MS_MIN, this.signal)
      .then(() => this.refresh())
      .finally(() => {
        this.#refreshing = null
      })
    return this.#refreshing
  }

  async #readMetadata(address: Address): Promise<void> {
    const request = { topics: null, allowAutoTopicCreation: false }
    const response = await this.#withConnection(address, (connection) => connection.call(Metadata, [4, 12], request))
    if (response.brokers.length === 0) throw new KafkaError('LEADER_NOT_AVAILABLE', 'Kafka lists no brokers')
    const clusterId = response.clusterId ?? 'kafka'
    if (this.clusterId !== '' && clusterId !== this.clusterId) {
      const message = `${address.host}:${address.port} now belongs to the cluster ${clusterId}`
      throw new KafkaError('INCONSISTENT_CLUSTER_ID', message, 'check the address, and run the command again')
    }
    this.clusterId = clusterId
    this.brokers = new Map(response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]))
    const offsetsTopic = response.topics.find(({ name }) => name === '__consumer_offsets')
    this.hasOfflineCoordinator = offsetsTopic?.partitions.some(({ leaderId }) => !this.brokers.has(leaderId)) ?? false
    const topics = response.topics.flatMap(({ name, topicId, isInternal, partitions }): SourceTopic[] => {
      if (isInternal || name === null || partitions.length === 0) return []
      const id = topicId === NO_UUID ? createHash('sha256').update(name).digest('hex').slice(0, 32) : topicId
      const leaderIds = partitions
        .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
        .map(({ leaderId }) => leaderId)
      return [{ name, topicId: id, replicationFactor: partitions[0]!.replicaNodes.length, leaderIds }]
    })
    this.topics = new Map(topics.sort((a, b) => (a.name < b.name ? -1 : 1)).map((topic) => [topic.name, topic]))
  }

  async #withConnection<Result>(
    address: Address,
    use: (connection: KafkaConnection) => Promise<Result>,
  ): Promise<Result> {
    const key = `${address.host}:${address.port}`
    const idle = this.#idle.get(key)?.filter(({ isClosed }) => !isClosed) ?? []
    this.#idle.set(key, idle.slice(1))
    const connection = idle[0] ?? new KafkaConnection(address, this.#security, this.signal)
    try {
      if (idle.length === 0) await connection.open(this.#security.sasl)
      const result = await use(connection)
      this.#idle.get(key)!.push(connection)
      return result
    } catch (error) {
      connection.close()
      throw error
    }
  }
}
