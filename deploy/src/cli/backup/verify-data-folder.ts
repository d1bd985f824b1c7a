/**
 * Verifies a copy of a broker's data directory: checks that a broker could open every partition and the key-value
 * store.
 */
import { type SegmentProblem, verifySegment, verifyStore } from '@stratalog/broker'
import type { BackupFolder } from './backup-folder.ts'

export interface VerifiedPartition {
  /** Relative to the data directory, such as `topics/orders-0`. */
  readonly path: string
  readonly endOffset: number
  readonly recordCount: number
  readonly bytes: number
  readonly problems: readonly string[]
}

export interface DataFolderVerdict {
  readonly isSound: boolean
  readonly partitions: readonly VerifiedPartition[]
  readonly problems: readonly string[]
}

/** Identifies a broker's data directory. */
const META_FILE = 'meta.properties'
const PARTITIONS_FOLDERS = ['metadata', 'topics']

export function isDataFolder(folder: BackupFolder): boolean {
  return folder.files.exists(folder.pathOf(META_FILE))
}

/** Errors: CANCELLED; I/O errors. Other problems are returned in the result. */
export async function verifyDataFolder(
  folder: BackupFolder,
  signal: AbortSignal,
  onPartition: (partition: VerifiedPartition) => void,
): Promise<DataFolderVerdict> {
  const partitions: VerifiedPartition[] = []
  for (const path of partitionFolders(folder)) {
    signal.throwIfAborted()
    const partition = await verifyPartition(folder, path)
    partitions.push(partition)
    onPartition(partition)
  }
  const store = await verifyStore(folder.path)
  const problems = partitions.flatMap((partition) => partition.problems)
  if (store !== null) problems.push(`the key-value store cannot be opened: ${store}`)
  return { isSound: problems.length === 0, partitions, problems }
}

function partitionFolders(folder: BackupFolder): string[] {
  const { files } = folder
  return PARTITIONS_FOLDERS.filter((parent) => files.exists(folder.pathOf(parent))).flatMap((parent) =>
    files
      .list(folder.pathOf(parent))
      // Abandoned replicas, as `orders-0.stale-g1`, are not opened.
      .filter(({ name, isFolder }) => isFolder && /-\d+$/.test(name))
      .map(({ name }) => `${parent}/${name}`),
  )
}

async function verifyPartition(folder: BackupFolder, path: string): Promise<VerifiedPartition> {
  const { segments, problems } = await verifySegment(folder.pathOf(path))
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
