#!/usr/bin/env node
/**
 * Runs a task such as `test` or `build`. Requires only Node >= 18.12 and npm, so it works in a fresh clone.
 *
 * If the lockfile has changed, it installs the dependencies, which include Node 26. It then builds what has changed,
 * and runs the task with that Node. It works without a terminal, as root, and offline once installed. It passes signals
 * to the task and returns the task's exit status. Plain JavaScript, as older versions of Node cannot run TypeScript.
 */
import { createHash } from 'node:crypto'
import { existsSync, lstatSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isNodeNewEnough, NODE_PACKAGE, NODE_VERSION_MIN, packagedNode, run } from './bin/find-node.mjs'
import { watchLauncher } from './bin/launcher-watch.mjs'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
/** The file that stores the `wantedStamp` hash of the last completed installation. */
const STAMP = join(root, 'node_modules', '.stratalog-installed')

const TASKS = {
  demo: { build: true, args: [join('deploy', 'bin', 'stratalog.mjs'), 'demo'] },
  stratalog: { build: true, args: [join('deploy', 'bin', 'stratalog.mjs')] },
  test: { build: true, args: ['--conditions=typescript-source', join('deploy', 'checks', 'run-tests.ts')] },
  'test:system': {
    build: true,
    args: ['--conditions=typescript-source', join('deploy', 'checks', 'run-tests.ts'), '--system'],
  },
  'test:long': { build: true, args: ['--conditions=typescript-source', join('deploy', 'checks', 'run-long.ts')] },
  check: { build: true, args: ['--conditions=typescript-source', join('deploy', 'checks', 'run-tests.ts'), '--quick'] },
  bench: { build: true, args: [join('bench', 'dist', 'main.js')] },
  kafka: { build: true, args: [join('bench', 'dist', 'verify', 'kafka-compat', 'main.js')] },
  chaos: { build: true, args: [join('bench', 'dist', 'verify', 'chaos', 'main.js')] },
  stores: { build: true, args: [join('bench', 'dist', 'verify', 'stores', 'main.js')] },
  tables: { build: true, args: [join('bench', 'dist', 'verify', 'tables', 'main.js')] },
  alerts: {
    build: false,
    args: ['--conditions=typescript-source', join('deploy', 'src', 'test', 'alerts', 'main.ts')],
  },
  build: { build: true, args: null },
  install: { build: false, args: null },
  node: { build: false, args: ['--conditions=typescript-source'] },
  sim: { build: false, args: ['--conditions=typescript-source', simulator('sim', '')] },
  fuzz: { build: false, args: ['--conditions=typescript-source', join('bench', 'src', 'verify', 'fuzz', 'main.ts')] },
  mutants: { build: false, args: ['--conditions=typescript-source', simulator('mutants', 'mutants')] },
}

/** Returns the path of the simulator's entry point. It simulates whole brokers with --broker, else the Raft core. */
function simulator(raftDirectory, brokerDirectory) {
  return process.argv.includes('--broker')
    ? join('bench', 'src', 'verify', 'sim', brokerDirectory, 'main.ts')
    : join('broker', 'raft-ts', 'src', 'test', raftDirectory, 'main.ts')
}

/** Returns a hash of everything that determines the contents of `node_modules`. */
function wantedStamp() {
  const hash = createHash('sha256').update(`${process.platform} ${process.arch}\n`)
  for (const file of ['pnpm-lock.yaml', 'pnpm-workspace.yaml', 'package.json'])
    hash.update(readFileSync(join(root, file)))
  return hash.digest('hex')
}

async function install() {
  const wanted = wantedStamp()
  if (existsSync(STAMP) && readFileSync(STAMP, 'utf8') === wanted) return
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const pnpm = packageManager.split('+')[0]
  console.log(`installing dependencies with ${pnpm} (first start, or the lockfile changed)`)
  // pnpm keeps a hoisted link to a workspace package that has moved, but creates a missing one.
  rmSync(join(root, 'node_modules', '@stratalog'), { recursive: true, force: true })
  const windows = process.platform === 'win32'
  // CI=true disables pnpm's prompts, which need a terminal.
  const status = await run(
    windows ? 'npx.cmd' : 'npx',
    ['-y', pnpm, 'install', '--frozen-lockfile', '--ignore-scripts', '--loglevel=error'],
    {
      env: { ...process.env, CI: 'true' },
      shell: windows,
    },
  )
  if (status !== 0)
    fail(`the installation exited with status ${status}`, 'see the lines above; then run the same command again')
  writeFileSync(STAMP, wanted)
}

/**
 * Replaces `node_modules/.bin/node` with a symlink to Node.
 *
 * pnpm writes a shell wrapper there, and `node_modules/.bin/stratalog` would run under that shell. The shell does not
 * forward signals, and ignores them if it is PID 1 of a container.
 */
function linkNode(node) {
  const wrapperPath = join(root, 'node_modules', '.bin', 'node')
  if (process.platform === 'win32' || !existsSync(wrapperPath) || lstatSync(wrapperPath).isSymbolicLink()) return
  const link = `${wrapperPath}.${process.pid}`
  symlinkSync(relative(dirname(wrapperPath), node), link)
  renameSync(link, wrapperPath)
}

function fail(message, hint) {
  console.error(`error: ${message}\nhint: ${hint}`)
  process.exit(1)
}

// While a child process runs, a listener passes the signal to it.
watchLauncher(() => process.emit('SIGTERM', 'SIGTERM') || process.exit(128 + constants.signals.SIGTERM))
process.chdir(root)
// Applies `.python-version` also to the programs that tests start in temporary directories.
process.env.PYENV_DIR = root
const [name = 'demo', ...taskArgs] = process.argv.slice(2)
const task = TASKS[name]
if (task === undefined) fail(`unknown task ${name}`, `one of ${Object.keys(TASKS).join(', ')}`)
await install()
const node = packagedNode(NODE_PACKAGE) ?? process.execPath
if (node === process.execPath && !isNodeNewEnough) {
  fail(
    `${NODE_PACKAGE} is not installed, and this Node is ${process.versions.node}`,
    `install Node ${NODE_VERSION_MIN} or later`,
  )
}
if (node.startsWith(join(root, 'node_modules'))) linkNode(node)
if (task.build) {
  if (!existsSync(join(root, 'deploy', 'dist', 'main.js'))) console.log('compiling (first start; about a minute)')
  const status = await run(node, [join('node_modules', 'typescript', 'bin', 'tsc'), '-b'])
  if (status !== 0) fail(`the build exited with status ${status}`, 'see the compiler errors above')
  const consoleStatus = await run(node, [join('deploy', 'console', 'build.mjs')])
  if (consoleStatus !== 0) fail('the web console could not be built', 'see the errors above')
}
if (task.args !== null) process.exitCode = await run(node, [...task.args, ...taskArgs])
