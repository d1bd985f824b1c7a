/** The plot of write latency over time. */
import { formatDuration } from '@stratalog/proto/duration'
import { threeDigits } from '../format/numbers.ts'
import { TimePlot, type TimePlotProps } from './time-plot.tsx'

export function LatencyPlot(props: Omit<TimePlotProps, 'title' | 'measure' | 'formatValue'>) {
  return (
    <TimePlot
      {...props}
      title="Write latency, 99th percentile"
      measure="ms"
      formatValue={(value, isShort) => (isShort ? formatDuration(value) : `${threeDigits(value)} ms`)}
    />
  )
}
