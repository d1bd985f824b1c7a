/** Runs producers that commit transactions back to back. Every record is read and counted at the end. */
import { createProducer, type Producer } from '@stratalog/producer'
import { stratalogClient } from '../clients/stratalog-client.ts'
import { runClosedLoop } from './closed-loop.ts'
import { auditLoad } from './consume-load.ts'
import { DEFAULT_BATCHING, type LoadJob, type LoadResult } from './job.ts'
import type { Meter } from './meter.ts'
import { halfRandomValues, PayloadPool } from './payload.ts'

/** Runs for `secondsMax` after the warm-up. Throws if a record is lost or duplicated. */
export async function transactionLoad(job: LoadJob, meter: Meter): Promise<Partial<LoadResult>> {
  const { address, topic, partitionCount, valueBytes, secondsMax = 1, transactions } = job
  if (transactions === undefined) throw new RangeError('a load of transactions needs producers')
  const { producerCount, recordsEach, warmUpSeconds } = transactions
  const payloads = new PayloadPool(halfRandomValues(valueBytes))
  const producers = Array.from({ length: producerCount }, () => createProducer({ bootstrap: address }))
  let writtenCount = 0
  const commit = async (producer: Producer, recordCount: number): Promise<void> => {
    const first = writtenCount
    writtenCount += recordCount
    await producer.transaction(async (tx) => {
      for (let sequence = first; sequence < first + recordCount; sequence++) {
        await tx.send({ topic, partition: sequence % partitionCount, value: payloads.value(sequence) })
      }
    })
  }
  const times = { warmUpSeconds, measuredSeconds: secondsMax }
  const commitNext = (producer: Producer): Promise<void> => commit(producer, recordsEach)
  const { measured, summary } = await runClosedLoop(producers, commitNext, times, meter)
  // Write a final record to each partition, so that the audit can detect the end.
  await commit(producers[0]!, partitionCount)
  await Promise.all(producers.map((producer) => producer.close()))
  const auditJob = { ...job, recordCount: writtenCount }
  const target = { address, topic, partitionCount, batching: DEFAULT_BATCHING }
  const { lostCount, repeatedCount } = await auditLoad(auditJob, stratalogClient, target)
  if (lostCount + repeatedCount > 0)
    throw new Error(`${lostCount} records are lost, and ${repeatedCount} are duplicated`)
  return { ...measured, records: summary.count, valueBytes: 0, latencies: { transaction: summary } }
}
