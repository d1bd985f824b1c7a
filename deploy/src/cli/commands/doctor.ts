/** `stratalog doctor`: diagnoses a cluster and its hosts, and suggests fixes. */
import type { Command } from 'commander'
import { clusterSubcommand, lazyActions } from './shared-options.ts'

const run = lazyActions(() => import('../doctor/doctor-actions.ts'))

export function addDoctorCommand(program: Command): void {
  clusterSubcommand(program, 'doctor', 'check the cluster and its hosts, and suggest fixes')
    .option('--bundle <file>', 'also write a support bundle (tar.gz), without records or secrets')
    .action(run('runDoctor'))
}
