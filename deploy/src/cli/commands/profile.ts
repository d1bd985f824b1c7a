/** `stratalog profile`: manages named connection profiles. */
import { Command } from 'commander'
import { clusterSubcommand, lazyActions, withOutputOption } from './shared-options.ts'

const run = lazyActions(() => import('../profile/profile-actions.ts'))

export function profileCommand(): Command {
  const profile = new Command('profile').description('manage named connection profiles')
  clusterSubcommand(profile, 'add <name>', 'save an address and credentials as a profile')
    .option('--replace', 'overwrite an existing profile')
    .action(run('addProfile'))
  withOutputOption(profile.command('list').description('list profiles')).action(run('listProfiles'))
  withOutputOption(profile.command('use [name]').description('set the default profile'))
    .option('--none', 'clear the default profile')
    .action(run('useProfile'))
  withOutputOption(profile.command('remove <name>').description('remove a profile')).action(run('removeProfile'))
  return profile
}
