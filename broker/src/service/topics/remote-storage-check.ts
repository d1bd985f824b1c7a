/** Rejects enabling tiered storage for a topic while a broker could not use the bucket. */
import { StratalogError } from '@stratalog/proto'
import { REMOTE_STORAGE_ENABLE } from '../../config/remote-storage-rules.ts'
import type { Tiering } from '../../tiering/tiering.ts'

/**
 * Does nothing unless the change enables tiered storage. Errors: INVALID_CONFIG, with the store's own error.
 * @param tiering null if this broker has no bucket.
 * @param before the topic's own configs; empty for a new topic.
 */
export async function assertBucketUsable(
  tiering: Pick<Tiering, 'probeCluster'> | null,
  brokerId: number,
  before: ReadonlyMap<string, string>,
  set: ReadonlyMap<string, string>,
): Promise<void> {
  if (set.get(REMOTE_STORAGE_ENABLE) !== 'true' || before.get(REMOTE_STORAGE_ENABLE) === 'true') return
  const metadata = { key: REMOTE_STORAGE_ENABLE }
  if (tiering === null) {
    const message = `${REMOTE_STORAGE_ENABLE}=true needs a bucket, but broker ${brokerId} has no remote.storage.url`
    throw new StratalogError('INVALID_CONFIG', message, { hint: 'Set remote.storage.url on all brokers.', metadata })
  }
  for (const { brokerId: id, error } of await tiering.probeCluster()) {
    if (error === null) continue
    const message = `${REMOTE_STORAGE_ENABLE}=true needs a bucket that all brokers can use, but broker ${id} cannot: ${error.message}`
    throw new StratalogError('INVALID_CONFIG', message, { cause: error, hint: error.hint, metadata })
  }
}
