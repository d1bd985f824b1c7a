/**
 * Forks topics as ForkApi does, and hands the forks to the clients and the observers.
 *
 * A source keeps the objects of a new fork for the delete delay, within which its brokers must learn of the fork. That
 * is hours in production and seconds here, so a fork that faults have delayed for longer is deleted unchecked.
 */
import { partitionDirectory } from '@stratalog/bucket'
import { isStratalogError } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import type { TopicImage } from '../../../metadata/metadata-image.ts'
import type { TopicOrigin } from '../../../metadata/topic-origin.ts'
import type { Partition } from '../../../partition/partition.ts'
import type { ClientPartition } from '../client-host.ts'
import type { Clients } from '../clients.ts'
import { groupOf, type Observer } from '../observer.ts'
import type { BrokerCore } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import type { TieringObserver } from './tiering-observer.ts'
import { tieredTopicConfigs } from './tiering-options.ts'

interface Fork {
  readonly origin: TopicOrigin
  readonly clusterId: string
  /** The virtual time by which all running brokers must know the fork. */
  readonly deadlineMs: number
  state: 'requested' | 'known' | 'late'
}

const FORK_COUNT_MAX = 2
const BLOCKED_MS = 15_000
const POLL_MS = 50
const DELETE_RETRY_MS = 500

export class SimForks {
  readonly #cluster: SimCluster
  readonly #clients: Clients
  readonly #tiering: TieringObserver
  readonly #random: Random
  /** By name. */
  readonly #forks = new Map<string, Fork>()

  constructor(cluster: SimCluster, clients: Clients, observer: Observer, tiering: TieringObserver) {
    this.#cluster = cluster
    this.#clients = clients
    this.#tiering = tiering
    this.#random = cluster.world.random(144)
    observer.onReplicaWatched = (replica) => this.#inherit(replica)
  }

  /** Forks the partition's topic. Returns whether the request was sent. */
  fork({ topic: source }: ClientPartition): boolean {
    const broker = this.#cluster.randomStartedBroker(this.#random)
    const topic = broker?.core?.image.topicsByName.get(source)
    if (topic === undefined || this.#forks.size >= FORK_COUNT_MAX) return false
    broker!.process!.runEvent(() => {
      this.#create(broker!.core!, topic).catch((error: unknown) => {
        if (!isStratalogError(error)) throw error
      })
    })
    return true
  }

  async #create(core: BrokerCore, { name: source, topicId, partitions: sourcePartitions }: TopicImage): Promise<void> {
    const { world, options } = this.#cluster
    const deadlineMs = world.now + options.tiering!.deleteDelayMs
    const partitions = await Promise.all(
      sourcePartitions.map(({ partition }) => {
        return core.tiering!.requestOrigin(core.status.leaderOf(topicId, partition).leaderId, { topicId, partition })
      }),
    )
    const isModelled = partitions.every((origin, partition) => {
      const { history } = this.#tiering.partitionOf(`raft/${topicId}-${partition}`)
      history.update()
      return history.decidedEnd >= (origin?.pointer.endOffset ?? 0)
    })
    if (!isModelled || world.now >= deadlineMs || this.#cluster.isHealed || this.#forks.size >= FORK_COUNT_MAX) return
    const name = `fork-${this.#forks.size}`
    const origin = { topicId, directoryName: source, partitions }
    this.#forks.set(name, { origin, clusterId: core.image.clusterId!, deadlineMs, state: 'requested' })
    this.#follow(name)
    const configs = new Map([['segment.ms', String(options.segmentMs)], ...tieredTopicConfigs(options.tiering!)])
    const { replicationFactor } = options
    await core.controller.createTopic({ name, partitionCount: partitions.length, replicationFactor, configs, origin })
  }

  #follow(name: string): void {
    const { world } = this.#cluster
    const fork = this.#forks.get(name)!
    const running = this.#cluster.running()
    const topics = running.map((broker) => broker.image()?.topicsByName.get(name))
    const topic = topics.find((each) => each !== undefined)
    if (fork.state === 'requested' && world.now + POLL_MS >= fork.deadlineMs) fork.state = 'late'
    if (fork.state === 'requested' && topic !== undefined && !topics.includes(undefined)) {
      fork.state = 'known'
      // The source's sweeps then come while the fork still borrows.
      if (!this.#cluster.isHealed && this.#random.chance(0.5))
        this.#cluster.bucket!.blockUploads(topic.topicId, BLOCKED_MS)
      const flags = { recorded: false, isIdle: false, isCompacted: false }
      const topicId = Buffer.from(topic.topicId, 'hex')
      this.#clients.addTopic({ name, topicId, partitionCount: topic.partitions.length, ...flags })
      return
    }
    if (fork.state === 'late' && topic !== undefined) {
      this.#cluster.deletedTopicIds.add(topic.topicId)
      for (const { core, process } of running) {
        process!.runEvent(() => void core?.controller.deleteTopic(name).catch(() => undefined))
      }
    }
    world.after(fork.state === 'late' ? DELETE_RETRY_MS : POLL_MS, () => this.#follow(name))
  }

  #inherit(replica: Partition): void {
    const fork = this.#forks.get(replica.topic)
    const { partition } = replica
    const pointer = fork?.origin.partitions[partition]?.pointer
    if (fork?.state === 'late') this.#cluster.deletedTopicIds.add(replica.topicId.toString('hex'))
    if (fork === undefined || pointer === undefined) return
    const source = this.#tiering.partitionOf(`raft/${fork.origin.topicId}-${partition}`)
    const directory = partitionDirectory({ ...fork.origin, clusterId: fork.clusterId }, partition)
    this.#tiering.inherit(groupOf(replica), source, directory, pointer)
  }
}
