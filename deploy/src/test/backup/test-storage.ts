/** Direct access to a backup's storage for tests, and a storage that fails as if the process had been killed. */
import { type BucketLocation, type ObjectStore, openStore, parsePathOrUrl } from '@stratalog/bucket'
import type { BackupManifest } from '@stratalog/bucket/backup'
import { StratalogError } from '@stratalog/proto'
import { BackupReader } from '../../backup/backup-reader.ts'
import { BackupStorage } from '../../backup/backup-storage.ts'

export function readerOf(path: string): BackupReader {
  return new BackupReader(BackupStorage.open(path))
}

export function readManifest(path: string): Promise<BackupManifest> {
  return readerOf(path).readManifest()
}

/**
 * Returns a storage whose requests all fail from kill point number `point` (from 0). Each PUT and DELETE has two points:
 * before and after it takes effect. In a directory, a PUT that is killed at the first leaves a temporary file.
 */
export function storageKilledAt(point: number, location: BucketLocation, store: ObjectStore): BackupStorage {
  let count = 0
  const killed = (): StratalogError => new StratalogError('BUCKET_UNAVAILABLE', 'killed')
  const modify = async (request: () => Promise<void>, leaveLeftover?: () => Promise<void>): Promise<void> => {
    if (count > point) throw killed()
    if (count++ === point) {
      await leaveLeftover?.()
      throw killed()
    }
    await request()
    if (count++ >= point) throw killed()
  }
  return new BackupStorage(location, {
    url: store.url,
    put: (key, body) =>
      modify(
        () => store.put(key, body),
        async () => {
          if (location.kind === 'directory') await store.put(`${key}.0123abcd.tmp`, body.subarray(0, 10))
        },
      ),
    delete: (key) => modify(() => store.delete(key)),
    get: (key, options) => (count > point ? Promise.reject(killed()) : store.get(key, options)),
    list: (prefix, options) => (count > point ? Promise.reject(killed()) : store.list(prefix, options)),
    close: () => store.close(),
  })
}

export function directoryKilledAt(point: number, path: string): BackupStorage {
  const location = parsePathOrUrl(path)
  return storageKilledAt(point, location, openStore(location))
}
