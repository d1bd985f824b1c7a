/** `stratalog partition`: shows partitions and replicas, and moves them. */
import type { Command } from 'commander'
import { brokerIdArgument, brokerListArgument, integerArgument, integerListArgument } from './argument-parsers.ts'
import { withRecoveryOptions } from './recovery-options.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const run = lazyActions(() => import('../partition/partition-actions.ts'))
const runRecovery = lazyActions(() => import('../cluster/recovery-actions.ts'))
const partitionArgument = integerArgument(0, 2 ** 31 - 1)

export function addPartitionCommand(program: Command): void {
  const partition = subcommand(program, 'partition', 'show partitions and their replicas, and move them')
  clusterSubcommand(partition, 'list [topic...]', 'list the partitions of the given topics, or of all topics')
    .option('--internal', 'include internal topics (names starting with __)')
    .option('--problems', 'only leaderless, under-replicated, damaged or disk-full partitions')
    .action(run('listPartitions'))
  clusterSubcommand(partition, 'status <topic>', 'show the role, end offset, lag and move progress of each replica')
    .argument('[partition]', 'partition number (default: all)', partitionArgument)
    .action(run('showPartitions'))
  clusterSubcommand(partition, 'move <topic>', 'move a partition to other brokers while it stays online')
    .argument('<partition>', 'partition number', partitionArgument)
    .requiredOption('--to <ids>', 'target broker ids, preferred leader first, such as 2,3,4', brokerListArgument)
    .option('--dry-run', 'check only')
    .option('--wait', 'wait until the move is complete')
    .action(run('movePartition'))
  clusterSubcommand(partition, 'move-cancel <topic>', 'cancel a move, and keep or return to the original replicas')
    .argument('<partition>', 'partition number', partitionArgument)
    .action(run('cancelMove'))
  clusterSubcommand(partition, 'transfer-leader <topic>', 'transfer leadership to another replica')
    .argument('<partition>', 'partition number', partitionArgument)
    .option('--to <id>', 'new leader (default: the preferred replica, or any eligible one)', brokerIdArgument)
    .action(run('transferLeader'))
  withRecoveryOptions(
    subcommand(partition, 'recover', 'continue partitions that have lost their majority from a surviving replica'),
  )
    .argument('[topic]', 'default: all topics')
    .argument('[partition...]', 'partition numbers (default: all)', integerListArgument(0, 2 ** 31 - 1))
    .action(runRecovery('recoverPartitions'))
}
