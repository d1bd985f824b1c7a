/** Opens a broker's local storage: the data directory, and the file system through which the logs are accessed. */

import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '@stratalog/proto'
import { permissionsBelow } from '@stratalog/proto/private-directory'
import { STORE_CHECKPOINT_FILE } from '@stratalog/proto/segment-files'
import type { BrokerConfig } from '../config/load-config.ts'
import { JournalMarker } from '../log/journal/journal-marker.ts'
import { MetadataError } from '../metadata/metadata-error.ts'
import { type Clock, SYSTEM_CLOCK } from '../runtime/clock.ts'
import type { Histogram } from '../runtime/histogram.ts'
import type { Logger } from '../runtime/logger.ts'
import { StartupError } from '../runtime/startup-error.ts'
import type { Teardown } from '../runtime/teardown.ts'
import { threadPoolSize } from '../runtime/thread-pool.ts'
import { DataDirectory } from '../storage/data-directory.ts'
import {
  DISK_WAIT_INTERVAL_MS,
  DiskWait,
  type DiskWaitSample,
  readBusyMs,
  readHostBusyMs,
} from '../storage/disk-wait.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { newIncarnation } from '../storage/incarnations.ts'
import { type BrokerStorage, MemoryDirectory } from '../storage/memory-directory.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { openSharedSync } from '../storage/shared-sync.ts'
import { StoreCheckpointFile } from '../storage/store-checkpoint.ts'
import { SyncQueue } from '../storage/sync-queue.ts'
import type { Embedding, StartupDependencies } from './broker-dependencies.ts'
import { type OpenedStore, openStore } from './open-store.ts'

const THREAD_POOL_MIN = 24

export async function openDataDirectory(
  { settings }: BrokerConfig,
  embedding: Embedding | undefined,
): Promise<BrokerStorage> {
  const memoryBytesMax = embedding?.memoryBytesMax ?? null
  if (memoryBytesMax !== null) return new MemoryDirectory(memoryBytesMax, settings['broker.id'])
  return await DataDirectory.open({
    path: settings['data.dir'],
    brokerId: settings['broker.id'],
    clusterId: settings['cluster.id'] === '' ? null : settings['cluster.id'],
  })
}

/**
 * Verifies the directory's store, and records this start.
 * Errors: StartupError `DATA_DIRECTORY_UNUSABLE`; MetadataError.
 */
export async function openStoreOf(directory: BrokerStorage, logger: Logger, teardown: Teardown): Promise<OpenedStore> {
  if (!(directory instanceof DataDirectory))
    return { store: directory.store, runs: await newIncarnation(directory.store, randomBytes), notices: [] }
  const { path, store, metadataPath: metadataDirectory, properties } = directory
  const fileSystem = new NodeFileSystem()
  const checkpoint = new StoreCheckpointFile(fileSystem, join(path, STORE_CHECKPOINT_FILE))
  teardown.add('store checkpoint', () => checkpoint.close())
  const identity = { brokerId: properties.brokerId, wasUsed: properties.foundingId !== null }
  const onNewRun = (run: string): Promise<void> => new JournalMarker(fileSystem, path).extendTo(run)
  try {
    return await openStore({
      ...identity,
      onNewRun,
      store,
      checkpoint,
      fileSystem,
      metadataDirectory,
      randomBytes,
      logger,
    })
  } catch (cause) {
    if (cause instanceof MetadataError) throw cause
    const text = `data directory ${path} cannot be used: ${messageOf(cause)}`
    throw new StartupError('DATA_DIRECTORY_UNUSABLE', text, { details: { path }, cause })
  }
}

export function openFileSystem(
  directory: string,
  { settings }: BrokerConfig,
  { syncFileSystem, dropPages, cachedPagesOf, logger, clock = SYSTEM_CLOCK }: StartupDependencies,
): FileSystem {
  const options = {
    dropPages: settings['follower.cache.drop'] ? dropPages : undefined,
    cachedPagesOf,
    permissions: permissionsBelow(statSync(directory)),
  }
  const mayUseSyncfs = settings['flush.syncfs.enabled'] && syncFileSystem !== undefined
  const sharedSync = mayUseSyncfs ? openSharedSync(directory, syncFileSystem) : null
  if (sharedSync === null) return new NodeFileSystem(options)
  const { device, syncAll } = sharedSync
  const queue = new SyncQueue({ separateCountMax: settings['flush.concurrency.max'], syncAll, clock, logger })
  return new NodeFileSystem({ ...options, syncs: { device, queue } })
}

/** Samples the durations of the logs' syncs until the broker stops. */
export function watchDiskWait(times: Histogram, clock: Clock, logger: Logger, teardown: Teardown): DiskWait {
  const sample = (): DiskWaitSample => ({
    syncCount: times.count,
    syncMs: times.sum * 1000,
    busyMs: readBusyMs(),
    hostBusyMs: readHostBusyMs(),
  })
  const wait = new DiskWait(sample(), logger)
  teardown.add(
    'disk wait',
    clock.every(DISK_WAIT_INTERVAL_MS, () => wait.add(sample())),
  )
  return wait
}

/** File I/O runs in the libuv thread pool, so a small pool limits concurrent reads and syncs. */
export function warnIfThreadPoolIsSmall(logger: Logger): void {
  const threads = threadPoolSize()
  if (threads >= THREAD_POOL_MIN) return
  logger.warn({ threads, advisedMin: THREAD_POOL_MIN }, 'set UV_THREADPOOL_SIZE: the thread pool is small')
}
