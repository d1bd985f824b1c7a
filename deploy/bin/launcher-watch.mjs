/**
 * Stops the CLI if a process that launched it is terminated and does not forward the signal.
 *
 * `npx stratalog broker` runs npm, then a shell, possibly a package manager's shim script, and then the broker. SIGTERM
 * terminates npm and the shells, but the broker would keep its port and data directory. These launchers do nothing but
 * wait for the CLI, so a launcher that exits before the CLI must have been terminated. Other parents, such as an
 * interactive shell, `nohup`, `setsid` or a script, may exit without stopping the CLI.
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

const PACKAGE_MANAGER = /(^|[/\0 ])(npm|npx|pnpm|pnpx|yarn)(-cli)?(\.c?js)?([\0 ]|$)/
const SHELL = /^(ba|da|a|k|z)?sh$|^busybox$/
/** A shim script that a package manager has installed for a command. */
const SHIM_SCRIPT = /(^|\/)node_modules\/\.bin\/[^/]+$/
/** Stratalog's own launchers. They forward signals unless they are killed. */
const STRATALOG_LAUNCHER = /(^|\/)(stratalog|bootstrap)\.mjs$/
/** The link to the launcher that npm installs. */
const LAUNCHER_LINK = /(^|\/)\.?bin\/stratalog$/

/** Calls `onStopped` once if a launcher exits before this process. Does nothing if there is no launcher. */
export function watchLauncher(onStopped) {
  const launchers = process.platform === 'linux' ? ancestorLaunchers() : parentIfStartedByNpm()
  if (launchers.length === 0) return
  const timer = setInterval(() => {
    if (isChainIntact(launchers)) return
    clearInterval(timer)
    onStopped()
  }, INTERVAL_MS)
  timer.unref()
  process.on('SIGHUP', () => {
    clearInterval(timer)
    // Adding a listener disables the default action of SIGHUP, so exit here unless another listener handles it.
    if (process.listenerCount('SIGHUP') === 1) process.exit(129)
  })
}

function parentIfStartedByNpm() {
  return process.env.npm_lifecycle_event === undefined ? [] : [process.ppid]
}

/** Process ids from the parent up to the last launcher. */
function ancestorLaunchers() {
  const launchers = []
  // A shell running a command line counts as a launcher only if npm started it.
  let shells = []
  try {
    for (let pid = process.ppid, depth = 0; pid > 0 && depth < DEPTH_MAX; pid = parentOf(pid), depth++) {
      const commandLine = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      const [program, firstArg, secondArg] = commandLine.split('\0')
      const isShell = SHELL.test(basename(program))
      if (isShell && firstArg === '-c') {
        shells.push(pid)
      } else if (
        isShell
          ? SHIM_SCRIPT.test(firstArg)
          : PACKAGE_MANAGER.test(commandLine) ||
            STRATALOG_LAUNCHER.test(firstArg) ||
            STRATALOG_LAUNCHER.test(secondArg) ||
            (basename(program) === 'node' && LAUNCHER_LINK.test(firstArg))
      ) {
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

/** Whether all launchers are still running. If one exits, its child gets a different parent. */
function isChainIntact(launchers) {
  try {
    return launchers.every((pid, i) => pid === (i === 0 ? process.ppid : parentOf(launchers[i - 1])))
  } catch {
    return false
  }
}

/**
 * Returns the parent's process id, which is the second field after the process name. The name is in parentheses and may
 * contain any character.
 */
function parentOf(pid) {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
}
