/**
 * Remembers which record each recently returned version stood for, because a recovery or a restore from snapshots can
 * give that version to another record of the key.
 */
import { crc32c } from '@stratalog/proto/records'

/** Within one connection and leader epoch, a version always names the same record. */
export interface VersionSource {
  readonly stream: object
  readonly leaderEpoch: number
}

interface KnownVersion extends VersionSource {
  readonly version: number
  readonly checksum: number
  /** Whether the version has been seen with two values. */
  readonly isReused: boolean
}

const KEYS_MAX = 10_000

export class KnownVersions {
  /** By `knownKeyOf`. The older half is dropped when the newer one is full. */
  #newer = new Map<string, KnownVersion>()
  #older = new Map<string, KnownVersion>()

  add(id: string, version: number, value: Uint8Array, source: VersionSource): void {
    const known = this.#get(id, version)
    const checksum = crc32c(value)
    const isReused = known !== undefined && (known.isReused || known.checksum !== checksum)
    if (this.#newer.size >= KEYS_MAX) [this.#older, this.#newer] = [this.#newer, new Map()]
    this.#newer.set(id, { stream: source.stream, leaderEpoch: source.leaderEpoch, version, checksum, isReused })
  }

  /** Whether the key must be read from `source` before its version can be trusted. */
  needsCheck(id: string, version: number, source: VersionSource): boolean {
    const known = this.#get(id, version)
    return known !== undefined && (known.stream !== source.stream || known.leaderEpoch !== source.leaderEpoch)
  }

  /** Returns true once if the version has named two records. */
  takeReuse(id: string, version: number): boolean {
    const known = this.#get(id, version)
    if (!known?.isReused) return false
    this.#newer.set(id, { ...known, isReused: false })
    return true
  }

  #get(id: string, version: number): KnownVersion | undefined {
    const known = this.#newer.get(id) ?? this.#older.get(id)
    return known?.version === version ? known : undefined
  }
}

/** Keys can be long, so it contains a hash. Within a partition, the version tells keys with the same hash apart. */
export function knownKeyOf(topic: string, partition: number, key: Uint8Array): string {
  return `${topic}/${partition}/${crc32c(key)}`
}
