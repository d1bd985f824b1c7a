/**
 * Assigns the processes of a host to its data directories. The first process on a disk uses the directory itself, so a
 * host can grow from one process, and further ones use `process-ID` within it. A process stays where it is found.
 */

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  FENCED_FILE,
  META_PROPERTIES_FILE,
  PROCESS_ID_STEP,
  parseMetaProperties,
  processBrokerId,
  StartupError,
} from '@stratalog/broker'
import { isProcessDirectory } from '@stratalog/proto/segment-files'

export interface PlacedProcess {
  readonly index: number
  readonly brokerId: number
  /** One of the host's data directories. */
  readonly disk: string
  readonly dataDir: string
  /** Whether the cluster has removed it. */
  readonly isRemoved: boolean
  /** False for a new process, and for one whose first start has failed. */
  readonly hasJoined: boolean
}

/**
 * Returns the first `count` processes, and the later ones that are still members of the cluster, in order.
 * Errors: StartupError DATA_DIRECTORY_MISMATCH.
 */
export function placeProcesses(firstBrokerId: number, count: number, disks: readonly string[]): PlacedProcess[] {
  const paths = disks.map((disk) => unlessUnreadable(() => realpathSync(disk)) ?? resolve(disk))
  const repeated = disks.find((_, index) => paths.indexOf(paths[index]!) < index)
  if (repeated !== undefined) throw mismatch(`the data directory ${repeated} is given twice`)
  const found = disks.flatMap((disk) => processesOn(disk, firstBrokerId))
  const placed: PlacedProcess[] = []
  for (const each of found.toSorted((a, b) => Number(b.hasJoined) - Number(a.hasJoined))) {
    const other = placed.find(({ index }) => index === each.index)
    if (other === undefined) placed.push(each)
    else if (each.hasJoined)
      throw mismatch(
        `broker ${each.brokerId} is in both ${other.dataDir} and ${each.dataDir}; move aside the one that it did not use last`,
      )
  }
  // A process that is not found may be on this disk, so it waits there instead of starting empty on another.
  const failedDisk = disks.find((disk) => existsSync(disk) && unlessUnreadable(() => readdirSync(disk)) === null)
  const loadOf = (disk: string): number => placed.filter((each) => each.disk === disk && !each.isRemoved).length
  for (let index = 0; index < count; index++) {
    if (placed.some((each) => each.index === index)) continue
    const brokerId = processBrokerId(firstBrokerId, index)
    const emptiest = disks.reduce((best, each) => (loadOf(each) < loadOf(best) ? each : best))
    const disk = index === 0 ? disks[0]! : (failedDisk ?? emptiest)
    const isTaken = [...found, ...placed].some(({ dataDir }) => dataDir === disk)
    if (isTaken && index === 0)
      throw mismatch(`${disk} belongs to another process, so it cannot be the first directory`)
    placed.push({
      index,
      brokerId,
      disk,
      dataDir: isTaken ? join(disk, `process-${brokerId}`) : disk,
      isRemoved: false,
      hasJoined: false,
    })
  }
  return placed
    .filter(({ index, isRemoved, hasJoined }) => index < count || (hasJoined && !isRemoved))
    .sort((a, b) => a.index - b.index)
}

/** A directory that cannot be read, or belongs to another host, is reported by the broker that opens it. */
export function processesOn(disk: string, firstBrokerId: number): PlacedProcess[] {
  const nested = unlessUnreadable(() => readdirSync(disk))?.filter(isProcessDirectory) ?? []
  return [disk, ...nested.map((name) => join(disk, name))].flatMap((dataDir) => {
    const text = unlessUnreadable(() => readFileSync(join(dataDir, META_PROPERTIES_FILE), 'utf8'))
    const brokerId = parseMetaProperties(text ?? '')?.brokerId ?? -1
    const index = (brokerId - firstBrokerId) / PROCESS_ID_STEP
    if (brokerId < 0 || index < 0 || !Number.isInteger(index)) return []
    const isRemoved = existsSync(join(dataDir, FENCED_FILE))
    return {
      index,
      brokerId,
      disk,
      dataDir,
      isRemoved,
      hasJoined: isRemoved || hasLog(join(dataDir, 'metadata')) || hasLog(join(dataDir, 'topics')),
    }
  })
}

/** Only members receive records. */
function hasLog(directory: string): boolean {
  const paths = unlessUnreadable(() => readdirSync(directory, { recursive: true, encoding: 'utf8' })) ?? []
  const hasRecords = (path: string): boolean => unlessUnreadable(() => statSync(join(directory, path)).size) !== 0
  return paths.some((path) => path.endsWith('.log') && hasRecords(path))
}

function unlessUnreadable<Result>(read: () => Result): Result | null {
  try {
    return read()
  } catch {
    return null
  }
}

function mismatch(message: string): StartupError {
  const hint = 'Check --data, or data.dir and data.extra.dirs. Nothing was modified.'
  return new StartupError('DATA_DIRECTORY_MISMATCH', message, { hint })
}
