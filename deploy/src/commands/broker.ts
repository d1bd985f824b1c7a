/** `stratalog broker`: runs a broker in this process; its subcommands manage the brokers of a cluster. */
import { Command, InvalidArgumentError, Option } from 'commander'
import {
  actionsOf,
  integerArgument,
  listArgument,
  pairArgument,
  withClusterOptions,
  withOutputOption,
} from './shared-options.ts'

const BROKER_ID_MAX = 65_535
const run = actionsOf(() => import('../cluster/broker-actions.ts'))
const configure = actionsOf(() => import('../cluster/broker-settings.ts'))
/** The settings for a small heap come before the broker's modules, which would make it grow. */
const runBroker = actionsOf(async () => {
  const { startSmall } = await import('../broker/small-start.ts')
  startSmall()
  return await import('../broker/run-broker.ts')
})('runBroker')
const brokerId = integerArgument(0, BROKER_ID_MAX)

export function brokerCommand(): Command {
  const broker = withOutputOption(
    new Command('broker').description('run a broker in the foreground, or look after the brokers of a cluster'),
  )
    .option('--data <dir>', 'data folder (setting data.dir)')
    .option('--listen <host:port>', 'address to accept connections on; port 0 takes a free one (setting listen)')
    .addOption(new Option('--port <port>').hideHelp().argParser(refusePort))
    .option('--config <file>', 'TOML file of settings (or STRATALOG_CONFIG)')
    .option('--set <name=value>', 'any other setting of docs/config.md; repeat for more', pairArgument)
    .option('--print-config', 'print every setting with its source and stop')
    .action(runBroker)
  withClusterOptions(broker.command('list').description('list the brokers of the cluster')).action(run('listBrokers'))
  withClusterOptions(broker.command('drain').description('begin a maintenance: it hands over what it leads'))
    .argument('<id>', 'broker', brokerId)
    .option('--dry-run', 'check only')
    .option('--force', 'even if a partition loses its quorum')
    .option('--wait', 'until it leads nothing')
    .action(run('drainBroker'))
  withClusterOptions(broker.command('undrain').description('end a maintenance'))
    .argument('<id>', 'broker', brokerId)
    .action(run('undrainBroker'))
  withClusterOptions(
    broker.command('decommission').description('move everything off a broker, which then leaves for good'),
  )
    .argument('<id>', 'broker', brokerId)
    .option('--cancel', 'keep it after all')
    .option('--dry-run', 'check only')
    .option('--wait', 'until it has left')
    .option('--yes', 'do not ask')
    .action(run('decommissionBroker'))
  withClusterOptions(
    broker.command('config').description('show the settings of a broker, or change them while it runs'),
  )
    .argument('[id]', 'broker; without one, what is set for all brokers', brokerId)
    .option('--set <name=value>', 'a setting; repeat for more', pairArgument)
    .option(
      '--unset <name>',
      'a setting that goes back to what the broker was started with; repeat for more',
      listArgument,
    )
    .option('--changed', 'show only what is not at its default')
    .option('--dry-run', 'check only')
    .action(configure('configureBroker'))
  return broker
}

function refusePort(port: string): never {
  throw new InvalidArgumentError(`A broker takes an address with its port: --listen 127.0.0.1:${port}`)
}
