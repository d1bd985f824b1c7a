/** Waits until new partitions can be written to. */

import type { AdminClient, TopicMetadata } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { type Obstacle, type PendingChange, waitUntilDone } from '../output/waiting.ts'

/**
 * Waits until every partition has a leader, and reports progress every two seconds. There is no overall time limit:
 * `waitUntilDone` throws only once elections stop making progress.
 */
export async function waitForLeaders(admin: AdminClient, topic: TopicMetadata): Promise<TopicMetadata> {
  return hasLeaders(topic) ? topic : await waitUntilDone(new PendingElections(admin, topic))
}

class PendingElections implements PendingChange<TopicMetadata> {
  readonly #admin: AdminClient
  #topic: TopicMetadata
  /** The number of partitions that had a leader at the previous `explain`; -1 before the first call. */
  #previousLeaderCount = -1

  constructor(admin: AdminClient, topic: TopicMetadata) {
    this.#admin = admin
    this.#topic = topic
  }

  async poll(): Promise<TopicMetadata | null> {
    const [topic] = await this.#admin.describeTopics([this.#topic.name])
    this.#topic = topic!
    return hasLeaders(this.#topic) ? this.#topic : null
  }

  async explain(): Promise<Obstacle> {
    const { name, partitions } = this.#topic
    const leaderCount = partitions.filter(({ leader }) => leader !== null).length
    const isStuck = leaderCount === this.#previousLeaderCount
    this.#previousLeaderCount = leaderCount
    const reason = `${leaderCount} of ${pluralize(partitions.length, 'partition')} of ${name} have a leader`
    return { reason, hint: isStuck ? `see 'stratalog cluster health'; the topic exists` : null }
  }
}

function hasLeaders({ partitions }: TopicMetadata): boolean {
  return partitions.every(({ leader }) => leader !== null)
}
