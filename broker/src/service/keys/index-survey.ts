/**
 * Collects the state of a topic's indexes from their leaders, and decides whether the topic can serve keys.
 *
 * Records from before the index was enabled may be in any partition. A partition's last record of a key is therefore the
 * key's last one only if no partition has a key of another. Leaders reject such records from then on, so the verdict
 * outlasts an outage of other partitions.
 */

import { isStratalogError, type KeyIndexStatus, StratalogError } from '@stratalog/proto'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { KeyPath } from '../../partition/key-path.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ServiceContext } from '../service-context.ts'
import { KEY_INDEX_STATUS } from './key-messages.ts'

/** Gives followers their verdict before they need it, and notices the misplaced keys of a restored backup. */
const CHECK_INTERVAL_MS = 10_000

export class IndexSurvey {
  readonly #broker: ServiceContext
  /** Null if all keys are in their partitions. A verdict ends with its path, such as when the index is disabled. */
  readonly #verdicts = new WeakMap<KeyPath, StratalogError | null>()
  /** By topic id. */
  readonly #checks = new Map<string, Promise<StratalogError | null>>()
  #cancelTimer: (() => void) | null = null

  constructor(broker: ServiceContext) {
    this.#broker = broker
    broker.requests.serve(KEY_INDEX_STATUS, (topicId) => this.#localStatuses(topicId))
  }

  isUsable(path: KeyPath): boolean {
    return path.partitionCount === 1 || this.#verdicts.get(path) === null
  }

  /** Resolves with KEY_INDEX_UNUSABLE or KEY_INDEX_NOT_READY, or with null if the topic can serve keys. */
  check(topic: TopicImage): Promise<StratalogError | null> {
    const { topicId } = topic
    return this.#checks.getOrInsertComputed(topicId, () =>
      this.#check(topic).finally(() => this.#checks.delete(topicId)),
    )
  }

  problems(): string[] {
    return [...new Set(this.#broker.keyIndexes.all.flatMap(({ path }) => this.#verdicts.get(path)?.message ?? []))]
  }

  async describe({ topicId, partitions }: TopicImage): Promise<KeyIndexStatus[]> {
    const { cluster, requests } = this.#broker
    // A partition whose election was deferred holds it when a replica is asked.
    const brokerIds = partitions.flatMap(
      ({ partition, replicas }) =>
        cluster.leaderOf(topicId, partition).leaderId ?? replicas.map(({ brokerId }) => brokerId),
    )
    const responses = await Promise.all(
      [...new Set(brokerIds)].map((id) => requests.send(id, KEY_INDEX_STATUS, topicId).catch(noStatuses)),
    )
    const statuses = new Map(responses.flat().map((status) => [status.partition, status]))
    return partitions.map(
      ({ partition }) => statuses.get(partition) ?? withoutOffsets(partition, 'offline', 'no leader has responded'),
    )
  }

  start(): void {
    const { clock, keyIndexes, image } = this.#broker
    this.#cancelTimer = clock.schedule(CHECK_INTERVAL_MS, () => {
      for (const name of new Set(keyIndexes.all.map(({ partition }) => partition.topic))) {
        const topic = image().topicsByName.get(name)
        if (topic !== undefined && topic.partitions.length > 1) void this.check(topic)
      }
      this.start()
    })
  }

  close(): void {
    this.#cancelTimer?.()
  }

  async #check(topic: TopicImage): Promise<StratalogError | null> {
    const { name } = topic
    const paths = this.#replicasOf(topic).flatMap(({ keys }) => keys ?? [])
    const statuses = await this.describe(topic)
    const found = statuses.find(({ state }) => state === 'misplaced') ?? statuses.find(({ state }) => state !== 'ready')
    if (found !== undefined && found.state !== 'misplaced') {
      const { partition, state, detail, indexedOffset, endOffset } = found
      const progress = detail || `offset ${indexedOffset} of ${endOffset}`
      return new StratalogError(
        'KEY_INDEX_NOT_READY',
        `the key index of ${name}-${partition} is not ready: ${state}, ${progress}`,
        { topic: name },
      )
    }
    const text = `topic ${name} cannot serve key lookups: in partition ${found?.partition}, ${found?.detail}`
    const hint =
      'Write the current value of each key again before you remove misplaced records, or an older value becomes current: see Partitions in docs/keys.md.'
    const verdict = found === undefined ? null : new StratalogError('KEY_INDEX_UNUSABLE', text, { topic: name, hint })
    for (const path of paths) this.#verdicts.set(path, verdict)
    return verdict
  }

  #replicasOf({ name, topicId, partitions }: TopicImage): Partition[] {
    const found = partitions.map(({ partition }) =>
      this.#broker.registry.get(name, partition, Buffer.from(topicId, 'hex')),
    )
    return found.filter((replica): replica is Partition => !isStratalogError(replica))
  }

  async #localStatuses(topicId: string): Promise<KeyIndexStatus[]> {
    const { keyIndexes, image } = this.#broker
    const topic = image().topicsById.get(topicId)
    const leading =
      topic === undefined ? [] : this.#replicasOf(topic).filter((replica) => replica.state().kind === 'serving')
    const { storeFailure } = keyIndexes
    const statuses = leading.map(
      (replica) =>
        keyIndexes.of(replica)?.status().catch(noStatuses) ??
        withoutOffsets(replica.partition, storeFailure === null ? 'verifying' : 'failed', storeFailure ?? ''),
    )
    return (await Promise.all(statuses)).flat()
  }
}

function withoutOffsets(partition: number, state: KeyIndexStatus['state'], detail: string): KeyIndexStatus {
  return { partition, state, startOffset: 0, indexedOffset: 0, endOffset: 0, detail }
}

function noStatuses(error: unknown): KeyIndexStatus[] {
  if (isStratalogError(error)) return []
  throw error
}
