/** Entry point of the CLI. */
import { outputError } from './command-error.ts'
import { CommandRun } from './command-run.ts'
import { endWithOutput } from './output/closed-output.ts'

const run = new CommandRun(process.argv.slice(2))
endWithOutput((error) => {
  void run.fail(outputError(error)).then((status) => process.exit(status))
})
process.exitCode = await run.start()
