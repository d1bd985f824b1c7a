/**
 * The workspace packages that make up the package `stratalog`. Paths are relative to the root and use `/`.
 *
 * Imports between them are resolved from their manifests, because they are not linked during an installation from a git
 * URL.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
/** The output directory. Declarations, data files and programs have the same path in it as in the checkout. */
export const DIST = join(ROOT, 'dist')

export function readText(path) {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** Lists every package of the workspace, as `{ directory, manifest }`. */
export function workspacePackages() {
  const [, list] = /^packages:\n((?: {2}- .*\n)+)/m.exec(readText('pnpm-workspace.yaml').replaceAll('\r', ''))
  return list
    .match(/(?<=- ).*/g)
    .map((directory) => ({ directory, manifest: JSON.parse(readText(`${directory}/package.json`)) }))
}

/** Lists the package in `deploy` and the workspace packages that it depends on, directly or indirectly. */
export function includedPackages() {
  const all = workspacePackages()
  const included = new Set(all.filter(({ directory }) => directory === 'deploy'))
  for (const { manifest } of included) {
    for (const each of all) if (manifest.dependencies?.[each.manifest.name] !== undefined) included.add(each)
  }
  return [...included]
}

/** Maps each entry point, such as `@stratalog/proto/records`, to its source file. */
export function entrySources(packages) {
  return new Map(
    packages.flatMap(({ directory, manifest }) =>
      Object.entries(manifest.exports)
        .filter(([, target]) => typeof target === 'object')
        .map(([entry, target]) => [manifest.name + entry.slice(1), posix.join(directory, target['typescript-source'])]),
    ),
  )
}

/** Lists the entry points of the root package: each with its `source` file and the conditions of its `exports`. */
export function publicEntries(packages) {
  const { name, exports } = JSON.parse(readText('package.json'))
  const sources = entrySources(packages)
  return Object.entries(exports)
    .filter(([, target]) => typeof target === 'object')
    .map(([entry, target]) => ({ source: sources.get(name + entry.slice(1)), ...target }))
}

/** The specifier with which the file `importer` imports the file `target`. */
export function relativeSpecifier(importer, target) {
  const path = posix.relative(posix.dirname(importer), target)
  return path.startsWith('../') ? path : `./${path}`
}

/** Lists the files below a directory in a fixed order. */
export function filesBelow(directory) {
  return readdirSync(join(ROOT, directory), { withFileTypes: true })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = posix.join(directory, entry.name)
      return entry.isDirectory() ? filesBelow(path) : [path]
    })
}

/** @param path relative to {@link DIST}. */
export function writeOutput(path, contents) {
  mkdirSync(dirname(join(DIST, path)), { recursive: true })
  writeFileSync(join(DIST, path), contents)
}

export async function runNode(args) {
  const [status, signal] = await once(spawn(process.execPath, args, { cwd: ROOT, stdio: 'inherit' }), 'close')
  if (status !== 0) throw new Error(`${args.join(' ')} ended with ${signal ?? `status ${status}`}`)
}
