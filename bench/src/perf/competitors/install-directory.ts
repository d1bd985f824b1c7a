/**
 * The directory in which competing systems are installed. It is outside the repository:
 * `~/.cache/stratalog-peers`, or the directory in STRATALOG_PEERS. The project does not depend on these systems, so
 * their npm client libraries are imported from that directory too.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

export const COMPETITORS_DIRECTORY = resolve(
  process.env['STRATALOG_PEERS'] ?? join(homedir(), '.cache', 'stratalog-peers'),
)

export function installedPackageVersion(name: string): string | null {
  try {
    const manifest = readFileSync(join(COMPETITORS_DIRECTORY, 'node_modules', name, 'package.json'), 'utf8')
    return (JSON.parse(manifest) as { readonly version: string }).version
  } catch {
    return null
  }
}

/** Imports a package from the install directory. `Module` describes the part of its API that the caller uses. */
export async function importCompetitorPackage<Module>(name: string): Promise<Module> {
  const path = createRequire(join(COMPETITORS_DIRECTORY, 'package.json')).resolve(name)
  return (await import(pathToFileURL(path).href)) as Module
}
