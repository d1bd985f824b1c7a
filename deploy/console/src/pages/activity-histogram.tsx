/** A histogram of a topic's records over time. A click jumps to that time. */

import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { useSource } from '../api/source.ts'
import { integerText } from '../format/numbers.ts'
import { dayText, isSameDay, minuteText } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { replaceQuery } from '../frame/router.ts'
import { axisTimes } from '../plots/scale.ts'
import { useWidth } from '../plots/use-width.ts'

const BUCKET_COUNT = 168
const HEIGHT = 44
const BAR_HEIGHT = 26
const LABEL_WIDTH = 110

export function ActivityHistogram({ topic }: { readonly topic: string }) {
  const source = useSource(`activity ${topic}`, () => callApi('readActivity', { topic, parts: BUCKET_COUNT }), 60_000)
  const [containerRef, width] = useWidth<HTMLDivElement>()
  const [hoveredIndex, setHoveredIndex] = useState<number | null>(null)
  const activity = source.data.value
  const counts = activity?.counts ?? []
  const startAtMs = activity?.startAtMs ?? null
  // Hide the strip only once the response shows no activity. Until then it keeps its space, so that rows do not shift.
  if (activity !== null && startAtMs === null) return null
  const bucketMs = activity === null || startAtMs === null ? 0 : (activity.endAtMs - startAtMs) / counts.length
  const largestCount = Math.max(1, ...counts)
  const barWidth = width / Math.max(1, counts.length)
  const bucketEndMs = (index: number): number => startAtMs! + (index + 1) * bucketMs
  const indexAt = (event: MouseEvent): number =>
    Math.min(counts.length - 1, Math.max(0, Math.floor(event.offsetX / barWidth)))
  const total = counts.reduce((sum, count) => sum + count, 0)
  return (
    <figure class="plot strip">
      <div ref={containerRef} style={{ height: `${HEIGHT}px` }}>
        {width > 0 && startAtMs !== null && (
          // biome-ignore lint/a11y/useKeyWithClickEvents: "At a time…" does the same by keyboard
          <svg
            width={width}
            height={HEIGHT}
            role="img"
            aria-label={`${integerText(total)} records since ${dayText(startAtMs, activity!.endAtMs, zone.value)}`}
            onPointerMove={(event) => setHoveredIndex(indexAt(event))}
            onPointerLeave={() => setHoveredIndex(null)}
            onClick={(event) => {
              const index = indexAt(event)
              replaceQuery({ before: index === counts.length - 1 ? null : new Date(bucketEndMs(index)).toISOString() })
            }}
          >
            {counts.map((count, index) => {
              const height = count === 0 ? 0 : Math.max(1, (count / largestCount) * BAR_HEIGHT)
              return (
                <rect
                  key={index}
                  class={index === hoveredIndex ? 'segment active' : 'segment'}
                  x={index * barWidth}
                  y={BAR_HEIGHT + 2 - height}
                  width={Math.max(1, barWidth - 1)}
                  height={height}
                />
              )
            })}
            {hoveredIndex === null ? (
              <AxisLabels startAtMs={startAtMs} endAtMs={activity!.endAtMs} width={width} />
            ) : (
              <text class="name" x={Math.min(hoveredIndex * barWidth, width - 170)} y={HEIGHT - 2}>
                {`${integerText(counts[hoveredIndex]!)} until ${timeText(bucketEndMs(hoveredIndex), activity!.endAtMs)}`}
              </text>
            )}
          </svg>
        )}
      </div>
    </figure>
  )
}

function timeText(atMs: number, nowMs: number): string {
  const time = minuteText(atMs, zone.value)
  return isSameDay(atMs, nowMs, zone.value) ? time : `${dayText(atMs, nowMs, zone.value)} ${time}`
}

function AxisLabels({
  startAtMs,
  endAtMs,
  width,
}: {
  readonly startAtMs: number
  readonly endAtMs: number
  readonly width: number
}) {
  const showsDatesOnly = endAtMs - startAtMs > 3 * 86_400_000
  const x = (atMs: number): number => ((atMs - startAtMs) / (endAtMs - startAtMs)) * width
  const times = axisTimes(startAtMs, endAtMs, Math.max(1, width / LABEL_WIDTH), zone.value).filter(
    (atMs) => x(atMs) < width - LABEL_WIDTH / 2,
  )
  return (
    <>
      {(times.length === 0 ? [startAtMs] : times).map((atMs) => (
        <text key={atMs} x={x(atMs)} y={HEIGHT - 2}>
          {showsDatesOnly ? dayText(atMs, endAtMs, zone.value) : timeText(atMs, endAtMs)}
        </text>
      ))}
    </>
  )
}
