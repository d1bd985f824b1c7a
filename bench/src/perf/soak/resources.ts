/** Reads the heap, descriptors and files of the processes in the soak workload. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { extname, join } from 'node:path'
import { MEBIBYTE } from '../scenarios/scenario.ts'

export class HeapProbes {
  readonly nodeFlags: readonly string[]
  readonly #directory: string
  readonly #intervalMs: number

  constructor(directory: string, intervalMs: number) {
    const probe = new URL(`./heap-probe${extname(import.meta.url)}`, import.meta.url)
    probe.search = String(new URLSearchParams({ directory, intervalMs: String(intervalMs) }))
    this.nodeFlags = ['--expose-gc', `--import=${probe}`]
    this.#directory = directory
    this.#intervalMs = intervalMs
  }

  /** The sum over the live threads of a process; null before its first report. */
  mebibytesOf(pid: number): number | null {
    const paths = readdirSync(this.#directory)
      .filter((name) => name.startsWith(`${pid}-`))
      .map((name) => join(this.#directory, name))
      .filter((path) => Date.now() - statSync(path).mtimeMs < 2 * this.#intervalMs)
    if (paths.length === 0) return null
    return paths.reduce((sum, path) => sum + Number(readFileSync(path, 'utf8')), 0) / MEBIBYTE
  }
}

export function descriptorCount(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length
}

/** Skips directories that are deleted meanwhile. */
export function fileCount(directory: string): number {
  try {
    const entries = readdirSync(directory, { withFileTypes: true })
    return entries.reduce((sum, entry) => sum + (entry.isDirectory() ? fileCount(join(directory, entry.name)) : 1), 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
