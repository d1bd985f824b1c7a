/** Tells the application why it waits for tiered records. Such a failure can last until an operator repairs the bucket. */
import type { Client } from '@stratalog/client'
import type { StratalogError, TopicPartition } from '@stratalog/proto'

type Notices = Client['notices']

export function isBucketFailure(error: StratalogError | null): boolean {
  return error?.code === 'STORAGE_ERROR' && error.metadata['reason'] === 'bucket'
}

/** Ignores errors that do not come from the bucket. */
export function reportBucketFailure(notices: Notices, name: TopicPartition, error: StratalogError): void {
  if (!isBucketFailure(error)) return
  const { topic, partition } = name
  notices.reportOnce(subjectOf(name), {
    code: 'BUCKET_NOT_READABLE',
    message: error.message,
    hint: 'The read is retried, and no record is skipped. See `stratalog cluster health`.',
    details: { topic, partition },
  })
}

export function settleBucketFailure(notices: Notices, name: TopicPartition): void {
  const { topic, partition } = name
  notices.settle(subjectOf(name), `${topic}-${partition} can be read again`, { topic, partition })
}

function subjectOf({ topic, partition }: TopicPartition): string {
  return `bucket ${topic}-${partition}`
}
