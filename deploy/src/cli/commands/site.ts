/** `stratalog site`: the active site and the standby site, and the commands for the loss of a site. */

import type { Command } from 'commander'
import { listArgument, pairArgument } from './argument-parsers.ts'
import { withClusterRecoveryOptions } from './recovery-options.ts'
import { clusterSubcommand, lazyActions, localSubcommand, subcommand } from './shared-options.ts'

const runRecovery = lazyActions(() => import('../cluster/recovery-actions.ts'))
const runRejoin = lazyActions(() => import('../cluster/rejoin-site.ts'))

const SWITCH_HELP = `
The cluster completes the switch even if this command is interrupted. Run it again to continue waiting, or name the other
site to reverse the switch. Both sites must be up: if the active site is lost, use \`stratalog site promote\`.
`
const run = lazyActions(() => import('../site/site-actions.ts'))

export function addSiteCommand(program: Command): void {
  const site = subcommand(program, 'site', 'show the lag of the standby site, and make it the active site')
  clusterSubcommand(site, 'status', 'show the sites, the lag of the standby, and the progress of a switch').action(
    run('showSites'),
  )
  clusterSubcommand(site, 'switch', 'make a site the active one, without losing records')
    .argument('<site>', 'the site that becomes active')
    .option('--no-wait', 'return as soon as the switch has started')
    .addHelpText('after', SWITCH_HELP)
    .action(run('switchSite'))
  addSiteRecoveryCommands(site)
}

function addSiteRecoveryCommands(site: Command): void {
  withClusterRecoveryOptions(subcommand(site, 'promote', 'make a site active after losing the other; may lose records'))
    .argument('<site>', 'the surviving site')
    .action(runRecovery('promoteSite'))
  localSubcommand(site, 'rejoin', "set aside the data of this host's fenced brokers, so that they can join again")
    .option('--config <file>', "the broker's configuration file")
    .option('--data <dir>', 'its data directory; repeatable, for further disks', listArgument)
    .option('--processes <count>', 'the number of brokers on this host')
    .option('--set <name=value>', 'a setting of the broker (repeatable)', pairArgument)
    .option('--join <addresses>', 'peer addresses of the promoted site (default: those that the broker last knew)')
    .action(runRejoin('rejoinSite'))
}
