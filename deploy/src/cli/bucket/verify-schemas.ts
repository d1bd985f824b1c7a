/** Audits the current cluster manifests of a bucket, and the schema registries that they name. */
import {
  isLostObject,
  listClusterManifests,
  type ObjectStore,
  readClusterManifest,
  readSchemaEntries,
} from '@stratalog/bucket'
import { checkedEntry } from '@stratalog/registry/state'

export interface VerifiedSchemas {
  readonly clusterId: string
  readonly foundingId: string | null
  /** Null if the files cannot be read. */
  readonly schemaCount: number | null
  /** Describes a missing or corrupt object; null if there is none. */
  readonly problem: string | null
  /** Whether the registry was unavailable when the manifest was written. */
  readonly isOutdated: boolean
}

/** Reads every byte. Clusters without a registry are omitted. Errors: the store's. */
export async function auditSchemas(store: ObjectStore, signal: AbortSignal): Promise<VerifiedSchemas[]> {
  const verified: VerifiedSchemas[] = []
  for (const { clusterId, foundingId, key } of await listClusterManifests(store, { signal })) {
    try {
      const { schemas, omissions } = await readClusterManifest(store, key, { signal })
      if (schemas === undefined) continue
      await readSchemaEntries(store, schemas, checkedEntry, { signal })
      const isOutdated = omissions.some(({ part }) => part === 'schemas')
      verified.push({ clusterId, foundingId, schemaCount: schemas.schemaCount, problem: null, isOutdated })
    } catch (error) {
      if (!isLostObject(error)) throw error
      verified.push({ clusterId, foundingId, schemaCount: null, problem: error.message, isOutdated: false })
    }
  }
  return verified
}
