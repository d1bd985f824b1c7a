/**
 * The clients of a simulated cluster: producers that write to every partition, and one consumer for each partition.
 *
 * Their operations and results are recorded in the history. The observer immediately checks each acknowledgement and
 * read against the brokers' disks.
 */

import type { Random } from 'raft-ts/testing'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { ClientHost, ClientPartition } from './client-host.ts'
import { ClientLink, newConnection } from './client-link.ts'
import { COMPACTED_TOPIC, keysIn } from './compacted-ledger.ts'
import type { ClientEvent, ClientHistory } from './history.ts'
import type { Observer } from './observer.ts'
import { removesRecords } from './options.ts'
import type { SimCluster } from './sim-cluster.ts'
import { SimConsumer } from './sim-consumer.ts'
import { PartitionProducer, type ProducerName } from './sim-producer.ts'
import { SimTransactions } from './sim-transactions.ts'
import { assertInvariant } from './violation.ts'
import type { World } from './world.ts'

const CLIENT_DELAY_MAX_MS = 4
/** Mean time between writes to idle partitions, and between reads of each, ms. */
const IDLE_WRITE_EVERY_MS = 8000
const IDLE_READ_EVERY_MS = 5000
/** Number of transactional clients, if transactions are enabled. */
const TRANSACTION_CLIENTS = 3

/** A topic as its clients use it. */
export interface ClientTopic {
  readonly name: string
  readonly topicId: Buffer
  readonly partitionCount: number
  /** Whether operations on the topic are recorded in the history. */
  readonly recorded: boolean
  /** Whether the topic is only rarely written and read. */
  readonly isIdle: boolean
  readonly isCompacted: boolean
}

export class Clients implements ClientHost {
  readonly world: World
  readonly observer: Observer
  readonly link: ClientLink
  readonly removesRecords: boolean
  readonly consumers: SimConsumer[] = []
  /** For each producer, one {@link PartitionProducer} per partition. */
  readonly partitionProducers: PartitionProducer[][] = []
  readonly #transactions: SimTransactions[] = []
  readonly #cluster: SimCluster
  readonly #random: Random
  /** The random source for events on idle partitions. */
  readonly #idleRandom: Random
  readonly #history: ClientHistory | null
  readonly #errors = new Map<string, number>()
  readonly #partitions: ClientPartition[] = []
  /** The producer ids that have been allocated so far. */
  readonly #producers: ProducerName[] = []
  #isProducing = false
  acknowledgedCount = 0
  readCount = 0
  /** A site whose brokers the clients do not ask for leaders. */
  avoidedSite: string | null = null

  constructor(cluster: SimCluster, observer: Observer, history: ClientHistory | null) {
    this.world = cluster.world
    this.observer = observer
    this.#cluster = cluster
    this.#history = history
    this.removesRecords = removesRecords(cluster.options)
    this.#random = this.world.random(111)
    this.#idleRandom = this.world.random(113)
    this.link = new ClientLink(cluster, this.world.random(112), CLIENT_DELAY_MAX_MS)
  }

  /** The number of occurrences of each error. */
  get errors(): ReadonlyMap<string, number> {
    return this.#errors
  }

  /** Number of batches that are not acknowledged yet. */
  get pendingCount(): number {
    return this.partitionProducers.flat().reduce((sum, partitionProducer) => sum + partitionProducer.pendingCount, 0)
  }

  /** Number of transactions that the clients have begun and not yet finished. */
  get openTransactionCount(): number {
    return this.#transactions.reduce((sum, { openCount }) => sum + openCount, 0)
  }

  /** The partitions of all topics that were added. Only those marked `recorded` are part of the history. */
  get partitions(): readonly ClientPartition[] {
    return this.#partitions
  }

  start(): void {
    this.#isProducing = true
    const { producerCount, idlePartitionCount, transactionEveryMs, compactedPartitionCount } = this.#cluster.options
    for (let i = 0; i < producerCount; i++) this.addProducer()
    for (let i = 0; i < (transactionEveryMs > 0 ? TRANSACTION_CLIENTS : 0); i++) {
      this.#startProducer(({ number }) => this.#runTransactions(number, this.world.random(120 + i), false))
      if (compactedPartitionCount === 0) continue
      this.#startProducer(({ number }) => this.#runTransactions(number, this.world.random(130 + i), true))
    }
    if (idlePartitionCount > 0) this.#scheduleIdleWrites()
  }

  addProducer(): void {
    this.#startProducer((producer) => this.#runProducer(producer))
  }

  /** Stops new writes. Batches in flight and reads continue. */
  stopProducing(): void {
    this.#isProducing = false
  }

  /** Starts producing to and consuming from a new topic. */
  addTopic({ name: topic, topicId, partitionCount, recorded, isIdle, isCompacted }: ClientTopic): void {
    for (let partition = 0; partition < partitionCount; partition++) {
      const number = this.#partitions.length
      const added: ClientPartition = {
        topic,
        topicId,
        partition,
        number,
        isRecordedInHistory: recorded,
        isIdle,
        isCompacted,
        deletesKeys: isCompacted && this.#cluster.options.sites !== undefined,
        indexedKeys: isCompacted && this.#cluster.options.keys ? keysIn(partition, partitionCount) : undefined,
      }
      this.#partitions.push(added)
      this.consumers.push(new SimConsumer(this, added, number))
      for (const [index, producer] of this.#producers.entries()) {
        this.partitionProducers[index]!.push(new PartitionProducer(this, added, producer))
      }
    }
  }

  /** Adds the topics that the cluster has now. With sites, transactions use them too. */
  addExistingTopics(): void {
    const { brokers, deletedTopicIds, options } = this.#cluster
    const hasSites = options.sites !== undefined
    const image = [...brokers.values()].flatMap((broker) => broker.image() ?? []).at(0)
    for (const { name, topicId, partitions } of image?.topicsById.values() ?? []) {
      if (deletedTopicIds.has(topicId) || (hasSites && isInternalTopic(name))) continue
      const isCompacted = hasSites && name === COMPACTED_TOPIC
      const flags = { recorded: hasSites && !isCompacted, isIdle: false, isCompacted }
      this.addTopic({ name, topicId: Buffer.from(topicId, 'hex'), partitionCount: partitions.length, ...flags })
    }
  }

  /** Produces one batch to each partition, to test that all partitions accept writes. */
  produceToAllPartitions(): void {
    for (const partitionProducer of this.partitionProducers[0] ?? [])
      partitionProducer.produce(1, this.#cluster.options.valueBytesMax)
  }

  record(partition: ClientPartition, event: ClientEvent): void {
    if (partition.isRecordedInHistory) this.#history?.(event)
  }

  countError(error: string): void {
    this.#errors.set(error, (this.#errors.get(error) ?? 0) + 1)
  }

  /** Whether the topic has been deleted. */
  isDeleted({ topicId }: ClientPartition): boolean {
    return this.#cluster.deletedTopicIds.has(topicId.toString('hex'))
  }

  randomBrokerId(): number {
    const id = this.#random.between(1, this.#cluster.options.brokerCount)
    return this.isAvoided(id) ? this.randomBrokerId() : id
  }

  isAvoided(brokerId: number): boolean {
    return this.#cluster.brokers.get(brokerId)!.site === this.avoidedSite
  }

  /** Returns the partition's leader according to a random broker; null if that broker is down or knows no leader. */
  leaderOf({ topicId, partition }: ClientPartition): number | null {
    const broker = this.#cluster.brokers.get(this.randomBrokerId())!
    return broker.core?.status.leaderOf(topicId.toString('hex'), partition).leaderId ?? null
  }

  backoffMs(): number {
    return this.#random.between(20, 300)
  }

  readPauseMs({ isIdle }: ClientPartition): number {
    if (isIdle) return this.#idleRandom.between(1, 2 * IDLE_READ_EVERY_MS)
    return this.#random.between(1, 2 * this.#cluster.options.readEveryMs)
  }

  #startProducer(run: (producer: ProducerName) => void): void {
    this.link.call<number>({
      brokerId: this.randomBrokerId(),
      connection: newConnection(),
      timeoutMs: 5000,
      handle: (core, respond) => {
        core.controller.producerIds.allocate().then(
          ({ producerId }) => respond(producerId),
          () => respond(-1),
        )
      },
      onResponse: (producerId) => {
        if (producerId === null || producerId < 0) {
          this.world.after(200, () => this.#startProducer(run))
          return
        }
        const { producerIds } = this.#cluster
        assertInvariant(!producerIds.has(producerId), 'producer-id-unique', () => `two producers have id ${producerId}`)
        producerIds.add(producerId)
        run({ producerId, number: producerIds.size - 1 })
      },
    })
  }

  #runProducer(producer: ProducerName): void {
    this.#producers.push(producer)
    const partitionProducers = this.#partitions.map((partition) => new PartitionProducer(this, partition, producer))
    this.partitionProducers.push(partitionProducers)
    const { produceEveryMs, recordsMax, valueBytesMax } = this.#cluster.options
    const scheduleNextBatch = (): void => {
      this.world.after(this.#random.between(1, 2 * produceEveryMs), () => {
        if (!this.#isProducing) return
        const busyProducers = partitionProducers.filter(({ partition }) => !partition.isIdle)
        const partitionProducer = busyProducers[this.#random.below(busyProducers.length)]
        partitionProducer?.produce(this.#random.between(1, recordsMax), this.#random.between(24, valueBytesMax))
        scheduleNextBatch()
      })
    }
    scheduleNextBatch()
  }

  /**
   * Starts a transactional client.
   * @param isCompacted Whether it writes to compacted partitions instead of recorded ones. No client writes to both,
   *   because a client's recorded history must have no gaps.
   */
  #runTransactions(producer: number, random: Random, isCompacted: boolean): void {
    const transactions = new SimTransactions(this, {
      producer,
      everyMs: this.#cluster.options.transactionEveryMs,
      random,
      partitions: this.#partitions.filter((each) =>
        isCompacted ? each.isCompacted : each.isRecordedInHistory && !each.isIdle && !each.isCompacted,
      ),
      isOver: () => !this.#isProducing,
    })
    this.#transactions.push(transactions)
    void transactions.run()
  }

  /** Periodically writes a record to a random subset of the idle partitions, from one to all. */
  #scheduleIdleWrites(): void {
    const random = this.#idleRandom
    this.world.after(random.between(1, 2 * IDLE_WRITE_EVERY_MS), () => {
      if (!this.#isProducing) return
      const partitionProducers =
        this.partitionProducers.length === 0
          ? []
          : random.pick(this.partitionProducers).filter(({ partition }) => partition.isIdle)
      const count = Math.ceil(partitionProducers.length * random.pick([0, 0.05, 0.3, 1])) || 1
      for (const partitionProducer of random.shuffled(partitionProducers).slice(0, count))
        partitionProducer.produce(1, this.#cluster.options.valueBytesMax)
      this.#scheduleIdleWrites()
    })
  }
}
