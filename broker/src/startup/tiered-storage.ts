/** Connects tiered storage to the broker. Its code is loaded only if the broker has a bucket. */

import type { ObjectStore } from '@stratalog/bucket'
import { isStratalogError, pluralize } from '@stratalog/proto'
import type { ClusterDiskSpace } from '../cluster/cluster-disk-space.ts'
import { REMOTE_STORAGE_SETTINGS, type RemoteStorageSettings } from '../config/remote-storage-settings.ts'
import type { Settings } from '../config/settings.ts'
import type { Partition } from '../partition/partition.ts'
import type { DiskPressure } from '../partition/replica-history.ts'
import { type ReportedProblem, reported } from '../runtime/reported-problem.ts'
import { StartupError } from '../runtime/startup-error.ts'
import { EXPOSED_WARNING } from '../storage/data-directory.ts'
import type { Tiering } from '../tiering/tiering.ts'
import type { TieringHost } from '../tiering/tiering-types.ts'

export type TieringFactory = (host: TieringHost) => Tiering

/** How long one request is retried. Rounds and readers retry for longer, and report the error meanwhile. */
const RETRY_TIMEOUT_MS = 3000
/** Uploaded segments are removed once less than this is free, which leaves time before writes would be rejected. */
const TIGHT_DISK = { fraction: 0.3, bytesMax: 10 * 1024 ** 3 }
const REQUEST_STYLE_SETTINGS = [
  'remote.storage.addressing',
  'remote.storage.encryption',
  'remote.storage.kms.key.id',
  'remote.storage.kms.bucket.key',
] as const
/** With a directory, these have no effect. */
const CONNECTION_SETTINGS = ['remote.storage.endpoint', 'remote.storage.region', 'remote.storage.credentials'] as const

/**
 * Returns undefined if the broker has no bucket. The bucket is not accessed. Errors: StartupError CONFIG_INVALID.
 * @param settings reflects dynamic changes.
 */
export async function loadTiering(
  settings: Settings,
  aroundBucket = (bucket: ObjectStore): ObjectStore => bucket,
): Promise<TieringFactory | undefined> {
  const isSet = (name: keyof RemoteStorageSettings): boolean => settings[name] !== REMOTE_STORAGE_SETTINGS[name].default
  if (settings['remote.storage.url'] === '') {
    const name = REQUEST_STYLE_SETTINGS.find(isSet)
    if (name === undefined) return undefined
    const message = `${name} requires remote.storage.url. Tables and backups take this option from their own URLs.`
    throw new StartupError('CONFIG_INVALID', message)
  }
  const [{ hashInThread, openThreadedStore, parseBucketUrl, restrictBucket }, { Tiering }, { BucketRequests }] =
    await Promise.all([
      import('@stratalog/bucket'),
      import('../tiering/tiering.ts'),
      import('../tiering/bucket-requests.ts'),
    ])
  const location = asStartupStep(() =>
    parseBucketUrl(settings['remote.storage.url'], {
      endpoint: settings['remote.storage.endpoint'],
      region: settings['remote.storage.region'],
      credentials: settings['remote.storage.credentials'],
      addressing: settings['remote.storage.addressing'],
      encryption: settings['remote.storage.encryption'],
      'kms.key.id': settings['remote.storage.kms.key.id'],
      'kms.bucket.key': String(settings['remote.storage.kms.bucket.key']),
    }),
  )
  const ignored = location.kind === 'directory' ? CONNECTION_SETTINGS.filter(isSet) : []
  return (host) => {
    for (const name of ignored)
      host.logger.warn({ setting: name }, 'the setting has no effect, because remote.storage.url is a directory')
    // In the background, because a mount that hangs must not stop the broker.
    void restrictBucket(location).then((entries) => {
      if (entries.length > 0) host.logger.warn({ bucket: settings['remote.storage.url'], entries }, EXPOSED_WARNING)
    })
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
  const count = [...partitions].filter(({ history }) => history?.needsBucket).length
  if (count === 0) return []
  return reported(
    'uploads-stopped',
    `tiered storage: this broker has ${pluralize(count, 'tiered replica')} but no remote.storage.url, so it neither uploads, trims nor reads their history`,
  )
}
