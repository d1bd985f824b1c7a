/** Validates a response to ListObjectsV2. An incomplete one must not pass for an empty or a final page. */
import type { ListObjectsV2CommandOutput } from '@aws-sdk/client-s3'
import type { ListedObject, ListPage } from './object-store.ts'
import { isValidKey } from './store-errors.ts'

/**
 * Returns null if the response is incomplete. Omits keys that no request could address, such as the directory markers
 * of other tools, which end in `/`.
 * @param request `root` is the store's prefix in the bucket, and `prefix` is relative to it.
 */
export function listPageOf(
  response: ListObjectsV2CommandOutput,
  { root, prefix, token }: { readonly root: string; readonly prefix: string; readonly token: string | undefined },
): ListPage | null {
  const { IsTruncated, NextContinuationToken, Contents = [], CommonPrefixes = [] } = response
  if (IsTruncated === undefined) return null
  if (IsTruncated && (!NextContinuationToken || NextContinuationToken === token)) return null
  const isAddressable = (key: string): boolean => key.startsWith(root + prefix) && isValidKey(key.slice(root.length))
  const objects: ListedObject[] = []
  for (const { Key, Size, LastModified } of Contents) {
    // Sweeps delete by age, so a missing time has no safe default.
    if (Key === undefined || Size === undefined || LastModified === undefined) return null
    if (isAddressable(Key))
      objects.push({ key: Key.slice(root.length), bytes: Size, modifiedMs: LastModified.getTime() })
  }
  const directories: string[] = []
  for (const { Prefix } of CommonPrefixes) {
    if (Prefix === undefined) return null
    if (isAddressable(Prefix.slice(0, -1))) directories.push(Prefix.slice(root.length))
  }
  return { objects, directories, nextToken: IsTruncated ? NextContinuationToken! : null }
}
