/** `stratalog doctor`: diagnoses a cluster and its hosts, and suggests fixes. */
import { Command } from 'commander'
import { lazyActions, withClusterOptions } from './shared-options.ts'

const run = lazyActions(() => import('../doctor/doctor-actions.ts'))

export function doctorCommand(): Command {
  return withClusterOptions(new Command('doctor').description('check the cluster and its hosts, and suggest fixes'))
    .option('--bundle <file>', 'also write a support bundle (tar.gz), without records or secrets')
    .action(run('runDoctor'))
}
