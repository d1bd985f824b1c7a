/** Determines whether a URL has a backup or tiered history, and selects the cluster. */
import { listClusterIds, type ObjectStore } from '@stratalog/bucket'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { SourceCallOptions } from '../source.ts'
import { BackupCatalog, readBackup } from './backup-catalog.ts'
import type { Catalog } from './catalog.ts'
import { TieredCatalog } from './tiered-catalog.ts'

/**
 * Errors: the store's; RESOURCE_NOT_FOUND; INVALID_REQUEST if there are several clusters and none is requested.
 * @param clusterId the requested cluster.
 */
export async function openCatalog(
  store: ObjectStore,
  clusterId: string | undefined,
  options: SourceCallOptions,
): Promise<Catalog> {
  const backup = await readBackup(store, options).catch((error: unknown) => {
    if (isStratalogError(error, 'OBJECT_NOT_FOUND')) return null
    throw error
  })
  if (backup === null) {
    return new TieredCatalog(store, selectCluster(store.url, await listClusterIds(store, options), clusterId))
  }
  selectCluster(store.url, [backup.clusterId], clusterId)
  return new BackupCatalog(store, backup)
}

function selectCluster(url: string, clusterIds: readonly string[], requestedId: string | undefined): string {
  if (clusterIds.length === 0) {
    throw new StratalogError('RESOURCE_NOT_FOUND', `${url} has neither tiered history nor a backup`, {
      hint: "Specify the brokers' remote.storage.url, or the location that has backup.json.",
      metadata: { url },
    })
  }
  if (requestedId === undefined && clusterIds.length === 1) return clusterIds[0]!
  if (requestedId !== undefined && clusterIds.includes(requestedId)) return requestedId
  const list = clusterIds.join(', ')
  const options = {
    hint: 'Select one of them with clusterId.',
    metadata: { field: 'clusterId', clusterIds: clusterIds.join(',') },
  }
  throw requestedId === undefined
    ? new StratalogError('INVALID_REQUEST', `${url} has the history of several clusters: ${list}`, options)
    : new StratalogError('RESOURCE_NOT_FOUND', `${url} has no cluster ${requestedId}; it has ${list}`, options)
}
