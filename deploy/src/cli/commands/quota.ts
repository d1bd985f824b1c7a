/** `stratalog quota`: manages client quotas. */
import type { Command } from 'commander'
import { byteCountArgument, choiceListArgument, integerArgument, positiveNumberArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const KEYS = ['producer_byte_rate', 'consumer_byte_rate', 'controller_mutation_rate', 'connection_creation_rate']
const SET_HELP = `
Each broker enforces a quota separately, across all connections that it matches. The most specific quota applies: user and client id,
then user, then client id, each before its default.

  stratalog quota set --user shop --producer-byte-rate 10MiB
  stratalog quota set --user-defaults --consumer-byte-rate 50MiB
`
const run = lazyActions(() => import('../security/quota-actions.ts'))

export function addQuotaCommand(program: Command): void {
  const quota = subcommand(program, 'quota', 'manage client quotas')
  withEntityOptions(clusterSubcommand(quota, 'set', 'set quotas for a user, a client id, both, or an IP address'))
    .option('--producer-byte-rate <bytes>', 'bytes produced per second, such as 10MiB', byteCountArgument)
    .option('--consumer-byte-rate <bytes>', 'bytes consumed per second, such as 10MiB', byteCountArgument)
    .option('--controller-mutation-rate <count>', 'partitions created or deleted per second', positiveNumberArgument)
    .option(
      '--connection-creation-rate <count>',
      'new connections per second (IP addresses only)',
      integerArgument(1, 1_000_000),
    )
    .addHelpText('after', SET_HELP)
    .action(run('setQuotas'))
  clusterSubcommand(quota, 'list', 'list all quotas').action(run('listQuotas'))
  withEntityOptions(
    clusterSubcommand(quota, 'remove', 'remove the quotas of a user, a client id, both, or an IP address'),
  )
    .option('--key <name>', `only ${KEYS.join(', ')} (repeatable)`, choiceListArgument(KEYS))
    .action(run('removeQuotas'))
}

function withEntityOptions(command: Command): Command {
  return command
    .option('--user <name>', 'user name')
    .option('--user-defaults', 'default for users without their own quota')
    .option('--client <id>', 'client id')
    .option('--client-defaults', 'default for client ids without their own quota')
    .option('--ip <address>', 'IP address')
    .option('--ip-defaults', 'default for IP addresses without their own quota')
}
