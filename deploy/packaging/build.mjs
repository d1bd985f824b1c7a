/**
 * Builds the package `stratalog` that users install: all packages of the workspace, in the root's `dist/`.
 *
 * Runs as the root's `prepare` script: before `npm pack`, and when a package manager installs from a git URL. In the
 * latter case only the root's dependencies are installed, and the workspace packages are not linked. The compiler is
 * therefore given the path of each package's source, and imports of packages are rewritten as relative imports.
 *
 * `dist/` mirrors the source directories, so that paths to workers and data stay valid. The web console is built there,
 * too. This script is plain JavaScript, because it runs on whichever Node version the user has.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
const out = join(root, 'dist')
const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
/** Holds a hash of the sources of `dist/`. It avoids a second build, as npm runs `prepare` twice for a git URL. */
const stampFile = join(out, '.built-from')
/** Directories of the included packages. */
const PACKAGES = [
  'proto',
  'proto/bucket',
  'proto/iceberg',
  'proto/registry',
  'proto/client',
  'proto/kafka',
  'broker/raft-ts',
  'broker',
  'producer',
  'consumer',
  'deploy',
]
/** The directory of the web console, whose static files are built by a separate script. */
const CONSOLE = 'deploy/console'

const packages = PACKAGES.map((folder) => ({ folder, manifest: readJson(join(root, folder, 'package.json')) }))
/** Maps each export, such as `@stratalog/proto/records`, to its source path. */
const sources = new Map(packages.flatMap(sourcesOf))

if (!isNpxInBuiltCheckout()) await buildIfOutdated()

/**
 * Whether this run comes from `npx stratalog` in a checkout that is already built. That command links the checkout into
 * npm's cache, which runs `prepare`. The CLI then starts from the workspace's own build, so building the package would
 * only delay it. Interrupting that build would also leave a cache entry that makes every later `npx stratalog` fail.
 */
function isNpxInBuiltCheckout() {
  const { npm_command: command, npm_config_user_agent: agent = '' } = process.env
  return command === 'exec' && agent.startsWith('npm/') && existsSync(join(root, 'deploy', 'dist', 'main.js'))
}

async function buildIfOutdated() {
  const sourceHash = hashSources()
  if (existsSync(stampFile) && readFileSync(stampFile, 'utf8') === sourceHash) return
  if (!existsSync(compiler)) runNode([join('deploy', 'bootstrap.mjs'), 'install'])
  rmSync(out, { recursive: true, force: true })
  compile()
  for (const each of packages) copyAssets(each)
  for (const path of filesBelow(out)) if (/\.(js|d\.ts)$/.test(path)) rewriteImports(path)
  runNode([join(CONSOLE, 'build.mjs'), join(out, CONSOLE, 'dist')])
  await bundleCli()
  const { buildCommonJs } = await import('./commonjs.mjs')
  await buildCommonJs(root)
  writeFileSync(stampFile, sourceHash)
}

/** Bundles the CLI, which halves its startup time. The individual modules stay for library users. */
async function bundleCli() {
  // Imported lazily, because its dependencies may only just have been installed.
  const { bundle } = await import('./bundle.mjs')
  const entry = join(out, 'deploy', 'src', 'main.js')
  await bundle({ entryPoints: { main: entry }, outdir: join(dirname(entry), 'joined') })
  writeFileSync(entry, "import './joined/main.js'\n")
}

function sourcesOf({ folder, manifest }) {
  return Object.entries(manifest.exports)
    .filter(([, target]) => typeof target === 'object')
    .map(([entry, target]) => [manifest.name + entry.slice(1), posix.join(folder, target['typescript-source'])])
}

/** Lists a package's non-code files, such as the schema. */
function assetsOf({ folder, manifest }) {
  return manifest.files.filter((each) => !/^!|^dist$|^bin$/.test(each)).map((name) => posix.join(folder, name))
}

function hashSources() {
  const hash = createHash('sha256')
  const inputs = ['package.json', 'tsconfig.base.json', 'deploy/packaging', `${CONSOLE}/build.mjs`, `${CONSOLE}/src`]
  for (const each of packages) inputs.push(`${each.folder}/package.json`, `${each.folder}/src`, ...assetsOf(each))
  for (const input of inputs) {
    const path = join(root, input)
    const files = statSync(path).isDirectory() ? filesBelow(path).map((name) => join(path, name)) : [path]
    for (const file of files) hash.update(`${file}\n`).update(readFileSync(file))
  }
  return hash.digest('hex')
}

/**
 * Compiles everything but tests, with the sources embedded in the source maps. Types are checked by `npm test`, not
 * here.
 */
function compile() {
  const paths = Object.fromEntries([...sources].map(([name, source]) => [name, [`../${source}`]]))
  const settings = {
    extends: '../tsconfig.base.json',
    compilerOptions: { rootDir: '..', outDir: '.', paths, composite: false, noCheck: true },
    include: PACKAGES.map((folder) => `../${folder}/src`),
    exclude: ['../**/*.test.ts', '../**/test', '../**/testing', '../**/fuzzing'],
  }
  mkdirSync(out)
  const project = join(out, 'tsconfig.json')
  writeFileSync(project, JSON.stringify(settings))
  runNode([compiler, '-p', project])
  rmSync(project)
}

/** Copies a package's non-code files, and writes the package.json from which its code reads the version. */
function copyAssets(workspacePackage) {
  for (const path of assetsOf(workspacePackage)) cpSync(join(root, path), join(out, path), { recursive: true })
  const { version, type } = workspacePackage.manifest
  writeFileSync(join(out, workspacePackage.folder, 'package.json'), JSON.stringify({ version, type }))
}

/** Turns imports of our packages into relative ones. */
function rewriteImports(path) {
  const text = readFileSync(join(out, path), 'utf8')
  const linked = text.replace(/\b(from |import |import\(|resolve\()(['"])([^'"\n]+)\2/g, (all, before, quote, name) => {
    const target = targetOf(name)
    if (target === null) return all
    const relativePath = posix.relative(posix.dirname(path), target)
    return `${before}${quote}${relativePath.startsWith('.') ? relativePath : `./${relativePath}`}${quote}`
  })
  if (linked !== text) writeFileSync(join(out, path), linked)
}

/** Resolves a module name to a file below `dist/`; `null` for third-party packages and relative names. */
function targetOf(name) {
  const source = sources.get(name)
  if (source !== undefined) return source.replace(/\.ts$/, '.js')
  const owner = packages.find(({ manifest }) => name.startsWith(`${manifest.name}/`))
  return owner === undefined ? null : posix.join(owner.folder, name.slice(owner.manifest.name.length))
}

/** Lists the files below a directory in a fixed order, as relative paths with `/`. */
function filesBelow(folder, prefix = '') {
  return readdirSync(join(folder, prefix), { withFileTypes: true })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = posix.join(prefix, entry.name)
      return entry.isDirectory() ? filesBelow(folder, path) : [path]
    })
}

function runNode(args) {
  const { status, error } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' })
  if (status === 0) return
  console.error(`error: ${args.join(' ')} ended with ${error?.message ?? `status ${status}`}`)
  process.exit(1)
}

function readJson(path) {
  return JSON.parse(readFileSync(path, 'utf8'))
}
