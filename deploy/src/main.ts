/** Entry point of the CLI. */

import { CommandRun } from './cli/command-run.ts'
import { exitOnOutputError } from './cli/output/closed-output.ts'
import { outputError } from './diagnostics/command-error.ts'

const run = new CommandRun(process.argv.slice(2))
exitOnOutputError((error) => {
  void run.fail(outputError(error)).then((status) => process.exit(status))
})
// A process of a host sets its own status, because its supervisor reports the error.
process.exitCode = (await run.start()) || process.exitCode
