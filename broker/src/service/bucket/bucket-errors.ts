/** The errors of bucket operations in a cluster, or for a topic, that cannot use tiered storage. */
import { StratalogError } from '@stratalog/proto'

const BUCKET_HINT = 'Set the same remote.storage.url on all brokers, and restart them.'

export function noBucketError(): StratalogError {
  const message = 'the cluster has no bucket: remote.storage.url is not set on any live broker'
  return new StratalogError('INVALID_CONFIG', message, { hint: BUCKET_HINT })
}

export function missingBucketError(brokerId: number): StratalogError {
  return new StratalogError('INVALID_CONFIG', `broker ${brokerId} has no remote.storage.url`, { hint: BUCKET_HINT })
}

export function notTieredError(topic: string): StratalogError {
  const hint = `Enable it with: stratalog topic alter ${topic} --config remote.storage.enable=true`
  return new StratalogError('INVALID_REQUEST', `topic ${topic} is not tiered`, { topic, hint })
}

export function uploadsDisabledError(topic: string): StratalogError {
  const hint = `Resume them with: stratalog topic alter ${topic} --config remote.log.copy.disable=false`
  return new StratalogError('INVALID_REQUEST', `uploads of topic ${topic} are disabled`, { topic, hint })
}
