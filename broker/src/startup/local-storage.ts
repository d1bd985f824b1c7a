/** Opens a broker's local storage: the data directory, and the file system through which the logs are accessed. */
import type { BrokerConfig } from '../config/load-config.ts'
import { resetAppliedPositions } from '../coordinator/group-host/group-record-store.ts'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import type { Logger } from '../runtime/logger.ts'
import { threadPoolSize } from '../runtime/thread-pool.ts'
import { DataDirectory } from '../storage/data-directory.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { type BrokerStorage, MemoryDirectory } from '../storage/memory-directory.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { openSharedSync } from '../storage/shared-sync.ts'
import { SyncQueue } from '../storage/sync-queue.ts'
import type { Embedding, StartupDependencies } from './broker-dependencies.ts'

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
    repairStore: resetAppliedPositions,
  })
}

export function openFileSystem(
  directory: string,
  { settings }: BrokerConfig,
  { syncFileSystem, dropPages, logger, clock = SYSTEM_CLOCK }: StartupDependencies,
): FileSystem {
  const dropCachedPages = settings['follower.cache.drop'] ? dropPages : undefined
  const mayUseSyncfs = settings['flush.syncfs.enabled'] && syncFileSystem !== undefined
  const sharedSync = mayUseSyncfs ? openSharedSync(directory, syncFileSystem) : null
  if (sharedSync === null) return new NodeFileSystem(null, dropCachedPages)
  const { device, syncAll } = sharedSync
  const queue = new SyncQueue({ separateCountMax: settings['flush.concurrency.max'], syncAll, clock, logger })
  return new NodeFileSystem({ device, queue }, dropCachedPages)
}

/** File I/O runs in the libuv thread pool, so a small pool limits concurrent reads and syncs. */
export function warnIfThreadPoolIsSmall(logger: Logger): void {
  const threads = threadPoolSize()
  if (threads >= THREAD_POOL_MIN) return
  logger.warn({ threads, advisedMin: THREAD_POOL_MIN }, 'set UV_THREADPOOL_SIZE: the thread pool is small')
}
