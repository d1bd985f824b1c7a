/** The subcommands of `stratalog security` that revoke certificates. */
import type { Command } from 'commander'
import { integerListArgument, lazyActions, listArgument, withClusterOptions } from './shared-options.ts'

const BROKER_ID_MAX = 65_535
/** `run(name)` returns an action that loads the module on demand and calls its export `name`. */
const run = lazyActions(() => import('../security/revoke-actions.ts'))

export function addRevocationCommands(security: Command): void {
  withCertificateOptions(
    security
      .command('revoke')
      .description('revoke client or broker certificates on all brokers, including open connections'),
  )
    .option('--dir <directory>', 'the directory of `security init`, for --broker and --client', 'security')
    .option('--dry-run', 'only check that the revocation would be accepted')
    .option('--yes', 'do not ask for confirmation')
    .action(run('revokeCertificates'))
  withCertificateOptions(security.command('unrevoke').description('undo a revocation'))
    .argument('[id...]', 'as shown by `security revocations`')
    .option('--dir <directory>', 'accepted as for `security revoke`; the directory is not read')
    .option('--dry-run', 'only show which revocations would be removed')
    .option('--yes', 'accepted as for `security revoke`; no confirmation is asked for')
    .action(run('unrevokeCertificates'))
  withClusterOptions(security.command('revocations').description('list the revoked certificates')).action(
    run('listRevocations'),
  )
}

function withCertificateOptions(command: Command): Command {
  return withClusterOptions(command)
    .option('--cert <file>', 'this certificate and all with the same key (repeatable)', listArgument)
    .option('--serial <hex>', 'the certificate with this serial number (repeatable)', listArgument)
    .option('--issuer <file>', 'the certificate of the CA that assigned the serial numbers; default: any CA')
    .option(
      '--broker <id>',
      'all certificates issued to this broker so far (repeatable)',
      integerListArgument(0, BROKER_ID_MAX),
    )
    .option('--client <name>', 'all certificates issued to this client so far (repeatable)', listArgument)
}
