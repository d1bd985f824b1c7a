/**
 * Builds the package `stratalog` that users install: all packages of the workspace, in the root's `dist/`.
 *
 * Runs as the root's `prepare` script: before `npm pack`, and when a package manager installs from a git URL. In the
 * latter case only the root's dependencies are installed. The build is plain JavaScript, because it runs on whichever
 * Node version the user has.
 */
import { createHash } from 'node:crypto'
import { cpSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { buildDeclarations, COMPILER } from './declarations.mjs'
import { DIST, filesBelow, includedPackages, ROOT, runNode, writeOutput } from './workspace.mjs'

/** Holds a hash of the sources of `dist/`. It avoids a second build, as npm runs `prepare` twice for a git URL. */
const STAMP = join(DIST, '.built-from')
/** The directory of the web console, whose static files are built by a separate script. */
const CONSOLE = 'deploy/console'

if (!isNpxInBuiltCheckout()) await buildIfOutdated(includedPackages())

/**
 * Whether this run comes from `npx stratalog` in a checkout that is already built. That command links the checkout into
 * npm's cache, which runs `prepare`. The CLI then starts from the workspace's own build, so building the package would
 * only delay it. Interrupting that build would also leave a cache entry that makes every later `npx stratalog` fail.
 */
function isNpxInBuiltCheckout() {
  const { npm_command: command, npm_config_user_agent: agent = '' } = process.env
  return command === 'exec' && agent.startsWith('npm/') && existsSync(join(ROOT, 'deploy', 'dist', 'main.js'))
}

async function buildIfOutdated(packages) {
  const sourceHash = hashSources(packages)
  if (existsSync(STAMP) && readFileSync(STAMP, 'utf8') === sourceHash) return
  if (!existsSync(COMPILER)) await runNode([join('deploy', 'bootstrap.mjs'), 'install'])
  rmSync(DIST, { recursive: true, force: true })
  for (const each of packages) copyAssets(each)
  await Promise.all([
    buildDeclarations(packages),
    buildCode(packages),
    runNode([join(CONSOLE, 'build.mjs'), join(DIST, CONSOLE, 'dist')]),
  ])
  writeFileSync(STAMP, sourceHash)
}

async function buildCode(packages) {
  // Imported lazily, because esbuild may only just have been installed.
  const { buildModules } = await import('./modules.mjs')
  const { buildCommonJs } = await import('./commonjs.mjs')
  await buildModules(packages)
  await buildCommonJs(packages)
}

/** Lists the files and directories that a package publishes besides its compiled sources. */
function publishedPaths({ directory, manifest }) {
  return manifest.files.filter((each) => !/^!|^dist$|^bin$/.test(each)).map((name) => posix.join(directory, name))
}

function hashSources(packages) {
  const hash = createHash('sha256')
  const inputs = ['package.json', 'tsconfig.base.json', 'deploy/packaging', `${CONSOLE}/build.mjs`, `${CONSOLE}/src`]
  for (const each of packages) {
    inputs.push(`${each.directory}/package.json`, `${each.directory}/src`, ...publishedPaths(each))
  }
  for (const input of inputs) {
    const files = statSync(join(ROOT, input)).isDirectory() ? filesBelow(input) : [input]
    for (const file of files) hash.update(`${file}\n`).update(readFileSync(join(ROOT, file)))
  }
  return hash.digest('hex')
}

/** Copies a package's data files, such as the schema, and writes the package.json from which it reads its version. */
function copyAssets(workspacePackage) {
  // Generated code is part of the bundle.
  const assets = publishedPaths(workspacePackage).filter((path) => !path.endsWith('/generated'))
  for (const path of assets) cpSync(join(ROOT, path), join(DIST, path), { recursive: true })
  const { version, type } = workspacePackage.manifest
  writeOutput(`${workspacePackage.directory}/package.json`, JSON.stringify({ version, type }))
}
