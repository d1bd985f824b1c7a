/** Connects tiered storage to the broker. Its code is loaded only if the broker has a bucket. */

import type { ObjectStore } from '@stratalog/bucket'
import { isStratalogError, pluralize } from '@stratalog/proto'
import type { ClusterDiskSpace } from '../cluster/cluster-disk-space.ts'
import type { Settings } from '../config/settings.ts'
import type { Partition } from '../partition/partition.ts'
import type { DiskPressure } from '../partition/replica-history.ts'
import { type ReportedProblem, reported } from '../runtime/reported-problem.ts'
import { StartupError } from '../runtime/startup-error.ts'
import type { Tiering } from '../tiering/tiering.ts'
import type { TieringHost } from '../tiering/tiering-types.ts'

export type TieringFactory = (host: TieringHost) => Tiering

/** How long one request is retried. Rounds and readers retry for longer, and report the error meanwhile. */
const RETRY_TIMEOUT_MS = 3000
/** Uploaded segments are removed once less than this is free, which leaves time before writes would be rejected. */
const TIGHT_DISK = { fraction: 0.3, bytesMax: 10 * 1024 ** 3 }

/**
 * Returns undefined if the broker has no bucket. The bucket is not accessed. Errors: StartupError CONFIG_INVALID.
 * @param settings reflects dynamic changes.
 */
export async function loadTiering(
  settings: Settings,
  aroundBucket = (bucket: ObjectStore): ObjectStore => bucket,
): Promise<TieringFactory | undefined> {
  if (settings['remote.storage.url'] === '') return undefined
  const [{ hashInThread, openThreadedStore, parseBucketUrl }, { Tiering }, { BucketRequests }] = await Promise.all([
    import('@stratalog/bucket'),
    import('../tiering/tiering.ts'),
    import('../tiering/bucket-requests.ts'),
  ])
  const location = asStartupStep(() =>
    parseBucketUrl(settings['remote.storage.url'], {
      endpoint: settings['remote.storage.endpoint'],
      region: settings['remote.storage.region'],
      credentials: settings['remote.storage.credentials'],
    }),
  )
  return (host) => {
    const bucketRequests = new BucketRequests()
    const bucket = openThreadedStore(location, {
      retryTimeoutMs: RETRY_TIMEOUT_MS,
      onAttempt: (report) => bucketRequests.record(report),
    })
    return new Tiering(host, {
      bucket: aroundBucket(bucket),
      bucketRequests,
      hash: hashInThread,
      deleteDelayMs: settings['remote.storage.delete.delay.ms'],
      memoryBytes: settings['remote.storage.memory.bytes'],
      savesUsers: settings['remote.storage.save.users'],
      uploadBytesPerSecond: () => settings['remote.log.manager.copy.max.bytes.per.second'],
      downloadBytesPerSecond: () => settings['remote.log.manager.fetch.max.bytes.per.second'],
      copiesOnlyTail: () => settings['follower.fetch.last.tiered.offset.enable'],
    })
  }
}

function asStartupStep<Result>(step: () => Result): Result {
  try {
    return step()
  } catch (error) {
    if (!isStratalogError(error)) throw error
    throw new StartupError(
      'CONFIG_INVALID',
      `remote.storage.${error.metadata['field']}: ${error.message}. ${error.hint}`,
    )
  }
}

export function diskPressureOf({ space, level }: Pick<ClusterDiskSpace, 'space' | 'level'>): DiskPressure {
  if (level.level !== 'ample') return 'low'
  if (space === null) return 'none'
  return space.freeBytes < Math.min(TIGHT_DISK.bytesMax, space.totalBytes * TIGHT_DISK.fraction) ? 'tight' : 'none'
}

/** Returns the health problem of a broker that has tiered replicas but no bucket. */
export function missingBucketProblems(partitions: Iterable<Partition>): ReportedProblem[] {
  let count = 0
  for (const { history } of partitions) {
    if (history?.needsBucket) count++
  }
  if (count === 0) return []
  return reported(
    'uploads-stopped',
    `tiered storage: this broker has ${pluralize(count, 'tiered replica')} but no remote.storage.url, so it neither uploads, trims nor reads their history`,
  )
}
