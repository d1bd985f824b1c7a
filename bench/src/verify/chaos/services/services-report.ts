/** Renders the report of the fault-injection scenario `services` as text. */
import { findingLines } from '../report.ts'
import type { ServiceReport } from './run-services.ts'

export function renderServiceReport(report: ServiceReport): string {
  const { verdict, killCount, orderCount, tookMs, seed } = report
  const { resultCount, serviceCount, violations } = verdict
  return [
    '',
    `${killCount} processes killed in ${Math.round(tookMs / 1000)} s, seed ${seed}`,
    `${orderCount} orders, ${resultCount} results by ${serviceCount} processes`,
    ...violations.map((violation) => `VIOLATION ${violation}`),
    ...findingLines(report),
  ].join('\n')
}
