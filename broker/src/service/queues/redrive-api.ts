/**
 * Serves RedriveJobs, which moves dead letters back to their queue. Authorizes the request, then forwards it to the
 * coordinator of the dead-letter topic in rounds of bounded size.
 */

import { DEAD_SUFFIX, isStratalogError } from '@stratalog/proto'
import { assertAtMost, invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { QueueContext } from './queue-context.ts'
import { REDRIVE_JOBS, type RedriveProgress, type RedriveRound } from './redrive-host.ts'

/** The maximum, and the default, number of dead letters that one request moves. */
const COUNT_MAX = 1000
const ID_LENGTH_MAX = 600

export class RedriveApi {
  readonly #broker: QueueContext

  constructor(broker: QueueContext) {
    this.#broker = broker
  }

  /**
   * @param request a `count` of 0 selects the default of 1,000. Ids of letters that do not exist are skipped.
   * @returns how many letters were moved; fewer than requested if the queue became full.
   * Errors: TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION,
   * QUEUE_FULL, MESSAGE_TOO_LARGE, GROUP_ID_NOT_FOUND.
   */
  async redrive(context: RequestContext, request: RedriveRound): Promise<number> {
    const { queue } = request
    this.#authorize(context, queue)
    checkRequest(request)
    await this.#broker.lookup.topic(queue)
    if ((await this.#broker.queueTopics.find(queue + DEAD_SUFFIX)) === null) return 0
    let ids = [...new Set(request.ids)]
    const wantedCount = ids.length || request.count || COUNT_MAX
    let count = 0
    try {
      while (count < wantedCount && !context.signal.aborted) {
        const { redrivenCount, nextId } = await this.#redriveRound(context, { queue, ids, count: wantedCount - count })
        count += redrivenCount
        if (nextId === null) break
        if (ids.length > 0) ids = ids.slice(ids.indexOf(nextId))
      }
    } catch (error) {
      if (count === 0 || !isStratalogError(error, 'QUEUE_FULL')) throw error
    }
    return count
  }

  async #redriveRound(context: RequestContext, round: RedriveRound): Promise<RedriveProgress> {
    const { coordinators, quotas } = this.#broker
    // Admit with size 0 and charge the quota afterwards, because the size of the jobs is not known yet.
    await quotas.admitWrite(context, () => 0)
    this.#authorize(context, round.queue)
    const progress = await coordinators.send(round.queue + DEAD_SUFFIX, REDRIVE_JOBS, round)
    if (quotas.writeMeters.hasQuotas) quotas.writeMeters.spend(context, progress.bytes)
    return progress
  }

  #authorize(context: RequestContext, queue: string): void {
    const { access } = this.#broker
    if (queue === '') throw invalidField('queue', 'queue is empty: specify the queue')
    access.assert(context, 'write', 'topic', queue)
    access.assert(context, 'read', 'topic', queue + DEAD_SUFFIX)
    access.assert(context, 'read', 'group', queue + DEAD_SUFFIX)
  }
}

function checkRequest({ ids, count }: RedriveRound): void {
  assertAtMost('count', count, COUNT_MAX)
  if (ids.length > COUNT_MAX)
    throw invalidField('ids', `ids has ${ids.length} entries; at most ${COUNT_MAX} are allowed`)
  if (ids.length > 0 && count > 0) throw invalidField('count', 'count is given together with ids; give one of them')
  const invalid = ids.find((id) => id === '' || id.length > ID_LENGTH_MAX)
  if (invalid === undefined) return
  const text = `the id ${JSON.stringify(invalid.slice(0, 64))} is not valid; it must be the id of a dead letter, such as 0@17`
  throw invalidField('ids', text)
}
