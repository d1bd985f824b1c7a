/**
 * The result file of a run: machine, versions, settings and the figures of every round as JSON, so that runs can be
 * compared later. Figures of different machines or hours are not comparable, ratios within a run are.
 */
import { execFile } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { arch, cpus, platform, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Grows when the shape of the file changes. */
export const RUN_SCHEMA = 3

export interface Machine {
  readonly platform: string
  readonly kernel: string
  readonly cpu: string
  readonly cpuCount: number
  readonly memoryBytes: number
}

export interface RunHeader {
  readonly schema: number
  readonly at: string
  readonly machine: Machine
  readonly versions: Versions
}

export interface Versions {
  readonly stratalog: string
  /** With `+` when files differed from it; null outside of a repository. */
  readonly commit: string | null
  readonly node: string
  readonly v8: string
}

/** The file's name has `name` and the time. @returns its path */
export async function writeRun(directory: string, name: string, content: object): Promise<string> {
  await mkdir(directory, { recursive: true })
  const at = new Date().toISOString()
  const path = join(directory, `${name}-${at.replaceAll(':', '')}.json`)
  const header: RunHeader = { schema: RUN_SCHEMA, at, machine: machine(), versions: await versions() }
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
  return { stratalog: await ownVersion(), commit: await commit(), node: process.version, v8: process.versions.v8 }
}

/** Version of this package, and so of the brokers. */
export async function ownVersion(): Promise<string> {
  const manifest = await readFile(join(import.meta.dirname, '../../../package.json'), 'utf8')
  return (JSON.parse(manifest) as { readonly version: string }).version
}

async function commit(): Promise<string | null> {
  const git = async (...args: string[]) =>
    (await promisify(execFile)('git', args, { cwd: import.meta.dirname })).stdout.trim()
  try {
    const hash = await git('rev-parse', '--short=12', 'HEAD')
    return (await git('status', '--porcelain', '--untracked-files=no')) === '' ? hash : `${hash}+`
  } catch {
    return null
  }
}
