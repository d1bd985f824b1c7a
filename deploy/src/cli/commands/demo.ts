/** `stratalog demo`, which `npm start` runs: a local cluster loaded with real records. */
import { type Command, Option } from 'commander'
import { integerArgument } from './argument-parsers.ts'
import { lazyActions, subcommand } from './shared-options.ts'

export function addDemoCommand(program: Command): void {
  subcommand(program, 'demo', 'run a local cluster, load 20,000 real flights into it and read them back')
    .addOption(new Option('--data <dir>', 'data directory').env('STRATALOG_DEMO_DATA').default('./data'))
    .addOption(
      new Option('--port <port>', 'port of the broker; 0 picks a free port')
        .env('STRATALOG_DEMO_PORT')
        .argParser(integerArgument(0, 65_535))
        .default(9400),
    )
    .action(lazyActions(() => import('../demo/run-demo.ts'))('runDemo'))
}
