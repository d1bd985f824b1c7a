/** The size and the key of a job's content. */
import type { JobContent } from './queue-types.ts'

/** The approximate memory size in bytes. */
export function sizeOf({ key, value, headers }: JobContent): number {
  let bytes = 100 + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += 50 + header.key.length + (header.value?.length ?? 0)
  return bytes
}

/** The ordering key; null for a job without a key, which waits for no other job. */
export function orderingKeyOf({ key }: JobContent): string | null {
  return key?.toString('latin1') ?? null
}
