/** Small plots for table rows: a trend line without axes, and a bar that shows a fraction. */
import { useMemo } from 'preact/hooks'
import { hasValues, largest, linePath, withoutUnknownStart } from './scale.ts'

const TREND_WIDTH = 88
const TREND_HEIGHT = 18
const BAR_WIDTH = 64

export function Trend({
  values,
  tone = '',
  scaleMin = 0,
  label,
}: {
  readonly values: readonly (number | null)[]
  readonly tone?: 'bad' | 'warn' | ''
  /** The y-axis extends at least to this value, so that a lag of a few records does not look large. */
  readonly scaleMin?: number
  readonly label: string
}) {
  const path = useMemo(() => trendPath(withoutUnknownStart({ values }).values, scaleMin), [values, scaleMin])
  if (!hasValues(values)) return null
  return (
    <svg class={`trend ${tone}`} width={TREND_WIDTH} height={TREND_HEIGHT} role="img" aria-label={label}>
      <path d={path} />
    </svg>
  )
}

function trendPath(values: readonly (number | null)[], scaleMin: number): string {
  const max = Math.max(largest(values), scaleMin) || 1
  return linePath(
    values,
    (index) => (index / Math.max(1, values.length - 1)) * TREND_WIDTH,
    (value) => TREND_HEIGHT - 1.5 - (value / max) * (TREND_HEIGHT - 3),
  )
}

/** A bar that shows a fraction. It is hidden from screen readers, because the number is shown next to it. */
export function FractionBar({
  fraction,
  isWarning = false,
}: {
  readonly fraction: number
  readonly isWarning?: boolean
}) {
  return (
    <svg class={isWarning ? 'share warn' : 'share'} width={BAR_WIDTH} height={6} aria-hidden="true">
      <rect class="rest" width={BAR_WIDTH} height={6} />
      <rect class="part" width={Math.max(1, BAR_WIDTH * Math.min(1, fraction))} height={6} />
    </svg>
  )
}
