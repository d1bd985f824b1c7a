/**
 * The digest of a key-value store: for each section, the sum of the checksums of all rows. A sum does not depend on the
 * order of the rows, so a write updates it from the old and new values of the rows that it changes. No I/O.
 *
 * The rows of groups are a section of their own, because they are the only ones written without a sync. A power loss
 * may lose some of those writes and keep later ones, and that must not look like lost votes.
 */
import { crc32c } from '@stratalog/proto/records'
import type { StoreOperation } from './key-value-store.ts'

/** The row that holds the digest, and is not part of it. Releases before 0.4.0 neither read nor update it. */
export const DIGEST_KEY = 'local/digest'
/** Prefix of the rows that may be written without a sync. */
export const UNSYNCED_PREFIX = 'groups/'
/** Keeps the sums exact. */
const MODULUS = 2 ** 48

export interface StoreDigest {
  /** The number of synced writes. It reveals a store that is consistent but outdated. */
  readonly sequence: number
  readonly syncedSum: number
  readonly unsyncedSum: number
}

export const EMPTY_DIGEST: StoreDigest = { sequence: 0, syncedSum: 0, unsyncedSum: 0 }

/** Returns the digest after a row has changed. A value of null stands for an absent row. */
export function withRowChanged(
  digest: StoreDigest,
  key: string,
  before: Buffer | null,
  after: Buffer | null,
): StoreDigest {
  const change = MODULUS + checksumOf(key, after) - checksumOf(key, before)
  const { sequence, syncedSum, unsyncedSum } = digest
  return key.startsWith(UNSYNCED_PREFIX)
    ? { sequence, syncedSum, unsyncedSum: (unsyncedSum + change) % MODULUS }
    : { sequence, syncedSum: (syncedSum + change) % MODULUS, unsyncedSum }
}

export function digestRow(digest: StoreDigest): StoreOperation {
  return { kind: 'put', key: DIGEST_KEY, value: Buffer.from(JSON.stringify(digest)) }
}

export function decodeDigest(row: Buffer): StoreDigest {
  return JSON.parse(row.toString()) as StoreDigest
}

/** The CRC-32C of a row's key and value. */
export function rowChecksum(key: string, value: Buffer): number {
  return crc32c(value, 0, value.length, crc32c(Buffer.from(key)))
}

function checksumOf(key: string, value: Buffer | null): number {
  return value === null ? 0 : 1 + rowChecksum(key, value)
}
