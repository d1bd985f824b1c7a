/** Inputs of `produce` and `queue put`: files and standard input, read one after the other. */

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { addAbortSignal, type Readable } from 'node:stream'
import { fileError, usageError } from '../../diagnostics/command-error.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'

const CHUNK_BYTES = 256 * 1024
/** The path that stands for standard input in a list of files. */
export const STANDARD_INPUT = '-'

export interface InputSource {
  /** Path of the file; `null` = standard input. */
  readonly name: string | null
  /** The file's size; null for standard input and for anything else that is not a regular file. */
  readonly totalBytes: number | null
}

/**
 * Resolves paths to inputs, so that all are checked before any is read. An empty list selects standard input.
 * Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`, `USAGE` for a directory.
 */
export async function findInputs(paths: readonly string[]): Promise<InputSource[]> {
  const inputPaths = paths.length === 0 ? [STANDARD_INPUT] : paths
  if (inputPaths.filter((path) => path === STANDARD_INPUT).length > 1) {
    throw usageError('standard input is given twice', 'it can be read only once')
  }
  return await Promise.all(inputPaths.map(findInput))
}

/** Yields the input in chunks. Throws when `signal` is aborted. Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`. */
export async function* readInput({ name }: InputSource, signal: AbortSignal): AsyncGenerator<Buffer, void, undefined> {
  if (name === null && process.stdin.isTTY) writeDiagnostic('type one record per line; end with Ctrl-D\n')
  const stream: Readable = name === null ? process.stdin : createReadStream(name, { highWaterMark: CHUNK_BYTES })
  try {
    yield* addAbortSignal(signal, stream) as AsyncIterable<Buffer>
  } catch (error) {
    if (name !== null && error instanceof Error && 'errno' in error) throw fileError(name, error)
    throw error
  }
}

async function findInput(path: string): Promise<InputSource> {
  if (path === STANDARD_INPUT) return { name: null, totalBytes: null }
  const stats = await stat(path).catch((error: unknown) => {
    throw fileError(path, error)
  })
  if (stats.isDirectory()) throw usageError(`${path} is a directory`, 'give the path of a file')
  return { name: path, totalBytes: stats.isFile() ? stats.size : null }
}
