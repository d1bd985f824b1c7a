/**
 * Copies a large map in time that follows its recent changes: a copy shares the original's entries, and keeps its
 * changes beside them. Once there are too many changes, the next copy merges them.
 */

/** Smaller maps are simply copied. */
const SHARED_SIZE_MIN = 1000
const NO_CHANGES: ReadonlyMap<never, never> = new Map<never, never>()

export type MutableMap<Key, Value> = ReadonlyMap<Key, Value> & {
  set(key: Key, value: Value): void
  delete(key: Key): boolean
}

export interface Layers<Key, Value> {
  readonly base: ReadonlyMap<Key, Value>
  /** Undefined marks a deleted entry of the base. */
  readonly changes: ReadonlyMap<Key, Value | undefined>
}

class OverlayMap<Key, Value> implements ReadonlyMap<Key, Value> {
  readonly base: ReadonlyMap<Key, Value>
  readonly changes: Map<Key, Value | undefined>
  size: number

  constructor({ base, changes }: Layers<Key, Value>, size: number) {
    this.base = base
    this.changes = new Map(changes)
    this.size = size
  }

  get(key: Key): Value | undefined {
    return this.changes.has(key) ? this.changes.get(key) : this.base.get(key)
  }

  has(key: Key): boolean {
    return this.get(key) !== undefined
  }

  set(key: Key, value: Value): void {
    if (!this.has(key)) this.size++
    this.changes.set(key, value)
  }

  delete(key: Key): boolean {
    if (!this.has(key)) return false
    this.size--
    this.changes.set(key, undefined)
    return true
  }

  *entries(): MapIterator<[Key, Value]> {
    for (const entry of this.base) if (!this.changes.has(entry[0])) yield entry
    for (const [key, value] of this.changes) if (value !== undefined) yield [key, value]
  }

  *keys(): MapIterator<Key> {
    for (const [key] of this) yield key
  }

  *values(): MapIterator<Value> {
    for (const [, value] of this) yield value
  }

  [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries()
  }

  forEach(visit: (value: Value, key: Key, map: ReadonlyMap<Key, Value>) => void): void {
    for (const [key, value] of this) visit(value, key, this)
  }
}

/** The original must never change afterwards. */
export function copyOf<Key, Value extends object>(map: ReadonlyMap<Key, Value>): MutableMap<Key, Value> {
  const layers = layersOf(map)
  const shares = map.size >= SHARED_SIZE_MIN && layers.changes.size <= 4 * Math.sqrt(map.size)
  return shares ? new OverlayMap(layers, map.size) : new Map(map)
}

export function layersOf<Key, Value>(map: ReadonlyMap<Key, Value>): Layers<Key, Value> {
  return map instanceof OverlayMap ? map : { base: map, changes: NO_CHANGES }
}

/** Lists the entries that differ. A value is undefined where a map lacks the key. */
export function differences<Key, Value>(
  before: ReadonlyMap<Key, Value>,
  next: ReadonlyMap<Key, Value>,
): [key: Key, before: Value | undefined, next: Value | undefined][] {
  if (before === next) return []
  const [first, second] = [layersOf(before), layersOf(next)]
  const [old, current] = first.base === second.base ? [first.changes, second.changes] : [before, next]
  const keys = [...current.keys(), ...[...old.keys()].filter((key) => !current.has(key))]
  return keys.filter((key) => before.get(key) !== next.get(key)).map((key) => [key, before.get(key), next.get(key)])
}
