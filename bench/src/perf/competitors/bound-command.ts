/** Commands that exit with this process, however it exits, so that no server of another system is left running. */
import { existsSync } from 'node:fs'

/**
 * From util-linux: has the kernel send a signal when the parent ends, and replaces itself by the command, so that the
 * pid stays.
 */
const SETPRIV = '/usr/bin/setpriv'

/** Arguments for `spawn`. Unchanged where there is no `setpriv`, such as on macOS. */
export function boundCommand(command: string, args: readonly string[]): readonly [string, readonly string[]] {
  return existsSync(SETPRIV) ? [SETPRIV, ['--pdeathsig', 'KILL', command, ...args]] : [command, args]
}
