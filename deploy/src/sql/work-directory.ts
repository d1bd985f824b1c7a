/** The directory for the temporary files of one run. Its name identifies the process, so that leftovers are found. */
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { messageOf } from '@stratalog/proto'
import { CommandError } from '../diagnostics/command-error.ts'

export class WorkDirectory implements Disposable {
  /** Only the owner can read it. */
  readonly path: string
  readonly #remove = (): void => removeDirectory(this.path)

  /** Also removes the directories of killed processes. Errors: `OUTPUT_FAILED`. */
  constructor() {
    const parent = resolve(process.env['TMPDIR'] || tmpdir())
    // Containers may share a directory, but not their process ids.
    const prefix = `stratalog-sql-${createHash('sha256').update(hostname()).digest('hex').slice(0, 8)}-`
    try {
      this.path = mkdtempSync(join(parent, `${prefix}${process.pid}-`))
    } catch (error) {
      throw workDirectoryError(parent, error)
    }
    // A second Ctrl-C and a failed write to standard output exit without unwinding.
    process.once('exit', this.#remove)
    removeLeftovers(parent, prefix)
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#remove)
    this.#remove()
  }
}

export function workDirectoryError(path: string, cause: unknown): CommandError {
  return new CommandError(
    'OUTPUT_FAILED',
    `temporary files cannot be written in ${path}: ${messageOf(cause)}`,
    'set TMPDIR to a directory with enough free space, or add conditions on _timestamp, _partition or _offset',
  )
}

function removeLeftovers(parent: string, prefix: string): void {
  try {
    for (const name of readdirSync(parent).filter((each) => each.startsWith(prefix))) {
      if (hasExited(Number.parseInt(name.slice(prefix.length), 10))) removeDirectory(join(parent, name))
    }
  } catch {
    // A temporary directory may be writable but not readable.
  }
}

function hasExited(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}

function removeDirectory(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true, maxRetries: 3 })
  } catch {
    // It belongs to another user, or a later run removes it.
  }
}
