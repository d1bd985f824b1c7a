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
  /** By a hash of the topic and the key. The older half is dropped when the newer one is full. */
  #newer = new Map<number, KnownVersion>()
  #older = new Map<number, KnownVersion>()

  add(topic: string, key: Uint8Array, version: number, value: Uint8Array, source: VersionSource): void {
    const id = idOf(topic, key)
    const known = this.#get(id, version)
    const checksum = crc32c(value)
    const isReused = known !== undefined && (known.isReused || known.checksum !== checksum)
    if (this.#newer.size >= KEYS_MAX) [this.#older, this.#newer] = [this.#newer, new Map()]
    this.#newer.set(id, { stream: source.stream, leaderEpoch: source.leaderEpoch, version, checksum, isReused })
  }

  /** Whether the key must be read from `source` before its version can be trusted. */
  needsCheck(topic: string, key: Uint8Array, version: number, source: VersionSource): boolean {
    const known = this.#get(idOf(topic, key), version)
    return known !== undefined && (known.stream !== source.stream || known.leaderEpoch !== source.leaderEpoch)
  }

  /** Returns true once if the version has named two records. */
  takeReuse(topic: string, key: Uint8Array, version: number): boolean {
    const id = idOf(topic, key)
    const known = this.#get(id, version)
    if (!known?.isReused) return false
    this.#newer.set(id, { ...known, isReused: false })
    return true
  }

  #get(id: number, version: number): KnownVersion | undefined {
    const known = this.#newer.get(id) ?? this.#older.get(id)
    return known?.version === version ? known : undefined
  }
}

function idOf(topic: string, key: Uint8Array): number {
  return crc32c(key, 0, key.length, crc32c(Buffer.from(topic)))
}
