#!/usr/bin/env node
/**
 * CLI launcher: finds a Node version that can run the CLI and starts it.
 *
 * Plain JavaScript for Node >= 18, because an older Node may run it. Nothing here may use the thread pool, whose size
 * is read from the environment on first use.
 */
import { spawn } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { watchLauncher } from './launcher-watch.mjs'

// Partition flushes and the key-value store share libuv's thread pool. With the default of 4 threads they would queue.
process.env.UV_THREADPOOL_SIZE ??= '24'

// On Windows, a signal would bypass the listeners.
watchLauncher(() => process.emit('SIGTERM', 'SIGTERM') || process.kill(process.pid, 'SIGTERM'))

const SOURCE_FLAG = '--conditions=typescript-source'
const launcher = fileURLToPath(import.meta.url)
const packageDir = dirname(dirname(launcher))
const fromSource = process.env.STRATALOG_FROM_SOURCE === '1'
const installedMain = join(dirname(packageDir), 'dist', 'deploy', 'src', 'main.js')
const builtMain = [join(packageDir, 'dist', 'main.js'), installedMain].find(existsSync)
const main = fromSource ? join(packageDir, 'src', 'main.ts') : builtMain
const [major, minor] = process.versions.node.split('.').map(Number)
const isNodeNewEnough = major > 22 || (major === 22 && minor >= 18)

if (main === undefined || !existsSync(main)) {
  reportNotRunnable('this checkout is not built', 'run: npm start (sets everything up) or npm run build')
} else if (isNodeNewEnough && (!fromSource || process.execArgv.includes(SOURCE_FLAG))) {
  if (main !== installedMain) cacheCompiledCode()
  await import(pathToFileURL(main).href)
} else {
  const node = isNodeNewEnough ? process.execPath : packagedNode()
  // The child runs this launcher too, so that it stops if this process is killed.
  if (node !== null) runWithNode(node, fromSource ? [SOURCE_FLAG, launcher] : [launcher])
}

/** A checkout is not bundled, so compiling its modules is much of a start. Child processes inherit the variable. */
function cacheCompiledCode() {
  const directory = join(dirname(packageDir), 'node_modules', '.cache', 'compiled')
  process.env.NODE_COMPILE_CACHE ??= directory
  createRequire(import.meta.url)('node:module').enableCompileCache(directory)
}

/** Returns the path of the Node binary installed as an npm package. If there is none, reports that and returns null. */
function packagedNode() {
  const platform = process.platform === 'win32' ? 'win' : process.platform
  for (const name of [`node-${platform}-${process.arch}`, 'node']) {
    try {
      const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`)
      const path = join(dirname(manifest), 'bin', platform === 'win' ? 'node.exe' : 'node')
      // If this is that Node, another package's would start this one again.
      if (realpathSync(path) === realpathSync(process.execPath)) break
      return path
    } catch {
      // The package is not installed.
    }
  }
  reportNotRunnable(
    `Node ${process.versions.node} is too old`,
    'use Node 22.18 or later, or run `npm install node@24` in this project (`npm start` in a checkout of Stratalog)',
  )
  return null
}

function runWithNode(node, args) {
  const child = spawn(node, [...args, ...process.argv.slice(2)], { stdio: 'inherit' })
  // On Windows, the console signals the child itself, and a forwarded signal would be a hard kill.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => process.platform === 'win32' || child.kill(signal))
  child.once('error', (error) =>
    reportNotRunnable(`cannot start ${node}: ${error.message}`, 'install the dependencies again'),
  )
  child.once('close', (status, signal) => {
    process.exitCode = signal === null ? status : 128 + constants.signals[signal]
  })
}

function reportNotRunnable(message, hint) {
  console.error(`error: NOT_RUNNABLE: ${message}\nhint: ${hint}`)
  process.exitCode = 1
}
