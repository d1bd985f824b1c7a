/** Sends a request to the leader of every partition of an internal topic, that is, to all coordinators of one kind. */

import { StratalogError } from '@stratalog/proto'
import type { PeerRequestType } from '../../peer/peer-requests.ts'
import type { ServiceContext } from '../service-context.ts'

export type SendToLeader = <Request, Response>(
  type: PeerRequestType<Request, Response>,
  request: Request,
) => Promise<Response>

export class InternalLeaders {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /**
   * Runs `work` for all partitions concurrently; for none if the topic does not exist yet. Waits for all of them before
   * it throws the first error. Errors: COORDINATOR_NOT_AVAILABLE, before any work, if a partition has no leader.
   */
  async forEach<Result>(
    topic: string,
    work: (partition: number, send: SendToLeader) => Promise<Result>,
  ): Promise<Result[]> {
    const { image, cluster, requests } = this.#broker
    const found = image().topicsByName.get(topic)
    if (found === undefined) return []
    const leaders = found.partitions.map(({ partition }) => {
      const { leaderId } = cluster.leaderOf(found.topicId, partition)
      if (leaderId !== null) return { partition, leaderId }
      const text = `${topic}-${partition} has no leader at the moment`
      throw new StratalogError('COORDINATOR_NOT_AVAILABLE', text, { topic, partition })
    })
    const runs = leaders.map(({ partition, leaderId }) => {
      return work(partition, (type, request) => requests.send(leaderId, type, request))
    })
    await Promise.allSettled(runs)
    return await Promise.all(runs)
  }
}
