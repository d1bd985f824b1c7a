/** `stratalog security`: makes the certificates and settings of a secured cluster, and checks them. */
import { Command } from 'commander'
import { addRevocationCommands } from './security-revoke.ts'
import { actionsOf, integerArgument, listArgument, withClusterOptions, withOutputOption } from './shared-options.ts'

const DAYS_MAX = 3_650
const BROKER_HELP = 'a broker by number and address, and further names of its host; repeat for more'
const run = actionsOf(() => import('../security/security-actions.ts'))

export function securityCommand(): Command {
  const security = new Command('security').description(
    'make certificates and settings for a secured cluster, and check them',
  )
  withOutputOption(
    security.command('init').description('make all files of a new secured cluster: authority, brokers, administrator'),
  )
    .requiredOption('--broker <id=host:port[,name...]>', BROKER_HELP, listArgument)
    .option('--dir <folder>', 'where the files go', 'security')
    .option('--cluster-id <name>', 'name of the cluster; of a running one its own (default: a new one)')
    .option('--days <count>', 'how long the certificates are valid', integerArgument(1, DAYS_MAX), 365)
    .action(run('initSecurity'))
  withOutputOption(
    security.command('issue').description('issue certificates for new or moved brokers and for clients, or renew all'),
  )
    .option('--renew', 'renew the certificates of all brokers and clients, including the administrator')
    .option('--broker <id=host:port[,name...]>', BROKER_HELP, listArgument)
    .option('--client <name>', 'a client that logs in by certificate; repeat for more', listArgument)
    .option('--dir <folder>', 'where `security init` wrote its files', 'security')
    .option('--days <count>', 'how long the certificates are valid', integerArgument(1, DAYS_MAX), 365)
    .action(run('issueCertificates'))
  security
    .command('kubernetes-secret')
    .description("print the brokers' certificates and keys as a Kubernetes Secret, for `kubectl apply -f -`")
    .option('--dir <directory>', 'where `security init` wrote its files', 'security')
    .action(run('printKubernetesSecret'))
  withClusterOptions(
    security.command('check').description('connect to every broker as a client; exit status 6 if one is not secured'),
  ).action(run('checkSecurity'))
  addRevocationCommands(security)
  return security
}
