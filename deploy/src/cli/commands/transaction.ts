/** `stratalog transaction`: lists and aborts open transactions. */
import { type Command, InvalidArgumentError } from 'commander'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const ABORT_HELP = `
Specify the transaction as \`transaction list\` prints it: PRODUCER:EPOCH, such as 4201:7. Its records are discarded, and its client
receives an error and can start a new transaction. A committed transaction stays committed.
`
const run = lazyActions(() => import('../transaction/transaction-actions.ts'))

export function addTransactionCommand(program: Command): void {
  const transaction = subcommand(program, 'transaction', 'list and abort transactions that block consumers')
  clusterSubcommand(
    transaction,
    'list',
    'list transactions open for a second or more, or whose outcome is still propagating',
  ).action(run('listTransactions'))
  clusterSubcommand(transaction, 'abort', 'abort a hanging transaction')
    .argument('<transaction>', 'PRODUCER:EPOCH', transactionArgument)
    .option('--yes', 'do not ask for confirmation')
    .addHelpText('after', ABORT_HELP)
    .action(run('abortTransaction'))
}

function transactionArgument(text: string): { readonly producerId: number; readonly producerEpoch: number } {
  const [producerId = -1, producerEpoch = -1] = /^\d+:\d+$/.test(text) ? text.split(':').map(Number) : []
  if (!Number.isSafeInteger(producerId) || producerId < 0 || producerEpoch > 32_766) {
    throw new InvalidArgumentError('It must be PRODUCER:EPOCH, such as 4201:7, with an epoch of at most 32766.')
  }
  return { producerId, producerEpoch }
}
