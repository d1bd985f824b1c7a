/**
 * Bundles this checkout's CLI, so that the benchmark's brokers start from bundled JavaScript as they do in the
 * installed package. Bundled modules load in a third of the CPU time.
 */
import { execFile } from 'node:child_process'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
export const CLI_PATH: string = join(ROOT, 'deploy', 'dist', 'main.js')
/** A Node module hook that makes a process load the bundle of its program. `npm test` uses it too. */
const MODULE_HOOK_PATH = join(ROOT, 'deploy', 'checks', 'quick-imports.mjs')
const BUNDLE_SCRIPT = join(ROOT, 'deploy', 'packaging', 'join-command.mjs')
/** Parent of the bundle directories, one per benchmark process. */
const BUNDLES_DIRECTORY = join(ROOT, 'node_modules', '.cache', 'installed-command')

let flags: Promise<readonly string[]> | null = null

/** Node flags that make this checkout's CLI start from the bundles, which are built once per run. */
export function bundledCliFlags(): Promise<readonly string[]> {
  flags ??= bundleCommand()
  return flags
}

async function bundleCommand(): Promise<readonly string[]> {
  // Brokers that run from source do not use the bundles.
  if (import.meta.filename.endsWith('.ts')) return []
  const outdir = join(BUNDLES_DIRECTORY, String(process.pid))
  await mkdir(outdir, { recursive: true })
  for (const run of await readdir(BUNDLES_DIRECTORY)) {
    if (!isRunning(Number(run))) await rm(join(BUNDLES_DIRECTORY, run), { recursive: true, force: true })
  }
  await promisify(execFile)(process.execPath, [BUNDLE_SCRIPT, outdir])
  const programs = join(outdir, 'programs.json')
  await writeFile(programs, JSON.stringify({ [urlOf(CLI_PATH)]: urlOf(join(outdir, 'main.js')) }))
  // Read by the module hook in each child process.
  process.env['TEST_BUNDLE'] = programs
  return ['--import', urlOf(MODULE_HOOK_PATH)]
}

function urlOf(path: string): string {
  return pathToFileURL(path).href
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
