/** `stratalog cluster`: cluster information, health, balancing and upgrades. */
import { type Command, Option } from 'commander'
import { durationArgument, integerArgument } from './argument-parsers.ts'
import { withClusterRecoveryOptions } from './recovery-options.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const run = lazyActions(() => import('../cluster/cluster-actions.ts'))
const runRecovery = lazyActions(() => import('../cluster/recovery-actions.ts'))
const runReady = lazyActions(() => import('../cluster/check-ready.ts'))

export function addClusterCommand(program: Command): void {
  const cluster = subcommand(program, 'cluster', 'inspect, balance and upgrade the cluster')
  clusterSubcommand(cluster, 'info', 'show brokers, versions and sizes').action(run('showCluster'))
  clusterSubcommand(cluster, 'health', 'report problems; exit status 0 only if the cluster is healthy').action(
    run('checkHealth'),
  )
  clusterSubcommand(cluster, 'ready', 'exit status 0 if all brokers are up and all replicas in sync; ignores warnings')
    .option('--wait <duration>', 'wait up to this long, as in a rolling restart', durationArgument)
    .action(runReady('checkReady'))
  clusterSubcommand(cluster, 'quorum', 'show the replicas of the metadata log and their progress').action(
    run('showQuorum'),
  )
  clusterSubcommand(cluster, 'upgrade', 'raise the feature level once every broker runs the new release; irreversible')
    .option('--dry-run', 'check only')
    .option('--level <n>', 'target level (default: the highest that a broker supports)', integerArgument(1, 0xffff))
    .action(run('upgradeCluster'))
  clusterSubcommand(cluster, 'balance', 'show the load per broker, and rebalance replicas and leaders')
    .addOption(new Option('--dry-run', 'show what would be moved').conflicts(['pause', 'resume', 'now', 'wait']))
    .addOption(new Option('--now', 'start balancing even though no broker has joined or left').conflicts(['pause']))
    .addOption(new Option('--pause', 'start no new moves until --resume').conflicts(['resume', 'wait']))
    .option('--resume', 'resume balancing')
    .option('--wait', 'wait until the cluster is balanced')
    .action(run('balanceCluster'))
  withClusterRecoveryOptions(
    subcommand(cluster, 'recover', 'rebuild the cluster from its surviving brokers after losing a majority'),
  ).action(runRecovery('recoverCluster'))
}
