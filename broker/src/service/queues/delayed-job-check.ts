/** Encodes delayed jobs as a batch, and predicts whether their topic will accept it. */
import { StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { isCompacted, type PartitionConfig } from '../../config/partition-config.ts'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'

type JobRecord = Pick<DelayedJob, 'key' | 'value' | 'headers'>

export function buildJobBatch(
  jobs: readonly JobRecord[],
  timestamp: number,
  producerId: number,
  baseSequence: number,
): Buffer {
  const builder = new RecordBatchBuilder({ initialBytes: 4096 })
  for (const { key, value, headers } of jobs) builder.append({ key, value, headers: [...headers], timestamp })
  return builder.buildSync({ producerId, producerEpoch: 0, baseSequence })
}

/** Errors: MESSAGE_TOO_LARGE, INVALID_RECORD: those that the job would get when it is due. */
export function assertAcceptable(topic: string, config: PartitionConfig, job: JobRecord): void {
  const bytes = buildJobBatch([job], 0, 0, 0).length
  if (bytes > config.maxMessageBytes) {
    const text = `the job has ${bytes} bytes; max.message.bytes of ${topic} is ${config.maxMessageBytes}`
    throw new StratalogError('MESSAGE_TOO_LARGE', text, { topic })
  }
  if (job.key === null && isCompacted(config)) {
    throw new StratalogError('INVALID_RECORD', `the job has no key, which the compacted topic ${topic} requires`, {
      topic,
    })
  }
}
