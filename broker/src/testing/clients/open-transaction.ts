/** Opens a transaction through the wire protocol, because a producer would buffer a small one until its commit. */
import assert from 'node:assert/strict'
import { ProduceService, TransactionsService } from '@stratalog/proto'
import { clientBatch } from '../client-batches.ts'
import type { WireClient } from './wire-client.ts'

export interface OpenedTransaction {
  readonly producerId: number
  readonly producerEpoch: number
}

/** Writes the record `uncommitted-0` to partition 0 in a new transaction. `client` is connected to its leader. */
export async function openTransaction(client: WireClient, topic: string): Promise<OpenedTransaction> {
  const { transactions } = await client.call(TransactionsService.init, { count: 1, timeoutMs: 600_000 })
  const transaction = { producerId: transactions[0]!.producerId!, producerEpoch: transactions[0]!.producerEpoch ?? 0 }
  const recordBatch = clientBatch('uncommitted', { ...transaction, transactional: true, timestamp: Date.now() })
  const stream = client.stream(ProduceService.produceStream)
  stream.send({ batches: [{ correlationId: 1, topic, partition: 0, recordBatch }] })
  const { error } = await stream.next(({ acks }) => acks[0], 'the batch is acknowledged')
  stream.halfClose()
  assert.equal(error ?? null, null)
  return transaction
}
