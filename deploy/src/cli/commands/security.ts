/** `stratalog security`: generates, checks and revokes the certificates of a secured cluster, and its settings. */
import type { Command } from 'commander'
import { BROKER_ID_MAX, integerArgument, integerListArgument, listArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions, localSubcommand, subcommand, withClusterOptions } from './shared-options.ts'

/** `run(name)` returns an action that loads the module on demand and calls its export `name`. */
const runRevocation = lazyActions(() => import('../security/revoke-actions.ts'))

const DAYS_MAX = 3_650
const PROCESS_COUNT_MAX = 64
const PROCESSES_HELP = 'the number of brokers per host, for its certificate, and for the settings of a new host'
const BROKER_HELP = 'broker id, address and additional host names (repeatable)'
const run = lazyActions(() => import('../security/security-actions.ts'))

export function addSecurityCommand(program: Command): void {
  const security = subcommand(program, 'security', 'manage the certificates and settings of a secured cluster')
  localSubcommand(security, 'init', 'generate the CA, broker and administrator files for a new secured cluster')
    .requiredOption('--broker <id=host:port[,name...]>', BROKER_HELP, listArgument)
    .option('--processes <count>', PROCESSES_HELP, integerArgument(1, PROCESS_COUNT_MAX))
    .option('--dir <directory>', 'output directory', 'security')
    .option('--cluster-id <name>', 'cluster id; for an existing cluster, its current id (default: a new one)')
    .option('--days <count>', 'certificate validity in days', integerArgument(1, DAYS_MAX), 365)
    .action(run('initSecurity'))
  localSubcommand(security, 'issue', 'issue certificates for new or moved brokers and for clients, or renew all')
    .option('--renew', 'renew the certificates of all brokers and clients, including the administrator')
    .option('--broker <id=host:port[,name...]>', BROKER_HELP, listArgument)
    .option('--processes <count>', PROCESSES_HELP, integerArgument(1, PROCESS_COUNT_MAX))
    .option('--client <name>', 'client that authenticates with a certificate (repeatable)', listArgument)
    .option('--dir <directory>', 'the directory of `security init`', 'security')
    .option('--days <count>', 'certificate validity in days', integerArgument(1, DAYS_MAX), 365)
    .action(run('issueCertificates'))
  subcommand(
    security,
    'kubernetes-secret',
    "print the brokers' certificates and keys as a Kubernetes Secret, for `kubectl apply -f -`",
  )
    .option('--dir <directory>', 'the directory of `security init`', 'security')
    .option('--name <name>', 'the name of the Secret', 'stratalog-brokers')
    .action(run('printKubernetesSecret'))
  clusterSubcommand(
    security,
    'check',
    'connect to every broker as a client; exit status 6 if one is not secured',
  ).action(run('checkSecurity'))
  addRevocationCommands(security)
}

function addRevocationCommands(security: Command): void {
  withCertificateOptions(
    subcommand(security, 'revoke', 'revoke client or broker certificates on all brokers, including open connections'),
  )
    .option('--dir <directory>', 'the directory of `security init`, for --broker and --client', 'security')
    .option('--dry-run', 'only check that the revocation would be accepted')
    .option('--yes', 'do not ask for confirmation')
    .action(runRevocation('revokeCertificates'))
  withCertificateOptions(subcommand(security, 'unrevoke', 'undo a revocation'))
    .argument('[id...]', 'as shown by `security revocations`')
    .option('--dir <directory>', 'accepted as for `security revoke`; the directory is not read')
    .option('--dry-run', 'only show which revocations would be removed')
    .option('--yes', 'accepted as for `security revoke`; no confirmation is asked for')
    .action(runRevocation('unrevokeCertificates'))
  clusterSubcommand(security, 'revocations', 'list the revoked certificates').action(runRevocation('listRevocations'))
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
