/** A line plot with one value per minute. All plots of a page share one time axis and one crosshair. */
import { signal } from '@preact/signals'
import { formatDuration } from '@stratalog/proto/duration'
import { callApi } from '../api/client.ts'
import { currentTime, outage } from '../api/connection.ts'
import type { Parameters } from '../api/operations.ts'
import { useSource } from '../api/source.ts'
import { threeDigits } from '../format/numbers.ts'
import { minuteText } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { Plot, usePlotBox } from './plot.tsx'
import { axisTimes, currentValue, gridValues, largest, linePath, type Measure, withoutUnknownStart } from './scale.ts'

export interface PlotEvent {
  readonly atMs: number
  readonly label: string
}

export interface TimePlotProps {
  readonly title: string
  readonly values: readonly (number | null)[]
  /** Time of the last value; values are one minute apart. */
  readonly endAtMs: number
  /** The kind of value, which determines the steps of the value axis. */
  readonly measure: Measure
  /** Formats a value. `isShort` requests the compact form for axis labels. */
  readonly formatValue: (value: number, isShort: boolean) => string
  readonly height: number
  /** Whether the line is drawn in the colour for urgent problems. */
  readonly isBad?: boolean
  /** Whether to show time labels. In a stack, only the lowest plot has them. */
  readonly showsTimeLabels?: boolean
  readonly events?: readonly PlotEvent[]
}

const MINUTE_MS = 60_000
const VALUE_AXIS_WIDTH = 52
const TIME_LABEL_WIDTH = 110
const HEADROOM = 1.06

/** Pointer position from 0 (oldest) to 1; null outside the plots. */
const pointerPosition = signal<number | null>(null)

export function TimePlot(props: TimePlotProps) {
  const { title, values, endAtMs, measure, formatValue, height, isBad, showsTimeLabels, events = [] } = props
  const box = usePlotBox()
  const latestValue = outage.value === null ? currentValue(values, currentTime() - endAtMs) : null
  const index = pointerPosition.value === null ? null : Math.round(pointerPosition.value * (values.length - 1))
  const hovered = index === null ? null : (values[index] ?? null)
  const shown = index === null ? latestValue : hovered
  const reading = shown === null ? 'unknown' : formatValue(shown, false)
  const minutesAgo = index === null ? 0 : values.length - 1 - index
  // The latest value is an average of a past minute, so it has a time too.
  const time = index === null && shown === null ? '' : minuteText(endAtMs - minutesAgo * MINUTE_MS, zone.value)
  const caption = (
    <figcaption>
      <span class="dim">{title}</span>
      <span class="reading">{reading}</span>
      {time !== '' && <span class="dim num">{time}</span>}
    </figcaption>
  )
  const top = events.some(({ label }) => label !== '') ? 16 : 5
  const bottom = height - (showsTimeLabels ? 19 : 4)
  const right = box.width - VALUE_AXIS_WIDTH
  const max = largest(values) * HEADROOM || 1
  const startAtMs = endAtMs - (values.length - 1) * MINUTE_MS
  const x = (index: number): number => (index / Math.max(1, values.length - 1)) * right
  const xOf = (atMs: number): number => ((atMs - startAtMs) / Math.max(1, endAtMs - startAtMs)) * right
  const y = (value: number): number => bottom - (value / max) * (bottom - top)
  const times = showsTimeLabels ? axisTimes(startAtMs, endAtMs, Math.max(2, right / TIME_LABEL_WIDTH), zone.value) : []
  const onPointerMove = (event: PointerEvent): void => {
    pointerPosition.value = Math.min(1, Math.max(0, event.offsetX / right))
  }
  return (
    <Plot
      box={box}
      height={height}
      caption={caption}
      label={`${title}: ${latestValue === null ? 'unknown' : `${formatValue(latestValue, false)} in the last full minute`}`}
      onPointerMove={onPointerMove}
      onPointerLeave={() => {
        pointerPosition.value = null
      }}
    >
      {gridValues(max, bottom - top > 100 ? 3 : 2, measure).map((value) => (
        <g key={value}>
          <line class={value === 0 ? 'base' : 'grid'} x1={0} x2={right} y1={y(value)} y2={y(value)} />
          <text x={right + 6} y={y(value) + 4}>
            {value === 0 ? '0' : formatValue(value, true)}
          </text>
        </g>
      ))}
      {times
        .filter((atMs) => xOf(atMs) > 16 && xOf(atMs) < right - 10)
        .map((atMs) => (
          <text key={atMs} class="middle" x={xOf(atMs)} y={height - 4}>
            {minuteText(atMs, zone.value)}
          </text>
        ))}
      {events.map(({ atMs, label }) => eventLine(xOf(atMs), bottom, right, label))}
      <path class={isBad ? 'line bad' : 'line'} d={linePath(values, x, y)} />
      {pointerPosition.value !== null && (
        <line class="aim" x1={pointerPosition.value * right} x2={pointerPosition.value * right} y1={top} y2={bottom} />
      )}
    </Plot>
  )
}

export function LatencyPlot(props: Omit<TimePlotProps, 'title' | 'measure' | 'formatValue'>) {
  const formatValue = (ms: number, isShort: boolean): string => (isShort ? formatDuration(ms) : `${threeDigits(ms)} ms`)
  return <TimePlot {...props} title="Write latency, 99th percentile" measure="ms" formatValue={formatValue} />
}

function eventLine(x: number, bottom: number, right: number, label: string) {
  if (x < 0 || x > right) return null
  const isNearRightEdge = x > right * 0.6
  return (
    <>
      <line class="event" x1={x} x2={x} y1={3} y2={bottom} />
      <text class={isNearRightEdge ? 'end' : ''} x={x + (isNearRightEdge ? -5 : 5)} y={11}>
        {label}
      </text>
    </>
  )
}

/** Loads the values of time plots. */
export function useHistory(request: Parameters<'readHistory'>) {
  const load = () => callApi('readHistory', request).then(withoutUnknownStart)
  return useSource(`history ${JSON.stringify(request)}`, load, 30_000)
}
