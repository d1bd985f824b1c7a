/** The unary calls of the Produce service. */
import { bufferOf, ProduceService } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { plainRecordsOf, resultsMessage } from '../../service/plain-records/record-messages.ts'
import type { GrpcServer } from './grpc-server.ts'

/** Maximum number of protobuf fields across all records of a request. */
const RECORD_FIELDS_MAX = 1_000_000

/** @param assertServing throws SHUTTING_DOWN while the broker stops. */
export function bindProduceCalls(
  server: GrpcServer,
  { produce, restore }: Pick<ClientServices, 'produce' | 'restore'>,
  requestBytesMax: number,
  assertServing: () => void,
): void {
  const limits = { bytesMax: requestBytesMax, fieldCountMax: RECORD_FIELDS_MAX, depth: 2 } as const
  server.unary(
    ProduceService.produceRecords,
    async (request, context) => {
      assertServing()
      return resultsMessage(await produce.appendRecords(context, plainRecordsOf(request)))
    },
    limits,
  )
  server.unary(ProduceService.initProducerId, (identity, context) => {
    assertServing()
    // A new producer must send -1, because an unset proto3 number reads as 0, which is a valid id and epoch.
    const isNew = identity.producerId < 0 || identity.producerEpoch < 0
    return produce.initProducerId(context, isNew ? null : identity)
  })
  server.unary(
    ProduceService.restoreBatches,
    async ({ topic, topicId, partition, startOffset, endOffset, recordBatches }, context) => {
      assertServing()
      const batches = bufferOf(recordBatches)
      const target = { topic, topicId, partition }
      return { endOffset: await restore.restoreBatches(context, target, { startOffset, endOffset, batches }) }
    },
    { ...limits, depth: 1 },
  )
  server.unary(
    ProduceService.holdStandbys,
    ({ topics, release }, context) => {
      restore.holdStandbys(context, topics, !release)
      return {}
    },
    { bytesMax: 4 * 1024 * 1024, fieldCountMax: 100_000, depth: 1 },
  )
}
