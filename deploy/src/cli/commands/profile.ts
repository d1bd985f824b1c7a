/** `stratalog profile`: manages named connection profiles. */
import type { Command } from 'commander'
import { clusterSubcommand, lazyActions, localSubcommand, subcommand } from './shared-options.ts'

const run = lazyActions(() => import('../profile/profile-actions.ts'))

export function addProfileCommand(program: Command): void {
  const profile = subcommand(program, 'profile', 'manage named connection profiles')
  clusterSubcommand(profile, 'add <name>', 'save an address and credentials as a profile')
    .option('--replace', 'overwrite an existing profile')
    .action(run('addProfile'))
  localSubcommand(profile, 'list', 'list profiles').action(run('listProfiles'))
  localSubcommand(profile, 'use [name]', 'set the default profile')
    .option('--none', 'clear the default profile')
    .action(run('useProfile'))
  localSubcommand(profile, 'remove <name>', 'remove a profile').action(run('removeProfile'))
}
