/** The size and the key of a job's content. */
import type { JobContent } from './queue-types.ts'

/** Bytes of memory, roughly. */
export function sizeOf({ key, value, headers }: JobContent): number {
  let bytes = 100 + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += 50 + header.key.length + (header.value?.length ?? 0)
  return bytes
}

/** Null for a job that waits for no other. */
export function keyOf({ key }: JobContent): string | null {
  return key?.toString('latin1') ?? null
}
