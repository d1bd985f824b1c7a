/** Finds and runs a suitable Node, for both launchers. Plain JavaScript for Node >= 18. */
import { spawn } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP']
const platform = process.platform === 'win32' ? 'win' : process.platform

export const NODE_VERSION_MIN = 26
export const isNodeNewEnough = Number.parseInt(process.versions.node, 10) >= NODE_VERSION_MIN
/** The npm package that has Node for this platform. */
export const NODE_PACKAGE = `node-${platform}-${process.arch}`

/** Returns the path of the Node binary in an npm package; null if it is not installed. */
export function packagedNode(name) {
  try {
    const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`)
    return realpathSync(join(dirname(manifest), 'bin', platform === 'win' ? 'node.exe' : 'node'))
  } catch {
    return null
  }
}

/**
 * Runs a program with inherited stdio, and forwards signals to it. Resolves with its exit status, or 128 + the signal
 * number if it was killed.
 */
export function run(command, args, options) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: 'inherit', ...options })
    // On Windows, the console signals the child itself, and a forwarded signal would be a hard kill.
    const forward = (signal) => (process.platform === 'win32' && signal !== 'SIGTERM') || child.kill(signal)
    for (const signal of SIGNALS) process.on(signal, forward)
    child.once('error', reject)
    child.once('close', (status, signal) => {
      for (const each of SIGNALS) process.off(each, forward)
      resolve(signal === null ? status : 128 + constants.signals[signal])
    })
  })
}
