/** Creates a broker's real tiered storage on the simulated bucket and clock. */
import { type ObjectStore, RetryingStore } from '@stratalog/bucket'
import type { TieringFactory } from '../../../startup/tiered-storage.ts'
import { BucketRequests } from '../../../tiering/bucket-requests.ts'
import { Tiering } from '../../../tiering/tiering.ts'
import type { TieringSimOptions } from './tiering-options.ts'

const RETRY_TIMEOUT_MS = 1000

export function simulatedTiering(store: ObjectStore, options: TieringSimOptions): TieringFactory {
  const { limits, roundIntervalMs, deleteDelayMs, memoryBytes, copiesOnlyTail } = options
  return (host) =>
    new Tiering(host, {
      bucket: new RetryingStore(store, { retryTimeoutMs: RETRY_TIMEOUT_MS, clock: host.clock, random: host.random }),
      bucketRequests: new BucketRequests(),
      deleteDelayMs,
      memoryBytes,
      savesUsers: false,
      uploadBytesPerSecond: 0,
      downloadBytesPerSecond: 0,
      copiesOnlyTail,
      limits,
      roundIntervalMs,
    })
}
