/** Ties child processes to the lifetime of this process, so that no competing server is left running after any exit. */
import { existsSync } from 'node:fs'

/**
 * A util-linux tool that asks the kernel to signal the process when its parent exits. It then executes the command in
 * its own place, so the pid stays the same.
 */
const SETPRIV = '/usr/bin/setpriv'

/** Arguments for `spawn`. Unchanged where there is no `setpriv`, such as on macOS. */
export function killedWithParent(command: string, args: readonly string[]): readonly [string, readonly string[]] {
  return existsSync(SETPRIV) ? [SETPRIV, ['--pdeathsig', 'KILL', command, ...args]] : [command, args]
}
