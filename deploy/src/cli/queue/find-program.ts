/** Checks up front that a program can be started, so that no job wastes an attempt on it. */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'

/**
 * Returns the error code with which starting the program would fail; null if no problem is found. Checks nothing on
 * Windows, which has different search rules.
 */
export function predictSpawnError(program: string): string | null {
  const searchPath = process.env['PATH']
  if (process.platform === 'win32' || searchPath === undefined) return null
  const paths = program.includes('/') ? [program] : searchPath.split(delimiter).map((each) => join(each, program))
  const codes = paths.map(accessErrorOf)
  if (codes.includes(null)) return null
  return codes.includes('EACCES') ? 'EACCES' : 'ENOENT'
}

function accessErrorOf(path: string): string | null {
  try {
    accessSync(path, constants.X_OK)
    return null
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'ENOENT'
  }
}
