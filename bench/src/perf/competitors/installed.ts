/** Installs the client packages of other systems, and checks whether a system is fully installed. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Installation } from '../systems/system.ts'
import { installedPackageVersion } from './install-directory.ts'

export type NpmPackages = Readonly<Record<string, string>>

/** Returns the recipe command that installs the packages without running their install scripts. */
export function npmInstallCommand(packages: NpmPackages): string {
  const wanted = Object.entries(packages).map(([name, version]) => `${name}@${version}`)
  return `npm install --prefix . --ignore-scripts --no-audit --no-fund --loglevel=error ${wanted.join(' ')}`
}

/**
 * Whether a competing system's server and client packages are installed, in any version.
 *
 * @param peer name of the competing system
 * @param serverVersion rejects, or resolves with null, when there is no server
 */
export async function findInstallation(
  peer: string,
  packages: NpmPackages,
  serverVersion: () => Promise<string | null>,
): Promise<Installation> {
  const hasPackages = Object.keys(packages).every((name) => installedPackageVersion(name) !== null)
  const version = hasPackages ? await serverVersion().catch(() => null) : null
  if (version !== null) return { kind: 'installed', version }
  return { kind: 'missing', installWith: `npm run bench -- peers install ${peer}` }
}

/**
 * Runs a server's executable to get its version.
 *
 * @param pattern a pattern whose first group matches the version in the output
 */
export async function printedVersion(command: string, flag: string, pattern: RegExp): Promise<string> {
  const { stdout } = await promisify(execFile)(command, [flag])
  return pattern.exec(stdout)?.[1] ?? stdout.trim()
}
