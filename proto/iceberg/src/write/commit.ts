/**
 * The commit protocol. Version N + 1 is derived from version N, and committed by creating its metadata file on the
 * condition that it does not exist. Of several writers, one succeeds. A commit whose outcome is unknown needs no
 * recovery, even if it takes effect late: all later work begins by loading the head, and competes for the next version.
 *
 * Each version has a *fence*. Files whose base version is below it can no longer be committed, so those that no snapshot
 * names can be deleted, however long their writer is paused.
 */
import { objectCorrupt } from '@stratalog/bucket'
import { fallbackOn, isStratalogError } from '@stratalog/proto'
import { currentSnapshot, FORMAT_VERSION, type TableMetadata } from '../metadata.ts'
import {
  listMetadata,
  loadHead,
  METADATA_DIRECTORY,
  type TableHead,
  versionFilesOf,
  versionKey,
} from '../table-head.ts'
import { tableMismatch } from '../table-location.ts'
import { expireSnapshots } from './expire-snapshots.ts'
import type { PendingWork, TableContext } from './table-context.ts'

/** Derives the next metadata from the head. Returns null if the change no longer applies. */
export type Change = (head: TableHead) => Promise<TableMetadata | null>

const FENCE_PROPERTY = 'stratalog.fence-version'
const HINT_KEY = `${METADATA_DIRECTORY}version-hint.text`
const ATTEMPTS_MAX = 10

export function fenceOf({ properties }: TableMetadata): number {
  return Number(properties[FENCE_PROPERTY]) || 0
}

/**
 * Prepares files on the basis of a version, and commits them. If another commit comes first, the change is applied again.
 * @returns the new head; null if nothing is known to be committed. After an error the outcome is unknown too.
 */
export async function commit(
  context: TableContext,
  base: TableHead,
  prepare: () => Promise<Change | null>,
): Promise<TableHead | null> {
  const work: PendingWork = { baseVersion: base.version }
  context.pendingWork.add(work)
  try {
    const change = await prepare()
    for (let attemptCount = 0; change !== null && attemptCount < ATTEMPTS_MAX; attemptCount++) {
      const head = await loadHead(context.store)
      if (head?.metadata['table-uuid'] !== base.metadata['table-uuid']) return null
      if (fenceOf(head.metadata) > base.version) return null
      checkWritable(context, head)
      const changed = await change(head)
      if (changed === null) return null
      const next = nextVersion(context, head, changed, work)
      if (!(await createVersion(context, next))) continue
      const greatest = await publish(context)
      // A listing that lacks the new version was overtaken by other commits, and proves nothing.
      const mayBeRecreated = greatest < next.version || next.version <= greatest - context.limits.versionCount
      return mayBeRecreated ? null : next
    }
    return null
  } finally {
    context.pendingWork.delete(work)
  }
}

/**
 * Errors: TABLE_MISMATCH if another engine has changed the table in a way that the writer does not support;
 * OBJECT_CORRUPT if the current snapshot is missing, which would make the table look empty.
 */
export function checkWritable({ url }: TableContext, { key, metadata }: TableHead): void {
  const formatVersion = metadata['format-version']
  if (formatVersion !== FORMAT_VERSION) {
    throw tableMismatch(url, `has format version ${formatVersion}; only version ${FORMAT_VERSION} can be written`)
  }
  const specs = metadata['partition-specs']
  if (!Array.isArray(specs) || specs.length === 0 || !specs.every((spec) => Array.isArray(spec?.fields))) {
    throw tableMismatch(url, 'has no valid partition spec')
  }
  if ((metadata['current-snapshot-id'] ?? -1) !== -1 && currentSnapshot(metadata) === null) {
    throw objectCorrupt(`${url}/${key}`, 'its current snapshot is missing')
  }
}

/** Returns false if another commit has created the version. */
export async function createVersion({ store }: TableContext, { key, text }: TableHead): Promise<boolean> {
  try {
    await store.put(key, Buffer.from(text), { ifAbsent: true })
    return true
  } catch (error) {
    if (!isStratalogError(error, 'OBJECT_EXISTS')) throw error
    // The store retries requests, so an earlier attempt may have succeeded.
    return (await readIfPresent(store, key)) === text
  }
}

export function headOf(version: number, metadata: TableMetadata): TableHead {
  return { version, key: versionKey(version), text: JSON.stringify(metadata), metadata }
}

/**
 * Points `version-hint.text` at the head, for readers without a catalog, and deletes old metadata files.
 * @returns the head's version. The files of versions that are `versionCount` or more below it may have been re-created.
 */
export async function publish({ store, limits }: TableContext): Promise<number> {
  const objects = await listMetadata(store)
  const versions = versionFilesOf(objects)
  const greatest = versions.at(-1)?.version ?? 0
  if (greatest === 0) return greatest
  // Hadoop keeps a checksum beside each local file that it writes, and rejects the file if another program replaces it.
  const keys = new Set(objects.map(({ key }) => key))
  const deleteChecksum = async (key: string): Promise<void> => {
    const checksumKey = `${METADATA_DIRECTORY}.${key.slice(METADATA_DIRECTORY.length)}.crc`
    if (keys.has(checksumKey)) await store.delete(checksumKey)
  }
  await deleteChecksum(HINT_KEY)
  await store.put(HINT_KEY, Buffer.from(String(greatest)))
  for (const { key, version } of versions) {
    if (version > greatest - limits.versionCount) break
    await store.delete(key)
    await deleteChecksum(key)
  }
  return greatest
}

/** Publishes the head if its writer has failed to, or if a delayed request has set the hint back. */
export async function repairHint(context: TableContext, { version }: TableHead): Promise<void> {
  if ((await readIfPresent(context.store, HINT_KEY)) !== String(version)) await publish(context)
}

function nextVersion(context: TableContext, head: TableHead, changed: TableMetadata, work: PendingWork): TableHead {
  const { url, limits } = context
  const version = head.version + 1
  const nowMs = context.nowMs()
  const otherWork = [...context.pendingWork].filter((other) => other !== work)
  const fence = Math.min(version, ...otherWork.map(({ baseVersion }) => baseVersion))
  const previous = { 'metadata-file': `${url}/${head.key}`, 'timestamp-ms': head.metadata['last-updated-ms'] }
  return headOf(version, {
    ...expireSnapshots(changed, nowMs - context.snapshotRetentionMs(), limits.snapshotCount),
    'last-updated-ms': Math.max(changed['last-updated-ms'], nowMs),
    'metadata-log': [...(changed['metadata-log'] ?? []), previous].slice(1 - limits.versionCount),
    properties: { ...changed.properties, [FENCE_PROPERTY]: String(Math.max(fence, fenceOf(head.metadata))) },
  })
}

function readIfPresent(store: TableContext['store'], key: string): Promise<string | null> {
  return store.get(key).then(String, fallbackOn('OBJECT_NOT_FOUND', null))
}
