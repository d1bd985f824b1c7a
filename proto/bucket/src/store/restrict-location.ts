/** Keeps other users of the host out of buckets and tables that already exist in a directory. */
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { restrictDirectory } from '@stratalog/proto/private-directory'
import type { BucketLocation } from './bucket-location.ts'

/** A cluster's directory in a bucket has at least one of these. */
const CLUSTER_DIRECTORIES = ['topics', 'cluster', 'checks']

/**
 * See {@link restrictDirectory}. Never rejects, because the store's requests report a directory that cannot be used.
 * @returns the entries that other users can still access.
 */
export async function restrictLocation(
  location: BucketLocation,
  isOwn: (path: string) => boolean | Promise<boolean>,
): Promise<string[]> {
  if (location.kind !== 'directory') return []
  return await restrictDirectory(location.path, (name) => isOwn(join(location.path, name))).catch(() => [])
}

/** Restricts the tiered history of all clusters in a bucket. */
export function restrictBucket(location: BucketLocation): Promise<string[]> {
  return restrictLocation(location, (path) =>
    Promise.any(CLUSTER_DIRECTORIES.map((name) => access(join(path, name)))).then(
      () => true,
      () => false,
    ),
  )
}
