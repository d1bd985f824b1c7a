/** The subcommands of `stratalog transaction`. */
import type { TransactionDescription, TransactionId } from '@stratalog/client'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { throwIfIncomplete } from '../group/all-lags.ts'
import { formatTopicPartitions } from '../group/partition-selection.ts'
import { printDone, printListing } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { leftColumn, rightColumn } from '../output/table.ts'

/** Prints the known transactions, then throws if any coordinator did not respond. */
export async function listTransactions(options: ClusterOptions): Promise<void> {
  const { transactions, errors } = await withClient(options, ({ admin }) => admin.transactions.list())
  printListing<TransactionDescription>(
    transactions,
    [
      leftColumn('TRANSACTION', nameOf),
      leftColumn('STATE', ({ state }) => state),
      rightColumn('AGE', ({ ageMs }) => formatDuration(ageMs)),
      leftColumn('PARTITIONS', ({ partitions }) => formatTopicPartitions(partitions)),
      leftColumn('GROUPS', ({ groupIds }) => groupIds.join(' ') || '-'),
    ],
    options.output,
  )
  throwIfIncomplete(errors)
}

export async function abortTransaction(transaction: TransactionId, options: ClusterOptions<'yes'>): Promise<void> {
  const name = nameOf(transaction)
  const warning = `This discards the records of transaction ${name}.`
  await confirm({ warning, name, declinedMessage: `transaction ${name} was not aborted` }, options.yes === true)
  await withClient(options, ({ admin }) => admin.transactions.abort(transaction))
  const { producerId, producerEpoch } = transaction
  printDone(`transaction ${name} is aborted`, { aborted: true, producerId, producerEpoch }, options.output)
}

function nameOf({ producerId, producerEpoch }: TransactionId): string {
  return `${producerId}:${producerEpoch}`
}
