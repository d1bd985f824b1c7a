/**
 * The *cluster manifest*: all that a restore needs besides the histories of the partitions.
 *
 * ```
 *  <cluster id>/cluster/<founding id>/
 *      <stamp>.json              the greatest key is the current manifest
 *      <stamp>.<number>.jsonl    delayed jobs, users or schemas
 * ```
 * The epoch of these stamps is the active controller's. The founding id keeps a cluster from replacing the state of an
 * earlier one that had the same cluster id.
 */
import { isClusterId } from '../format/history-listing.ts'
import { parseChecksummed, withChecksum } from '../format/manifest-codec.ts'
import { STAMP_PATTERN, type Stamp } from '../format/stamp.ts'
import { retryIfCorrupt } from '../format/verified-reads.ts'
import { listDirectories, listObjects, type ObjectStore, type RequestOptions } from '../store/object-store.ts'
import type { BackupGroup, BackupSettings, DelayedJobsFile, Omission, SchemasFile, StoredFile } from './saved-state.ts'

const FORMAT = 'stratalog-cluster'
/** Later versions are rejected. */
const VERSION = 1
const NAME = new RegExp(`^(${STAMP_PATTERN})\\.(json|\\d+\\.jsonl)`)

export interface SavedTopic {
  readonly name: string
  readonly topicId: string
  /** The name in the keys of its history. */
  readonly directoryName: string
  /** Null while the topic exists. A deleted topic is listed for as long as its history is kept. */
  readonly deletedAtMs: number | null
  readonly isTiered: boolean
  /** False for a tiered topic with `remote.log.copy.disable=true`. */
  readonly isUploading: boolean
  readonly partitionCount: number
  readonly replicationFactor: number
  /** If true, nobody has chosen the factor. */
  readonly hasDefaultReplicationFactor?: boolean | undefined
  /** The settings that the topic overrides, and the effective values of all others. */
  readonly configs: Readonly<Record<string, string>>
  readonly inheritedConfigs: Readonly<Record<string, string>>
  readonly delayedJobs: DelayedJobsFile | null
}

export interface ClusterState {
  readonly topics: readonly SavedTopic[]
  readonly groups: readonly BackupGroup[]
  /** As in a backup. */
  readonly access: { readonly users: StoredFile; readonly acls: readonly object[]; readonly quotas: readonly object[] }
  readonly settings: readonly BackupSettings[]
  /** Absent if the cluster has never used its registry. */
  readonly schemas?: SchemasFile | undefined
  readonly omissions: readonly Omission[]
  /** The addresses for clients, at which a tool can see whether the cluster still runs. Absent before release 0.4.0. */
  readonly brokers?: readonly { readonly host: string; readonly port: number }[] | undefined
}

export interface ClusterIdentity {
  readonly clusterId: string
  readonly foundingId: string | null
}

export interface ClusterManifest extends ClusterIdentity, ClusterState {
  readonly release: string
  readonly stamp: Stamp
  readonly writtenAtMs: number
}

/** A cluster that has a manifest in a bucket. */
export interface StoredCluster extends ClusterIdentity {
  /** Of its current manifest. */
  readonly key: string
  readonly modifiedMs: number
}

export interface ClusterKey {
  readonly key: string
  readonly stamp: Stamp
  readonly isManifest: boolean
  readonly modifiedMs: number
}

const NO_FOUNDING_ID = 'none'

export function clusterDirectory({ clusterId, foundingId }: ClusterIdentity): string {
  return `${clusterId}/cluster/${foundingId ?? NO_FOUNDING_ID}`
}

export function encodeClusterManifest(manifest: ClusterManifest): Buffer {
  return withChecksum(`${JSON.stringify({ format: FORMAT, version: VERSION, ...manifest }).slice(0, -1)},\n`)
}

/** Errors: OBJECT_NOT_FOUND, OBJECT_CORRUPT, UNSUPPORTED_FORMAT; the store's. */
export function readClusterManifest(
  bucket: ObjectStore,
  key: string,
  options: RequestOptions = {},
): Promise<ClusterManifest> {
  return retryIfCorrupt(async () => {
    const fields = parseChecksummed(await bucket.get(key, options), `${bucket.url}/${key}`, FORMAT, VERSION)
    return fields as unknown as ClusterManifest
  })
}

/** Returns the keys that a cluster's controllers have written, ascending. */
export async function listClusterKeys(
  bucket: ObjectStore,
  cluster: ClusterIdentity,
  options: RequestOptions,
): Promise<ClusterKey[]> {
  const prefix = `${clusterDirectory(cluster)}/`
  const keys: ClusterKey[] = []
  for await (const { key, modifiedMs } of listObjects(bucket, prefix, options)) {
    const [, stamp] = NAME.exec(key.slice(prefix.length)) ?? []
    if (stamp !== undefined) keys.push({ key, stamp, modifiedMs, isManifest: key.endsWith('.json') })
  }
  return keys.sort((left, right) => (left.key < right.key ? -1 : 1))
}

/** Returns the founding ids of the clusters with this id that have saved their state. */
export async function listFoundingIds(
  bucket: ObjectStore,
  clusterId: string,
  options: RequestOptions,
): Promise<(string | null)[]> {
  const names = await listDirectories(bucket, `${clusterId}/cluster/`, options)
  return names.map((name) => (name === NO_FOUNDING_ID ? null : name))
}

/** Finds the current manifest of each cluster directly below the store's root, even if its topics are all empty. */
export async function listClusterManifests(
  bucket: ObjectStore,
  options: RequestOptions = {},
): Promise<StoredCluster[]> {
  const found: StoredCluster[] = []
  for (const clusterId of (await listDirectories(bucket, '', options)).filter(isClusterId)) {
    for (const foundingId of await listFoundingIds(bucket, clusterId, options)) {
      const cluster = { clusterId, foundingId }
      const current = (await listClusterKeys(bucket, cluster, options)).findLast(({ isManifest }) => isManifest)
      if (current !== undefined) found.push({ ...cluster, key: current.key, modifiedMs: current.modifiedMs })
    }
  }
  return found
}
