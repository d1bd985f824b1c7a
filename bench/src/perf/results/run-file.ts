/**
 * Writes the JSON result file of a benchmark run, which is kept for later comparison. The file records the machine, the
 * versions, the settings and the figures of every round.
 *
 * Absolute figures are not comparable across machines or times of day. Ratios within a run are comparable.
 */
import { execFile } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { arch, cpus, platform, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Version of the file format. Increment it when the format changes. */
export const RUN_SCHEMA_VERSION = 3

export interface Machine {
  readonly platform: string
  readonly kernel: string
  readonly cpu: string
  readonly cpuCount: number
  readonly memoryBytes: number
}

export interface RunHeader {
  readonly schema: number
  /** When the file was written, in ISO 8601 format. */
  readonly at: string
  readonly machine: Machine
  readonly versions: Versions
}

export interface Versions {
  readonly stratalog: string
  /** Commit hash, followed by `+` if there were uncommitted changes. Null outside a repository. */
  readonly commit: string | null
  readonly node: string
  readonly v8: string
}

/** Writes a file named after `name` and the current time, and returns its path. */
export async function writeRun(directory: string, name: string, content: object): Promise<string> {
  await mkdir(directory, { recursive: true })
  const at = new Date().toISOString()
  const path = join(directory, `${name}-${at.replaceAll(':', '')}.json`)
  const header: RunHeader = { schema: RUN_SCHEMA_VERSION, at, machine: machine(), versions: await versions() }
  await writeFile(path, `${JSON.stringify({ ...header, ...content }, null, 2)}\n`)
  return path
}

function machine(): Machine {
  return {
    platform: `${platform()}-${arch()}`,
    kernel: /^[\d.]*\d/.exec(release())?.[0] ?? release(),
    cpu: cpus()[0]?.model ?? 'unknown',
    cpuCount: cpus().length,
    memoryBytes: totalmem(),
  }
}

async function versions(): Promise<Versions> {
  return {
    stratalog: await packageVersion(),
    commit: await commitOf(import.meta.dirname),
    node: process.version,
    v8: process.versions.v8,
  }
}

/** Returns the version of this package, which is also the brokers' version. */
export async function packageVersion(): Promise<string> {
  const manifest = await readFile(join(import.meta.dirname, '../../../package.json'), 'utf8')
  return (JSON.parse(manifest) as { readonly version: string }).version
}

/** See {@link Versions.commit}. */
export async function commitOf(directory: string): Promise<string | null> {
  const git = async (...args: string[]) => (await promisify(execFile)('git', args, { cwd: directory })).stdout.trim()
  try {
    const hash = await git('rev-parse', '--short=12', 'HEAD')
    return (await git('status', '--porcelain', '--untracked-files=no')) === '' ? hash : `${hash}+`
  } catch {
    return null
  }
}
