/** `stratalog user`: manages users that authenticate with a password. */
import { type Command, Option } from 'commander'
import { integerArgument } from './argument-parsers.ts'
import { choice, clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const MECHANISMS = ['both', 'SCRAM-SHA-256', 'SCRAM-SHA-512']
const PASSWORD_HELP = `
The command prompts for the password on a terminal, and otherwise reads it from standard input: \`stratalog user add app < password.txt\`.
One trailing newline is removed. Only a password verifier is sent and stored.
`
const userAction = lazyActions(() => import('../security/user-actions.ts'))

export function addUserCommand(program: Command): void {
  const user = subcommand(program, 'user', 'manage users that authenticate with a password')
  clusterSubcommand(user, 'add <name>', 'create a user, or change its password with --replace')
    .option('--replace', 'change the password of an existing user')
    .addOption(choice('--mechanism <name>', 'SCRAM mechanisms to create credentials for', MECHANISMS))
    .option('--iterations <count>', 'hash iterations, 4096 to 16384', integerArgument(4096, 16_384), 4096)
    .addOption(new Option('--password [text]').hideHelp())
    .addHelpText('after', PASSWORD_HELP)
    .action(userAction('addUser'))
  clusterSubcommand(user, 'list', 'list users and their SCRAM mechanisms').action(userAction('listUsers'))
  clusterSubcommand(user, 'remove <name>', "remove a user's password credentials")
    .option('--yes', 'do not ask for confirmation')
    .action(userAction('removeUser'))
}
