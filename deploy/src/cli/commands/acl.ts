/** `stratalog acl`: manages ACLs. */
import type { AclOperation } from '@stratalog/client'
import { type Command, Option } from 'commander'
import { choiceListArgument, listArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const OPERATIONS: readonly AclOperation[] = [
  ...(['all', 'read', 'write', 'create', 'delete', 'alter', 'describe'] as const),
  ...(['describe-configs', 'alter-configs', 'idempotent-write', 'cluster-action'] as const),
]
const OPERATION_OPTION = [`--operation <name>`, `${OPERATIONS.join(', ')} (repeatable)`] as const
const ADD_HELP = `
ACLs are enforced only when the broker setting \`authorization\` is on. Then everything that no ACL allows is denied, except to super users.
Specify a user by the name that it authenticates with; '*' matches all users. Allowing read, write, delete or alter implies describe.

  stratalog acl add --allow shop --producer --topic orders
  stratalog acl add --allow billing --consumer --topic orders --group billing
  stratalog acl add --allow shop --operation all --topic shop- --prefix
`
const run = lazyActions(() => import('../security/acl-actions.ts'))

export function addAclCommand(program: Command): void {
  const acl = subcommand(program, 'acl', 'manage ACLs')
  withResourceOptions(clusterSubcommand(acl, 'add', 'add allow or deny ACLs'))
    .option('--allow <user>', 'user to allow (repeatable)', listArgument)
    .option('--deny <user>', 'user to deny; overrides any allow ACL (repeatable)', listArgument)
    .option(...OPERATION_OPTION, choiceListArgument(OPERATIONS))
    .option('--producer', 'grant producer permissions: write, create and describe on the topics')
    .option('--consumer', 'grant consumer permissions: read and describe on the topics, read on the groups')
    .option('--host <address>', 'client IP address or range, such as 10.0.0.0/8 (repeatable)', listArgument)
    .addHelpText('after', ADD_HELP)
    .action(run('addAcls'))
  withFilterOptions(clusterSubcommand(acl, 'list', 'list all ACLs, or those that apply to a resource')).action(
    run('listAcls'),
  )
  withFilterOptions(clusterSubcommand(acl, 'remove', 'remove the ACLs that match the options exactly'))
    .option('--yes', 'do not ask for confirmation')
    .action(run('removeAcls'))
}

function withFilterOptions(command: Command): Command {
  return withResourceOptions(command)
    .option('--user <name>', 'filter by user (repeatable)', listArgument)
    .option(...OPERATION_OPTION, choiceListArgument(OPERATIONS))
    .addOption(new Option('--permission <type>', 'filter by permission').choices(['allow', 'deny']))
    .option('--host <address>', "filter by the ACL's address or range; '*' for ACLs without one")
}

function withResourceOptions(command: Command): Command {
  return command
    .option('--topic <name>', "topic name; '*' matches all topics (repeatable)", listArgument)
    .option('--group <name>', 'consumer group name (repeatable)', listArgument)
    .option('--transactional-id <name>', 'transactional id (repeatable)', listArgument)
    .option('--cluster', 'the cluster resource')
    .option('--prefix', 'match resource names by prefix')
}
