/** The client write API: whole record batches, or plain records that the broker batches. */

import { StratalogError } from '@stratalog/proto'
import type { ProducerIdentity } from '../../controller/producer-ids.ts'
import { CLUSTER, type RequiredPermission } from '../../security/access-control.ts'
import { PlainAppender } from '../plain-records/append-records.ts'
import type { PlainProduceRequest, RecordResult } from '../plain-records/record-types.ts'
import { totalRecordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { BatchAppender, type BatchAppenderOptions } from './batch-appender.ts'

/** Either permission allows a client to obtain a producer id. */
export const PRODUCER_PERMISSIONS: readonly RequiredPermission[] = [
  { operation: 'write', type: 'topic', name: null },
  { operation: 'idempotent-write', type: 'cluster', name: CLUSTER },
]

export class ProduceApi {
  /** The number of batches rejected since startup, by error code. */
  readonly rejectionCounts: Map<string, number> = new Map()
  readonly #options: ServiceContext & BatchAppenderOptions
  readonly #plainAppender: PlainAppender

  constructor(options: ServiceContext) {
    this.#options = { ...options, refusals: this.rejectionCounts }
    this.#plainAppender = new PlainAppender(options)
  }

  /** Opens an appender for one stream or connection. It reports each partition's results in batch order. */
  openAppender(context: RequestContext): BatchAppender {
    return new BatchAppender(context, this.#options)
  }

  /**
   * Returns results in record order. Request-level errors: TOPIC_AUTHORIZATION_FAILED, INVALID_TIMESTAMP,
   * UNKNOWN_TOPIC_OR_PARTITION, OVERLOADED, THROTTLING_QUOTA_EXCEEDED.
   */
  async appendRecords(context: RequestContext, request: PlainProduceRequest): Promise<readonly RecordResult[]> {
    const { produceBudget } = context.connection
    const { access, quotas } = this.#options
    access.assert(context, 'write', 'topic', request.topic)
    if (quotas.writeMeters.hasQuotas) await quotas.admitWrite(context, () => totalRecordBytes(request.records))
    return await this.#plainAppender.append(produceBudget, request)
  }

  /**
   * Returns a new producer id, or the next epoch of the client's existing one. Errors: CLUSTER_AUTHORIZATION_FAILED.
   */
  async initProducerId(context: RequestContext, currentIdentity: ProducerIdentity | null): Promise<ProducerIdentity> {
    const denial = this.#options.access.authorizationErrorUnlessAny(context, PRODUCER_PERMISSIONS)
    if (denial !== null) {
      throw new StratalogError(
        denial.code,
        `${denial.message}, nor to write any topic: a producer needs Write on its topics`,
      )
    }
    const controller = this.#options.controller()
    if (currentIdentity === null) return await controller.producerIds.allocate()
    return await controller.producerIds.nextEpoch(currentIdentity.producerId, currentIdentity.producerEpoch)
  }
}
