/**
 * Shared state and helpers for one *history*: a random sequence of operations on a cluster, which is used to test
 * backup and restore. Also defines the names of the topics, queues, groups, subjects and users that the operations use.
 */
import type { TopicMetadata } from '@stratalog/client'
import { type TestRandom, testRandom } from '@stratalog/test-support'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'

export const HOUR_MS = 3_600_000
export const PLAIN_TOPICS: readonly string[] = ['orders', 'clicks']
export const COMPACTED_TOPIC = 'prices'
export const QUEUES: readonly string[] = ['mail', 'urgent', 'keyed']
/** A queue whose own group never has a worker. Its only group is bound to one key. */
export const ROUTED = { queue: 'routed', group: 'europe', key: 'eu' } as const
export const SHARE_GROUPS: readonly string[] = ['share-a', 'share-b']
export const JOB_IDS: readonly string[] = ['a', 'b', 'ü\u2028', 'd']
export const SUBJECTS: readonly string[] = ['orders-value', 'clicks-key', 'com.example/Ünit\u2028']
export const USERS: readonly string[] = ['ann', 'bob']
export const PASSWORDS: readonly string[] = ['the first password', 'the second password']

/** The groups that consume a queue: its default group and, except for `keyed`, the group `audit`. */
export function groupsOf(queue: string): readonly string[] {
  return queue === 'keyed' ? [queue] : [queue, 'audit']
}

export class History {
  readonly cluster: InProcessCluster
  readonly random: TestRandom
  /** Ends the transaction that is open; null while there is none. */
  endTransaction: (() => Promise<void>) | null = null
  #valueCount = 0

  constructor(site: InProcessCluster, seed: number) {
    this.cluster = site
    this.random = testRandom('backup history', seed)
  }

  chance(probability: number): boolean {
    return this.random.fraction() < probability
  }

  /** A random integer from `min` to `max`, both inclusive. */
  between(min: number, max: number): number {
    return this.random.integer(min, max + 1)
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.random.integer(0, items.length)]!
  }

  /** Returns a value that is unique in this history, and usually not valid UTF-8. */
  uniqueValue(): Buffer {
    return Buffer.concat([Buffer.from(`${this.#valueCount++} `), this.random.bytes(this.between(0, 8))])
  }

  /** Returns the topic's metadata, after creating the topic if it does not exist. */
  async ensureTopic(name: string, configs: Readonly<Record<string, string>> = {}): Promise<TopicMetadata> {
    const found = (await this.cluster.topics()).find((topic) => topic.name === name)
    return found ?? (await this.cluster.client.admin.createTopic({ name, partitionCount: this.between(1, 2), configs }))
  }

  /** A random offset in a random partition, between its log start and its end. */
  async randomPosition({
    name: topic,
    partitions,
  }: TopicMetadata): Promise<{ topic: string; partition: number; offset: number }> {
    const { partition } = this.pick(partitions)
    const [bounds] = await this.cluster.client.admin.listOffsets([{ topic, partition, position: 'latest' }])
    if (bounds!.error !== null) throw bounds!.error
    return { topic, partition, offset: this.between(bounds!.logStartOffset, bounds!.visibleEnd) }
  }
}
