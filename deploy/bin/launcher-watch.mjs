/**
 * Stops the CLI when its launcher processes were stopped without forwarding the signal.
 *
 * `npx stratalog broker` runs npm, then a shell, possibly a package manager's shim script, and then the broker. SIGTERM
 * terminates npm and the shells, but the broker would keep its port and data directory. These launchers only wait for
 * the CLI, so one that exits first must have been stopped. Other parents, such as an interactive shell, `nohup`,
 * `setsid` or a script, are allowed to exit.
 *
 * A launcher also exits when the terminal is closed. This process then receives SIGHUP, and keeps running if it
 * survives that signal.
 *
 * Plain JavaScript for Node >= 18. Without `/proc` it watches only the parent, and only under npm.
 */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'

const INTERVAL_MS = 500
const DEPTH_MAX = 12

const MANAGER = /(^|[/\0 ])(npm|npx|pnpm|pnpx|yarn)(-cli)?(\.c?js)?([\0 ]|$)/
const SHELL = /^(ba|da|a|k|z)?sh$|^busybox$/
/** A shim script that a package manager has installed for a command. */
const STAND_IN = /(^|\/)node_modules\/\.bin\/[^/]+$/
/** These launchers forward signals unless they are killed. */
const OURS = /(^|\/)(stratalog|bootstrap)\.mjs$/

/** Calls `onStopped` once if a launcher exits before this process. Does nothing if there is no launcher. */
export function watchLauncher(onStopped) {
  const launchers = process.platform === 'linux' ? launchersAbove() : parentBelowNpm()
  if (launchers.length === 0) return
  const timer = setInterval(() => {
    if (isWhole(launchers)) return
    clearInterval(timer)
    onStopped()
  }, INTERVAL_MS)
  timer.unref()
  process.on('SIGHUP', () => {
    clearInterval(timer)
    // This listener has replaced the default action.
    if (process.listenerCount('SIGHUP') === 1) process.exit(129)
  })
}

function parentBelowNpm() {
  return process.env.npm_lifecycle_event === undefined ? [] : [process.ppid]
}

/** Process ids from the parent up to the last launcher. */
function launchersAbove() {
  const launchers = []
  // A shell running a command line counts as a launcher only if npm started it.
  let shells = []
  try {
    for (let pid = process.ppid, depth = 0; pid > 0 && depth < DEPTH_MAX; pid = parentOf(pid), depth++) {
      const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      const [program, first, second] = line.split('\0')
      const isShell = SHELL.test(basename(program))
      if (isShell && first === '-c') {
        shells.push(pid)
      } else if (isShell ? STAND_IN.test(first) : MANAGER.test(line) || OURS.test(first) || OURS.test(second)) {
        launchers.push(...shells, pid)
        shells = []
      } else {
        break
      }
    }
  } catch {
    // The process has just exited, or belongs to another user.
  }
  return launchers
}

/** A process is reparented when its parent exits. */
function isWhole(launchers) {
  try {
    return launchers.every((pid, i) => pid === (i === 0 ? process.ppid : parentOf(launchers[i - 1])))
  } catch {
    return false
  }
}

/** Parses the fields after the name (state, parent, ...). The name is in parentheses and may contain any character. */
function parentOf(pid) {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
}
