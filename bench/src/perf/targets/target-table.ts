/**
 * Formats the verdicts on performance targets as a table. A target's `bar` is the threshold for meeting it, `aim` is
 * its stretch goal, `says` is its description, and `over` is the divisor if the target is a ratio.
 */
import type { FigureTable } from '../results/figure-tables.ts'
import { FIGURES } from '../results/figures.ts'
import { formatSpread } from '../results/statistics.ts'
import type { Verdict } from './judge.ts'

const RATIO_DIGITS = 2

export function targetTable(verdicts: readonly Verdict[]): FigureTable {
  const head = ['target', 'class', 'case', 'measured', 'bar', 'aim', 'verdict']
  return { title: 'Targets', head, rows: verdicts.map(targetRow) }
}

/** Returns the verdict as text, such as `met, aim reached` or `missed`. */
export function verdictText(verdict: Verdict): string {
  return verdict.status === 'met' && verdict.isAimReached ? 'met, aim reached' : verdict.status
}

function targetRow(verdict: Verdict): string[] {
  const { target } = verdict
  const isRatio = target.over !== undefined
  const digits = isRatio ? RATIO_DIGITS : FIGURES[target.figure].digits
  const sign = target.direction === 'at least' ? '≥' : '≤'
  const formatLimit = (value: number | undefined): string =>
    value === undefined ? '' : `${sign} ${value.toLocaleString('en')}${isRatio ? 'x' : ''}`
  const isMeasured = verdict.status !== 'not measured'
  return [
    target.says,
    target.class,
    (isMeasured ? verdict.case : target.case) ?? 'all',
    isMeasured ? formatSpread(verdict.values, digits) : '',
    formatLimit(target.bar),
    formatLimit(target.aim),
    verdictText(verdict),
  ]
}
