/** Bundles the programs that tests start often, so that they start faster; see quick-imports.mjs. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { bundle } from '../packaging/bundle.mjs'
import { ROOT } from './tidy/source-tree.ts'

const PROGRAMS: Readonly<Record<string, string>> = {
  command: 'deploy/src/main.ts',
  'broker-of-chaos': 'bench/src/verify/chaos/broker/broker-main.ts',
  'client-of-chaos': 'bench/src/verify/chaos/workload/client-main.ts',
  load: 'bench/src/perf/load/main.ts',
}

/**
 * Bundles the programs, and writes a manifest that maps each source URL to its bundle.
 * @returns the manifest's path, which is the value for the environment variable `TEST_PROGRAMS`.
 */
export async function bundlePrograms(): Promise<string> {
  const outdir = join(ROOT, 'node_modules', '.cache', 'bundled-programs')
  rmSync(outdir, { recursive: true, force: true })
  const entryPoints = Object.fromEntries(Object.entries(PROGRAMS).map(([name, path]) => [name, join(ROOT, path)]))
  await bundle({ entryPoints, outdir, conditions: ['typescript-source'] })
  const urls = Object.entries(entryPoints).map(([name, path]) => [
    pathToFileURL(path).href,
    pathToFileURL(join(outdir, `${name}.js`)).href,
  ])
  mkdirSync(outdir, { recursive: true })
  const manifest = join(outdir, 'programs.json')
  writeFileSync(manifest, JSON.stringify(Object.fromEntries(urls)))
  return manifest
}
