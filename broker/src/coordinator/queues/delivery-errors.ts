/** Errors for job results that a queue rejects. */
import { StratalogError } from '@stratalog/proto'
import type { DeliveryId, JobPosition } from './queue-types.ts'
import type { Job } from './stored-job.ts'

/**
 * Whether the given delivery was the job's latest. Call it only for a job that no worker holds now.
 * @param currentEpoch the coordinator's current epoch.
 */
export function isLatestDelivery({ attempts }: Job, { attempt, epoch }: DeliveryId, currentEpoch: number): boolean {
  return epoch === currentEpoch ? attempt === attempts : attempt >= attempts
}

export function lockLostError({ partition, offset, attempt }: DeliveryId): StratalogError {
  const text = `job ${partition}@${offset} is no longer locked for attempt ${attempt}: the lock expired, or its coordinator has changed`
  return new StratalogError('LOCK_LOST', text, { partition })
}

export function truncatedJobError({ partition, offset }: JobPosition): StratalogError {
  const text = `job ${partition}@${offset} no longer exists: a recovery has truncated its partition`
  return new StratalogError('LOCK_LOST', text, { partition })
}

export function stagedElsewhereError({ partition, offset }: JobPosition): StratalogError {
  const text = `job ${partition}@${offset} is part of another transaction, whose outcome is not known yet`
  return new StratalogError('CONCURRENT_TRANSACTIONS', text, { partition })
}

export function tooManyRemovedError(partition: number, countMax: number): StratalogError {
  const text = `partition ${partition} has reached the limit of ${countMax} jobs that were removed before delivery`
  return new StratalogError('INVALID_REQUEST', text, {
    partition,
    hint: 'Remove the oldest jobs first, or purge the queue.',
  })
}

export function unknownPartitionError(partition: number, count: number): StratalogError {
  const text = `partition is ${partition}; the queue has ${count} partitions, numbered from 0`
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'partition' } })
}
