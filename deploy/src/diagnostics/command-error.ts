/** Errors of the CLI itself. Cluster errors are StratalogErrors. */
import { readFileSync } from 'node:fs'
import { isStratalogError } from '@stratalog/proto'
import type { CommandErrorCode } from '@stratalog/proto/diagnostic-codes'
import { EXIT_STATUS, type ExitStatus } from './exit-status.ts'

/** The default exit status of each code. That of the other codes is 1. */
const STATUS_OF_CODE: Partial<Record<CommandErrorCode, ExitStatus>> = {
  USAGE: EXIT_STATUS.usage,
  NOT_A_SEGMENT: EXIT_STATUS.usage,
  FILE_NOT_FOUND: EXIT_STATUS.notFound,
  NOT_FOUND: EXIT_STATUS.notFound,
  KEY_NOT_FOUND: EXIT_STATUS.notFound,
  ALREADY_EXISTS: EXIT_STATUS.alreadyExists,
  OUTPUT_EXISTS: EXIT_STATUS.alreadyExists,
  SCHEMA_CONFLICT: EXIT_STATUS.alreadyExists,
  UNHEALTHY: EXIT_STATUS.unhealthy,
  BLOCKED: EXIT_STATUS.unhealthy,
  INCOMPLETE: EXIT_STATUS.unhealthy,
  LAGGING: EXIT_STATUS.unhealthy,
  NOT_SECURED: EXIT_STATUS.unhealthy,
  BACKUP_DAMAGED: EXIT_STATUS.unhealthy,
  BACKUP_MISMATCH: EXIT_STATUS.unhealthy,
  HISTORY_CORRUPT: EXIT_STATUS.unhealthy,
  SEGMENT_DAMAGED: EXIT_STATUS.unhealthy,
  BROKER_DECOMMISSIONED: EXIT_STATUS.config,
  INTERRUPTED: EXIT_STATUS.interrupted,
}

export class CommandError extends Error {
  override readonly name = 'CommandError'
  readonly code: CommandErrorCode
  readonly hint: string
  readonly exitStatus: ExitStatus
  /** Details for scripts. */
  readonly metadata: Readonly<Record<string, string>>

  constructor(
    code: CommandErrorCode,
    message: string,
    hint: string,
    exitStatus: ExitStatus = STATUS_OF_CODE[code] ?? EXIT_STATUS.failure,
    metadata: Readonly<Record<string, string>> = {},
  ) {
    super(message)
    this.metadata = metadata
    this.code = code
    this.hint = hint
    this.exitStatus = exitStatus
  }
}

/** Creates the error for an invalid option or argument; exit status 2. */
export function usageError(message: string, hint: string): CommandError {
  return new CommandError('USAGE', message, hint)
}

/**
 * Creates the error for a command that the user has interrupted.
 * @param hint how to continue.
 */
export function interruptedError(message: string, hint: string): CommandError {
  return new CommandError('INTERRUPTED', message, hint)
}

/**
 * Creates the error for a user-specified file that cannot be opened or read.
 * @param cause Node's error.
 */
export function fileError(path: string, cause: unknown): CommandError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown'
  if (code === 'ENOENT') {
    return new CommandError('FILE_NOT_FOUND', `${path} does not exist`, 'check the path')
  }
  return new CommandError('FILE_UNREADABLE', `${path} cannot be read (${code})`, 'check its permissions and type')
}

/** Reads a file that the user has named. Errors: those of {@link fileError}. */
export function readUserFile(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (cause) {
    throw fileError(path, cause)
  }
}

/** Returns a rejection handler that gives `fallback` for any error of the cluster, and rethrows others. */
export function fallbackOnClusterError<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (isStratalogError(error)) return fallback
    throw error
  }
}

/**
 * Creates the error for a failed write to standard output.
 * @param cause Node's error.
 */
export function outputError(cause: NodeJS.ErrnoException): CommandError {
  const message = `standard output cannot be written (${cause.code ?? cause.message})`
  return new CommandError('OUTPUT_FAILED', message, 'the output may end in the middle of a line')
}

/** Errors: `USAGE` if `isWrong`. */
export function rejectIf(isWrong: boolean, message: string, hint: string): void {
  if (isWrong) throw usageError(message, hint)
}
