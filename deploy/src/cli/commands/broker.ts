/** `stratalog broker`: runs a broker in this process; its subcommands manage the brokers of a cluster. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import type { BrokerOptions } from '../broker/run-broker.ts'
import { BROKER_ID_MAX, brokerIdArgument, integerListArgument, listArgument, pairArgument } from './argument-parsers.ts'
import { clusterSubcommand, durationOption, lazyActions, localSubcommand } from './shared-options.ts'

const HOST_HELP = 'all brokers of this host, instead of one id'
const brokerAction = lazyActions(() => import('../cluster/broker-actions.ts'))
const hostAction = lazyActions(() => import('../cluster/host-actions.ts'))

export function addBrokerCommand(program: Command): void {
  const broker = localSubcommand(
    program,
    'broker',
    'run a broker in the foreground, or manage the brokers of a cluster',
  )
    .option('--data <dir>', 'data directory (setting data.dir); repeatable, for further disks', listArgument)
    .option('--processes <count>', 'number of brokers to run on this host, or auto (setting broker.processes)')
    .addOption(new Option('--process <role>').hideHelp())
    .option('--listen <host:port>', 'address to listen on; port 0 picks a free port (setting listen)')
    .addOption(new Option('--port <port>').hideHelp().argParser(rejectPortOption))
    .option('--config <file>', 'TOML configuration file (or STRATALOG_CONFIG)')
    .option('--set <name=value>', 'any other setting in docs/config.md (repeatable)', pairArgument)
    .option('--print-config', 'print every setting with its source and exit')
    .option('--check-config', 'check the settings, without the files that they name, and exit')
    .action(runBroker)
  clusterSubcommand(broker, 'list', 'list the brokers of the cluster').action(brokerAction('listBrokers'))
  clusterSubcommand(broker, 'drain', "enter maintenance: transfer the broker's leaderships to others")
    .argument('[id]', 'broker id', brokerIdArgument)
    .option('--host <name>', HOST_HELP)
    .option('--dry-run', 'check only')
    .option('--force', 'drain even if a partition would lose its quorum')
    .option('--wait', 'wait until the broker leads no partitions')
    .action(brokerAction('drainBroker'))
  clusterSubcommand(broker, 'undrain', 'leave maintenance')
    .argument('[id]', 'broker id', brokerIdArgument)
    .option('--host <name>', HOST_HELP)
    .action(brokerAction('undrainBroker'))
  clusterSubcommand(broker, 'decommission', 'move all replicas off a broker and remove it permanently')
    .argument('[id...]', 'broker ids', integerListArgument(0, BROKER_ID_MAX), [])
    .option('--host <name>', HOST_HELP)
    .option('--cancel', 'cancel the decommission')
    .option('--dry-run', 'check only')
    .option('--wait', 'wait until the broker has left the cluster')
    .option('--yes', 'do not ask for confirmation')
    .action(brokerAction('decommissionBroker'))
  clusterSubcommand(
    broker,
    'restart',
    'drain brokers, run a command that restarts them, and wait until they have caught up',
  )
    .argument('<command...>', 'after --, such as: systemctl restart stratalog')
    .option('--id <id>', 'broker id', brokerIdArgument)
    .option('--host <name>', HOST_HELP)
    .addOption(durationOption('--wait <duration>', 'how long to wait for the cluster, before and after', '10m'))
    .option('--force', 'restart even if the cluster is not ready, or a partition would lose its quorum')
    .action(hostAction('restartBrokers'))
  clusterSubcommand(broker, 'config', "show a broker's settings, or change them at runtime")
    .argument('[id]', 'broker id; omit it for the cluster-wide settings', brokerIdArgument)
    .option('--set <name=value>', 'set a dynamic setting (repeatable)', pairArgument)
    .option('--unset <name>', 'revert a setting to its startup value (repeatable)', listArgument)
    .option('--changed', 'show only settings that differ from their defaults')
    .option('--dry-run', 'check only')
    .action(brokerAction('configureBroker'))
}

/** Applies the V8 flags that keep the heap small, and only then loads the broker's modules, which would grow it. */
async function runBroker(options: BrokerOptions): Promise<void> {
  // The flags turn the JIT compilers off, and only a broker that starts turns them on again.
  if (options.printConfig !== true) (await import('../broker/v8-flags.ts')).applyStartupFlags()
  await (await import('../broker/run-broker.ts')).runBroker(options)
}

function rejectPortOption(port: string): never {
  throw new InvalidArgumentError(`The address must include a port: --listen 127.0.0.1:${port}`)
}
