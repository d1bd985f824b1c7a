/** Ties child processes to the lifetime of this process, so that no competing server is left running after any exit. */
import { existsSync } from 'node:fs'

/**
 * A util-linux tool that asks the kernel to signal the process when its parent exits. It then replaces itself with the
 * command (exec), so the pid stays the same.
 */
const SETPRIV = '/usr/bin/setpriv'

/**
 * Returns the `spawn` arguments for a command that is killed when this process exits. Without `setpriv`, such as on
 * macOS, the command is returned unchanged.
 */
export function killedWithParent(command: string, args: readonly string[]): readonly [string, readonly string[]] {
  return existsSync(SETPRIV) ? [SETPRIV, ['--pdeathsig', 'KILL', command, ...args]] : [command, args]
}
