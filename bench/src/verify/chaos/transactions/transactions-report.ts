/** Renders the report of the fault-injection scenario `transactions` as text. */
import { plainTable } from '../../../terminal/text-table.ts'
import { anomalyLines, faultsLine, findingLines } from '../report.ts'
import type { TransactionReport } from './run-transactions.ts'

export function renderTransactionReport(report: TransactionReport): string {
  const { verdict, faults } = report
  const { transactions, invoked: sentCount, read, events } = verdict.totals
  const faultNames = [...new Set(faults.map(({ fault }) => fault))].sort()
  // One row per kind of fault: how often it occurred, and the longest outage of all partitions (`overallMs`).
  const rows = faultNames.map((name) => {
    const occurrences = faults.filter(({ fault }) => fault === name)
    return [name, occurrences.length, Math.round(Math.max(...occurrences.map(({ overallMs }) => overallMs)))]
  })
  const { begun, ok, failed, unknown, unknownCommitted } = transactions
  const lines = [
    plainTable(['fault', 'times', 'nothing committed, ms'], rows, [0]),
    '',
    faultsLine(report, faults.length, faultNames.length),
    `${begun} transactions: ${ok} committed, ${failed} not, ${unknown} of unknown outcome (${unknownCommitted} of them committed)`,
    `${sentCount} values sent, ${read} records read; ${events} events checked`,
    '',
    ...anomalyLines(verdict),
  ]
  return ['', ...lines, ...findingLines(report)].join('\n')
}
