/** Records the bytes that the simulation has flipped or cut off on one disk, and detects when they are restored. */
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { SimDisk } from './sim-disk.ts'

/** A batch in a segment file. */
export interface StoredBatch {
  readonly path: string
  readonly baseOffset: number
  readonly position: number
  readonly sizeBytes: number
}

interface Flip {
  readonly path: string
  readonly position: number
  readonly original: Buffer
}

export class FlippedBits {
  readonly #disk: SimDisk
  /** By Raft group. */
  readonly #flips = new Map<string, Flip[]>()

  constructor(disk: SimDisk) {
    this.#disk = disk
  }

  flip(group: string, path: string, position: number, bit: number): void {
    const { fileSystem } = this.#disk
    this.#record(group, { path, position, original: Buffer.of(fileSystem.contentOf(path)[position]!) })
    fileSystem.flipBit(path, position, bit)
  }

  /** Call it before a file is truncated to `position`. */
  recordCut(group: string, path: string, position: number): void {
    const original = Buffer.from(this.#disk.fileSystem.inode(path)!.durable.subarray(position))
    this.#record(group, { path, position, original })
  }

  /** Stops tracking a replica, because it was replaced or has other corruption too. */
  forget(group: string): void {
    this.#flips.delete(group)
  }

  /** Returns the groups whose flipped bits are all durably repaired, and stops tracking them. */
  takeRepaired(): string[] {
    const isRepaired = ({ path, position, original }: Flip): boolean => {
      const durable = this.#disk.fileSystem.inode(path)?.durable
      return durable?.subarray(position, position + original.length).equals(original) === true
    }
    const groups = [...this.#flips].filter(([, flips]) => flips.every(isRepaired)).map(([group]) => group)
    for (const group of groups) this.#flips.delete(group)
    return groups
  }

  #record(group: string, flip: Flip): void {
    this.#flips.getOrInsert(group, []).push(flip)
  }
}

/** Lists the batches of an intact replica that end at or below `endOffset`, and are synced in their segment. */
export function storedBatches({ fileSystem }: SimDisk, directory: string, endOffset: number): StoredBatch[] {
  const batches: StoredBatch[] = []
  for (const name of fileSystem.namesIn(directory).filter((each) => each.endsWith('.log'))) {
    const path = `${directory}/${name}`
    const bytes = fileSystem.contentOf(path)
    const syncedBytes = fileSystem.inode(path)!.durable.length
    for (let position = 0; position < bytes.length; position += sizeOf(bytes, position)) {
      if (position >= syncedBytes || lastOffsetOf(bytes, position) >= endOffset) return batches
      batches.push({ path, baseOffset: baseOffsetOf(bytes, position), position, sizeBytes: sizeOf(bytes, position) })
    }
  }
  return batches
}
