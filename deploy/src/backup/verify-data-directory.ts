/**
 * Verifies a copy of a broker's data directory: checks that a broker could open every partition and the key-value
 * store.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NodeFileSystem, type SegmentProblem, verifySegment, verifyStore } from '@stratalog/broker'
import { COMMITTED_OFFSETS_FILE, decodeCommittedOffsets } from '@stratalog/proto'
import { decodePartitionMetadata, isProcessDirectory, PARTITION_METADATA_FILE } from '@stratalog/proto/segment-files'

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

export function isDataDirectory(directory: string): boolean {
  return existsSync(join(directory, META_FILE))
}

/** Errors: CANCELLED; I/O errors. Other problems are returned in the result. */
export async function verifyDataDirectory(
  directory: string,
  signal: AbortSignal,
  onPartition: (partition: VerifiedPartition) => void,
): Promise<DataDirectoryReport> {
  const partitions: VerifiedPartition[] = []
  const storeProblems: string[] = []
  // With one file system, the partitions share one pass over the journal.
  const fileSystem = new NodeFileSystem()
  // The further brokers of a host have their directories within the first one's.
  const nested = readdirSync(directory).filter(
    (name) => isProcessDirectory(name) && isDataDirectory(join(directory, name)),
  )
  for (const prefix of ['', ...nested.map((name) => `${name}/`)]) {
    const committedEndOf = readCommittedEnds(join(directory, prefix))
    for (const path of partitionDirectories(join(directory, prefix))) {
      signal.throwIfAborted()
      const partition = await verifyPartition(directory, prefix + path, committedEndOf(path), fileSystem)
      partitions.push(partition)
      onPartition(partition)
    }
    const problem = await verifyStore(join(directory, prefix))
    if (problem !== null) storeProblems.push(`the key-value store${prefix && ` in ${prefix}`} is corrupt: ${problem}`)
  }
  const problems = [...new Set(partitions.flatMap((partition) => partition.problems)), ...storeProblems]
  return { isSound: problems.length === 0, partitions, problems }
}

function partitionDirectories(directory: string): string[] {
  return PARTITION_PARENT_DIRECTORIES.filter((parent) => existsSync(join(directory, parent))).flatMap((parent) =>
    readdirSync(join(directory, parent), { withFileTypes: true })
      // Skip abandoned replicas such as `orders-0.stale-g1`, which a broker does not open either.
      .filter((entry) => entry.isDirectory() && /-\d+$/.test(entry.name))
      .map(({ name }) => `${parent}/${name}`),
  )
}

/** Returns a function that gives a partition directory's committed end as its broker last stored it; 0 if unknown. */
function readCommittedEnds(directory: string): (path: string) => number {
  const read = (...path: string[]): Buffer =>
    existsSync(join(directory, ...path)) ? readFileSync(join(directory, ...path)) : Buffer.alloc(0)
  const lines = decodeCommittedOffsets(read(COMMITTED_OFFSETS_FILE)) ?? []
  const byPath = new Map(lines.map((line) => [`topics/${line.topic}-${line.partition}`, line]))
  return (path) => {
    const line = byPath.get(path)
    return line?.topicId === decodePartitionMetadata(read(path, PARTITION_METADATA_FILE)) ? line.committedEnd : 0
  }
}

async function verifyPartition(
  directory: string,
  path: string,
  committedEnd: number,
  fileSystem: NodeFileSystem,
): Promise<VerifiedPartition> {
  const { segments, problems } = await verifySegment(join(directory, path), { fileSystem })
  const { endOffset } = segments.at(-1)!
  const lossText = `${join(directory, path)} ends at offset ${endOffset}, but was committed up to ${committedEnd}`
  return {
    path,
    endOffset,
    recordCount: segments.reduce((sum, { recordCount }) => sum + recordCount, 0),
    bytes: segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    problems: problems.length === 0 && endOffset < committedEnd ? [lossText] : problems.map(problemText),
  }
}

function problemText({ path, position, reason }: SegmentProblem): string {
  return `${path} at byte ${position}: ${reason}`
}
