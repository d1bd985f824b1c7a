/**
 * Prevents two replays on one machine from writing to the same directory. A lock file names the owning process, and is
 * valid while that process lives.
 *
 * A process cannot see the processes of other hosts or containers, so it takes over their locks. The previous owner
 * detects this with `checkLock` before it changes the checkpoint, and stops.
 */
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { StratalogError } from '@stratalog/proto'
import { LOCK_FILE } from '../sinks/file-names.ts'
import { type OutputFiles, withOutputErrors } from '../sinks/output-files.ts'

export interface LockOwner {
  readonly pid: number
  readonly host: string
  /** Distinguishes the process from a later one with the same pid; null if the system does not report it. */
  readonly startedAt: string | null
}

/** The processes of this machine. */
export interface Processes {
  readonly self: LockOwner
  isAlive(owner: LockOwner): boolean
}

export const NODE_PROCESSES: Processes = {
  self: { pid: process.pid, host: hostname(), startedAt: startTimeOf(process.pid) },
  isAlive({ pid, host, startedAt }) {
    if (host !== hostname()) return false
    try {
      process.kill(pid, 0)
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'EPERM')) return false
    }
    return startTimeOf(pid) === startedAt
  },
}

/**
 * Locks an existing directory.
 * @returns a function that releases the lock and never throws. A leftover lock file is valid only while this process
 * lives.
 * Errors: OUTPUT_IN_USE if a running process holds the lock; OUTPUT_FAILED.
 */
export function lockDirectory(files: OutputFiles, directory: string, processes: Processes): () => void {
  const path = `${directory}/${LOCK_FILE}`
  return withOutputErrors(path, () => {
    if (files.exists(path)) {
      const owner = parseOwner(files.read(path))
      if (owner !== null && processes.isAlive(owner)) throw outputInUseError(directory, owner)
      files.remove(path)
    }
    const fd = createLockFile(files, directory)
    files.write(fd, lockContent(processes))
    files.close(fd)
    return () => {
      try {
        if (files.read(path).equals(lockContent(processes))) files.remove(path)
      } catch {
        // The lock file becomes stale when this process exits.
      }
    }
  })
}

/** Checks that this process still holds the lock. Errors: OUTPUT_IN_USE; OUTPUT_FAILED. */
export function checkLock(files: OutputFiles, directory: string, processes: Processes): void {
  const path = `${directory}/${LOCK_FILE}`
  if (withOutputErrors(path, () => files.exists(path) && files.read(path).equals(lockContent(processes)))) return
  throw takenOverError(directory)
}

export function takenOverError(directory: string): StratalogError {
  return new StratalogError('OUTPUT_IN_USE', `another process has started to write to ${directory}`, {
    metadata: { path: directory },
  })
}

function createLockFile(files: OutputFiles, directory: string): number {
  try {
    return files.createNew(`${directory}/${LOCK_FILE}`)
  } catch (error) {
    throw error instanceof Error && 'code' in error && error.code === 'EEXIST' ? takenOverError(directory) : error
  }
}

function lockContent({ self }: Processes): Buffer {
  return Buffer.from(`${JSON.stringify(self)}\n`)
}

function parseOwner(bytes: Buffer): LockOwner | null {
  try {
    const owner = JSON.parse(bytes.toString('utf8')) as LockOwner
    return Number.isSafeInteger(owner.pid) && owner.pid > 0 && typeof owner.host === 'string' ? owner : null
  } catch {
    // The process was killed while it wrote the file.
    return null
  }
}

function outputInUseError(directory: string, { pid, host }: LockOwner): StratalogError {
  return new StratalogError('OUTPUT_IN_USE', `${directory} is being written by process ${pid}`, {
    metadata: { path: directory, pid: String(pid), host },
  })
}

/**
 * Returns the process's start time in ticks since boot, which is field 22 of /proc/PID/stat. Fields are counted from
 * the last `)`, because the process name in parentheses may contain any character.
 */
function startTimeOf(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? null
  } catch {
    return null
  }
}
