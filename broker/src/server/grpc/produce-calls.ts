/** The unary calls of the Produce service. */
import { bufferOf, ProduceService } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { plainRecordsOf, resultsMessage } from '../../service/plain-records/record-messages.ts'
import type { GrpcServer } from './grpc-server.ts'

/** Records and headers of a request. */
const ENTRIES_MAX = 500_000

/** @param assertServing throws SHUTTING_DOWN while the broker stops. */
export function bindProduceCalls(
  server: GrpcServer,
  { produce, restore }: Pick<ClientServices, 'produce' | 'restore'>,
  requestBytesMax: number,
  assertServing: () => void,
): void {
  const limits = { bytesMax: requestBytesMax, entriesMax: ENTRIES_MAX }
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
    limits,
  )
  server.unary(ProduceService.holdStandbys, ({ topics, release }, context) => {
    restore.holdStandbys(context, topics, !release)
    return {}
  })
}
