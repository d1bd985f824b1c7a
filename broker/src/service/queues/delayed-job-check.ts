/** Encodes delayed jobs as a batch, and predicts whether their topic will accept it. */
import { StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { isCompacted, type PartitionConfig } from '../../config/partition-config.ts'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'

export type JobRecord = Pick<DelayedJob, 'key' | 'value' | 'headers'>

/** The size limit of a delayed job. It is stored as one record of the offsets topic, whose batch limit is 8 MiB. */
export const STORED_BYTES_MAX: number = 8 * 1024 * 1024 - 16 * 1024
/** An upper bound for the encoding overhead of one record header. */
const HEADER_OVERHEAD_BYTES = 16
/** An upper bound for the encoding overhead of a batch with one record. */
const BATCH_OVERHEAD_BYTES = 96

/** An upper bound for the size of a job, both in the offsets topic and as a batch of its own. */
export function storedBytes({ key, value, headers }: JobRecord): number {
  let bytes = BATCH_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) {
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  }
  return bytes
}

/** Returns a copy of the job with the header `name` set to `text`. It replaces any existing headers of that name. */
export function withHeader<Job extends JobRecord>(job: Job, name: string, text: string): Job {
  const others = job.headers.filter(({ key }) => key !== name)
  return { ...job, headers: [...others, { key: name, value: Buffer.from(text) }] }
}

/** Errors: MESSAGE_TOO_LARGE. */
export function assertStorable(topic: string, job: JobRecord & Pick<DelayedJob, 'cron'>): void {
  const bytes = storedBytes(job) + Buffer.byteLength(job.cron)
  if (bytes <= STORED_BYTES_MAX) return
  const text = `the job is ${bytes} bytes; the limit for a job with a delay, schedule or id is ${STORED_BYTES_MAX} bytes`
  throw new StratalogError('MESSAGE_TOO_LARGE', text, { topic })
}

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

/** Throws the errors that the job would get when it is due: MESSAGE_TOO_LARGE, INVALID_RECORD. */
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

/** Returns the text of the last header with this name. */
export function headerText(headers: JobRecord['headers'], name: string): string | undefined {
  return headers.findLast(({ key }) => key === name)?.value?.toString()
}
