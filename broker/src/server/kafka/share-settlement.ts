/**
 * Lets the broker report an outcome, such as a release or a lock renewal, for records that a share group member has
 * acquired. The broker sends the outcome to the coordinator itself, without an acknowledgement from the member.
 */

import { isStratalogError } from '@stratalog/proto'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { ClientServices } from '../../service/client-services.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { DeliveryId, JobResult } from '../../service/share-groups/share-api.ts'

export interface ShareRecord extends DeliveryId {
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

/**
 * Applies an outcome to the records, with one coordinator request per topic.
 * @returns the records for which the coordinator accepted the outcome. The locks of the others are left to expire.
 */
export async function settleRecords(
  { shares, topicNames }: Pick<ClientServices, 'shares' | 'topicNames'>,
  context: RequestContext,
  groupId: string,
  records: readonly ShareRecord[],
  outcome: JobResult['outcome'],
): Promise<ReadonlySet<ShareRecord>> {
  const submitForTopic = async (topicRecords: readonly ShareRecord[]): Promise<readonly ShareRecord[]> => {
    const name = topicNames.nameWithoutAuthorization(topicRecords[0]!.topicId)
    if (name === null) return []
    const results = topicRecords.map(({ partition, offset, epoch, attempt }) => {
      return { delivery: { partition, offset, epoch, attempt }, outcome }
    })
    const errors = await resultOrError(() => shares.reportResults(context, groupId, name, results))
    return isStratalogError(errors) ? [] : topicRecords.filter((_, index) => errors[index] === null)
  }
  const byTopic = Map.groupBy(records, ({ topicId }) => topicId)
  const settled = await Promise.all(byTopic.values().map(submitForTopic))
  return new Set(settled.flat())
}
