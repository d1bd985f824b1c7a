/** The dialog that aborts a transaction. */
import type { Transaction } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { lossPreview, openConfirmation } from './action.tsx'

/** `PRODUCER:EPOCH`, as the CLI prints and accepts it. */
export function transactionName({ producerId, producerEpoch }: Transaction): string {
  return `${producerId}:${producerEpoch}`
}

export function openAbortTransaction(transaction: Transaction): void {
  const { producerId, producerEpoch } = transaction
  const name = transactionName(transaction)
  const text =
    'Discards its records and staged offsets. Its producer receives an error or retries. This cannot be undone.'
  openConfirmation(`Abort transaction ${name}`, {
    preview: lossPreview(text, name),
    cliArgs: ['transaction', 'abort', name],
    submitLabel: 'Abort transaction',
    onSubmit: () => callApi('abortTransaction', { producerId, producerEpoch }),
  })
}
