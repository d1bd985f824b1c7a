/**
 * Writes the batches of a backup at their original offsets.
 *
 * Requires the Alter permission on the cluster, regardless of topic permissions, because such batches can have
 * arbitrary timestamps and can exhaust a partition's offsets.
 */

import { isStratalogError } from '@stratalog/proto'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { StoredRange } from '../../partition/restore-path.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { NamedPartition } from './batch-appender.ts'

export class RestoreApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  holdStandbys(context: RequestContext, topics: readonly string[], isHeld: boolean): void {
    this.#broker.access.assertOnCluster(context, 'alter')
    this.#broker.restoreHolds.set(topics, isHeld)
  }

  /**
   * Writes a range of batches; see RestorePath.restore. This broker must be the partition's leader.
   * Errors: CLUSTER_AUTHORIZATION_FAILED, NOT_LEADER_OR_FOLLOWER, OVERLOADED, THROTTLING_QUOTA_EXCEEDED.
   * @returns the end offset of the written range (exclusive).
   */
  async restoreBatches(context: RequestContext, target: NamedPartition, range: StoredRange): Promise<number> {
    const { access, registry, errors, quotas } = this.#broker
    access.assertOnCluster(context, 'alter')
    const { topic, partition, topicId } = target
    if (isInternalTopic(topic)) throw internalTopicError(topic)
    const { startOffset, endOffset, batches } = range
    if (!(startOffset >= 0 && endOffset >= startOffset && Number.isSafeInteger(endOffset))) {
      throw invalidField('end_offset', `the range is ${startOffset} to ${endOffset}; it must lie in 0 to 2^53-1`)
    }
    await quotas.admitWrite(context, () => batches.length)
    const { produceBudget } = context.connection
    produceBudget.acquire(batches.length)
    try {
      return await orThrow(registry.get(topic, partition, topicId)).restore(range)
    } catch (error) {
      throw isStratalogError(error) ? errors.of(error) : error
    } finally {
      produceBudget.release(batches.length)
    }
  }
}
