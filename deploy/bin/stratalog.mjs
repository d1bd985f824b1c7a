#!/usr/bin/env node
/**
 * CLI launcher: finds a Node version that can run the CLI and starts it.
 *
 * Plain JavaScript for Node >= 18, because an older Node may run it. Nothing here may use the thread pool, whose size
 * is read from the environment on first use.
 */
import { existsSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isNodeNewEnough, NODE_PACKAGE, NODE_VERSION_MIN, packagedNode, run } from './find-node.mjs'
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

if (main === undefined || !existsSync(main)) {
  reportNotRunnable('this checkout is not built', 'run: npm start (sets everything up) or npm run build')
} else if (isNodeNewEnough && (!fromSource || process.execArgv.includes(SOURCE_FLAG))) {
  if (main !== installedMain) cacheCompiledCode()
  await import(pathToFileURL(main).href)
} else {
  const node = isNodeNewEnough ? process.execPath : (packagedNode(NODE_PACKAGE) ?? packagedNode('node'))
  // A packaged Node that is too old would start itself again.
  if (node === null || (!isNodeNewEnough && node === realpathSync(process.execPath))) {
    reportNotRunnable(
      `Node ${process.versions.node} is too old`,
      `use Node ${NODE_VERSION_MIN} or later, or run \`npm install node@${NODE_VERSION_MIN}\` in this project (\`npm start\` in a checkout of Stratalog)`,
    )
  } else {
    // The child runs this launcher too, so that it stops if this process is killed.
    try {
      process.exitCode = await run(node, [...(fromSource ? [SOURCE_FLAG] : []), launcher, ...process.argv.slice(2)])
    } catch (error) {
      reportNotRunnable(`cannot start ${node}: ${error.message}`, 'install the dependencies again')
    }
  }
}

/** A checkout is not bundled, so compiling its modules is much of a start. Child processes inherit the variable. */
function cacheCompiledCode() {
  const directory = join(dirname(packageDir), 'node_modules', '.cache', 'compiled')
  process.env.NODE_COMPILE_CACHE ??= directory
  createRequire(import.meta.url)('node:module').enableCompileCache(directory)
}

function reportNotRunnable(message, hint) {
  console.error(`error: NOT_RUNNABLE: ${message}\nhint: ${hint}`)
  process.exitCode = 1
}
