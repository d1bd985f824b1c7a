/** The report of the scenario `transactions` as text. */
import { plainTable } from '../../../terminal/text-table.ts'
import { anomalyLines, faultsLine, findingLines } from '../report.ts'
import type { TransactionReport } from './run-transactions.ts'

export function renderTransactionReport(report: TransactionReport): string {
  const { verdict, faults } = report
  const { transactions, invoked, read, events } = verdict.totals
  const names = [...new Set(faults.map(({ fault }) => fault))].sort()
  const rows = names.map((name) => {
    const occurrences = faults.filter(({ fault }) => fault === name)
    return [name, occurrences.length, Math.round(Math.max(...occurrences.map(({ overallMs }) => overallMs)))]
  })
  const { begun, ok, failed, unknown, unknownCommitted } = transactions
  const lines = [
    plainTable(['fault', 'times', 'nothing committed, ms'], rows, [0]),
    '',
    faultsLine(report, faults.length, names.length),
    `${begun} transactions: ${ok} committed, ${failed} not, ${unknown} of unknown outcome (${unknownCommitted} of them committed)`,
    `${invoked} values sent, ${read} records read; ${events} events checked`,
    '',
    ...anomalyLines(verdict),
  ]
  return ['', ...lines, ...findingLines(report)].join('\n')
}
