/**
 * Chooses the small data files to merge. A file is rewritten only together with others of a comparable total size, so
 * the number of times that a row is rewritten grows with the logarithm of the file size.
 */
import { type Partition, partitionKey, partitionSourceOf } from './partition-spec.ts'

export interface SmallFile {
  readonly key: string
  readonly partition: Partition
  /** Only files with the same Parquet schema are merged. */
  readonly layout: string
  readonly rowCount: number
  readonly sizeBytes: number
  /** The rows to leave out, in ascending order. */
  readonly deleted?: Uint32Array
}

const MIB = 1024 * 1024
/** Larger files are not merged. */
export const SMALL_FILE_BYTES: number = 16 * MIB
/** Rewriting a file of up to this size costs about as much as the request for it. */
const TINY_FILE_BYTES = 64 * 1024
const MERGED_BYTES_MAX = 64 * MIB
const GROUP_FILE_COUNT_MAX = 256
/** Limits on the work of one commit. */
const PLAN_BYTES_MAX = 128 * MIB
const PLAN_FILE_COUNT_MAX = 1024

/**
 * Returns groups of files, each of which is to become one file.
 * @param today the current day since 1970. Earlier days rarely get more files, so they are merged more eagerly.
 */
export function planMerges(files: readonly SmallFile[], today: number, mergeCount: number): SmallFile[][] {
  const candidates = Map.groupBy(files, ({ partition, layout }) => `${partitionKey(partition)} ${layout}`)
  const groups: SmallFile[][] = []
  const total = { bytes: 0, fileCount: 0 }
  for (const similar of candidates.values()) {
    if (total.bytes >= PLAN_BYTES_MAX || total.fileCount >= PLAN_FILE_COUNT_MAX) break
    const group = isPast(similar[0]!.partition, today)
      ? chooseGroup(similar, 2, 4)
      : chooseGroup(similar, mergeCount, 1 / 2)
    if (group.length === 0) continue
    groups.push(group)
    total.bytes += group.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    total.fileCount += group.length
  }
  return groups
}

function isPast(partition: Partition, today: number): boolean {
  return Object.entries(partition).some(([name, value]) => {
    const transform = partitionSourceOf(name)?.transform
    if (typeof value !== 'number') return false
    return transform === 'hour' ? value < 24 * today : transform === 'day' && value < today
  })
}

/**
 * Returns as many of the smallest files as possible, in their given order.
 * @param ratioMax the most that the largest file may have, as a multiple of the size of the others.
 */
function chooseGroup(files: readonly SmallFile[], countMin: number, ratioMax: number): SmallFile[] {
  const ascending = files.toSorted((a, b) => a.sizeBytes - b.sizeBytes).slice(0, GROUP_FILE_COUNT_MAX)
  let count = 0
  let smallerBytes = 0
  for (const [index, { sizeBytes }] of ascending.entries()) {
    if (smallerBytes + sizeBytes > MERGED_BYTES_MAX) break
    const isEnough = index + 1 >= countMin || smallerBytes + 2 * sizeBytes > MERGED_BYTES_MAX
    if (isEnough && sizeBytes <= Math.max(TINY_FILE_BYTES, smallerBytes * ratioMax)) count = index + 1
    smallerBytes += sizeBytes
  }
  const chosen = new Set(ascending.slice(0, count))
  return files.filter((file) => chosen.has(file))
}
