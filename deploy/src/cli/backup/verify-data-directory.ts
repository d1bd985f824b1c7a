/**
 * Verifies a copy of a broker's data directory: checks that a broker could open every partition and the key-value
 * store.
 */
import { type SegmentProblem, verifySegment, verifyStore } from '@stratalog/broker'
import type { BackupDirectory } from './backup-directory.ts'

export interface VerifiedPartition {
  /** Relative to the data directory, such as `topics/orders-0`. */
  readonly path: string
  readonly endOffset: number
  readonly recordCount: number
  readonly bytes: number
  readonly problems: readonly string[]
}

export interface DataDirectoryReport {
  /** Whether no problem was found. */
  readonly isSound: boolean
  readonly partitions: readonly VerifiedPartition[]
  readonly problems: readonly string[]
}

/** A directory that contains this file is a broker's data directory. */
const META_FILE = 'meta.properties'
const PARTITION_PARENT_DIRECTORIES = ['metadata', 'topics']

export function isDataDirectory(directory: BackupDirectory): boolean {
  return directory.files.exists(directory.pathOf(META_FILE))
}

/** Errors: CANCELLED; I/O errors. Other problems are returned in the result. */
export async function verifyDataDirectory(
  directory: BackupDirectory,
  signal: AbortSignal,
  onPartition: (partition: VerifiedPartition) => void,
): Promise<DataDirectoryReport> {
  const partitions: VerifiedPartition[] = []
  for (const path of partitionDirectories(directory)) {
    signal.throwIfAborted()
    const partition = await verifyPartition(directory, path)
    partitions.push(partition)
    onPartition(partition)
  }
  const storeProblem = await verifyStore(directory.path)
  const problems = partitions.flatMap((partition) => partition.problems)
  if (storeProblem !== null) problems.push(`the key-value store cannot be opened: ${storeProblem}`)
  return { isSound: problems.length === 0, partitions, problems }
}

function partitionDirectories(directory: BackupDirectory): string[] {
  const { files } = directory
  return PARTITION_PARENT_DIRECTORIES.filter((parent) => files.exists(directory.pathOf(parent))).flatMap((parent) =>
    files
      .list(directory.pathOf(parent))
      // Skip abandoned replicas such as `orders-0.stale-g1`, which a broker does not open either.
      .filter(({ name, isFolder }) => isFolder && /-\d+$/.test(name))
      .map(({ name }) => `${parent}/${name}`),
  )
}

async function verifyPartition(directory: BackupDirectory, path: string): Promise<VerifiedPartition> {
  const { segments, problems } = await verifySegment(directory.pathOf(path))
  return {
    path,
    endOffset: segments.at(-1)!.endOffset,
    recordCount: segments.reduce((sum, { recordCount }) => sum + recordCount, 0),
    bytes: segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    problems: problems.map(problemText),
  }
}

function problemText({ path, position, reason }: SegmentProblem): string {
  return `${path} at byte ${position}: ${reason}`
}
