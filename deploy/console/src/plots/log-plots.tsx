/** Plots of a partition's log, newest on the right: replica progress, leader history and segments. */
import type { Leadership, PartitionDetails, Segment } from '@stratalog/proto/http-api'
import { currentTime } from '../api/connection.ts'
import { bytesText, counted, integerText, UNKNOWN } from '../format/numbers.ts'
import { shortTime } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { Plot, usePlotBox } from './plot.tsx'

const LABEL_WIDTH = 72
const ROW_HEIGHT = 24
const WIDE_PLOT_WIDTH = 560

/** Plots the log end offsets of all replicas on one axis. The axis starts a little below the lowest offset. */
export function ReplicaEnds({ details: { replicas, highWatermark } }: { readonly details: PartitionDetails }) {
  const box = usePlotBox()
  const ends = replicas.flatMap(({ logEndOffset }) => logEndOffset ?? [])
  const end = Math.max(1, highWatermark ?? 0, ...ends)
  const largestLag = end - Math.min(end, ...ends)
  const start = Math.max(0, end - Math.max(20, Math.ceil(largestLag * 1.4)))
  const availableWidth = box.width - LABEL_WIDTH - 8
  const x = (offset: number): number => LABEL_WIDTH + Math.max(0, ((offset - start) / (end - start)) * availableWidth)
  const height = replicas.length * ROW_HEIGHT + 42
  const label = replicas.map(
    ({ brokerId, logEndOffset }) =>
      `broker ${brokerId}: ${logEndOffset === null ? 'unknown' : `to ${integerText(logEndOffset)}`}`,
  )
  return (
    <Plot box={box} height={height} label={`Ends of the replicas. ${label.join(', ')}`}>
      {replicas.map(({ brokerId, role, isLive, logEndOffset }, row) => {
        const y = 18 + row * ROW_HEIGHT
        const lag = logEndOffset === null ? 0 : end - logEndOffset
        const barEndX = x(logEndOffset ?? start)
        return (
          <g key={brokerId}>
            <text class="name" x={0} y={y + 14}>
              broker {brokerId}
            </text>
            <rect
              class={isLive ? `log ${role}` : 'log away'}
              x={LABEL_WIDTH}
              y={y + 2}
              width={Math.max(1, barEndX - LABEL_WIDTH)}
              height={ROW_HEIGHT - 8}
            />
            {lag > 0 && !isLive && (
              <text
                class={barEndX > box.width - 150 ? 'behind end' : 'behind'}
                x={barEndX > box.width - 150 ? barEndX - 8 : barEndX + 8}
                y={y + 14}
              >
                {integerText(lag)} behind
              </text>
            )}
            {logEndOffset === null && (
              <text x={LABEL_WIDTH + 8} y={y + 14}>
                unknown
              </text>
            )}
          </g>
        )
      })}
      {highWatermark !== null && highWatermark >= start && (
        <>
          <line class="commit" x1={x(highWatermark)} x2={x(highWatermark)} y1={14} y2={height - 22} />
          <text class="end" x={x(highWatermark)} y={10}>
            committed to {integerText(highWatermark)}
          </text>
        </>
      )}
      {(box.width > WIDE_PLOT_WIDTH ? [0, 0.25, 0.5, 0.75] : [0, 0.5]).map((fraction) => (
        <text key={fraction} x={x(start + (end - start) * fraction)} y={height - 6}>
          {integerText(Math.floor(start + (end - start) * fraction))}
        </text>
      ))}
    </Plot>
  )
}

/** Minimum width in pixels of the current leader's bar, so that its label always fits. */
const CURRENT_LEADER_WIDTH_MIN = 130

/** Returns the start of each leadership and the end of the last one, in pixels. */
function leadershipEdges(startsAtMs: readonly number[], nowMs: number, width: number): number[] {
  const [first = nowMs] = startsAtMs
  const last = startsAtMs.at(-1) ?? nowMs
  const proportionalWidth = ((nowMs - last) / Math.max(1, nowMs - first)) * width
  const currentWidth =
    startsAtMs.length === 1 ? width : Math.max(proportionalWidth, Math.min(CURRENT_LEADER_WIDTH_MIN, width / 3))
  const edge = (atMs: number): number => ((atMs - first) / Math.max(1, last - first)) * (width - currentWidth)
  return [...startsAtMs.map(edge), width]
}

/** The known leader history. */
export function LeaderHistory({ leaders }: { readonly leaders: readonly Leadership[] }) {
  const box = usePlotBox()
  const withStartTime = leaders.filter(({ sinceAtMs }) => sinceAtMs !== null)
  const nowMs = currentTime()
  const startsAtMs = withStartTime.map(({ sinceAtMs }) => sinceAtMs!)
  const edges = leadershipEdges(startsAtMs, nowMs, box.width)
  const firstLeaderId = leaders[0]?.leaderId
  const name = ({ leaderId }: Leadership): string => (leaderId === null ? 'none' : `broker ${leaderId}`)
  if (withStartTime.length === 0) {
    const { leaderEpoch, startOffset } = leaders.at(-1)!
    return (
      <p class="dim">
        Epoch {leaderEpoch}, from offset {integerText(startOffset)}. Its start time is unknown.
      </p>
    )
  }
  const label = withStartTime.map((each) => `epoch ${each.leaderEpoch}: ${name(each)}`).join(', ')
  return (
    <Plot box={box} height={42} label={`Leaders. ${label}`}>
      {withStartTime.map((each, index) => {
        const from = edges[index]!
        const availableWidth = edges[index + 1]! - from
        return (
          <g key={each.leaderEpoch}>
            <rect
              class={each.leaderId === firstLeaderId ? 'term home' : 'term'}
              x={from}
              width={Math.max(1, availableWidth - 1)}
              height={22}
            />
            {availableWidth > 64 && (
              <text class="on-term" x={from + 7} y={15}>
                {availableWidth > 125 ? `${name(each)}, epoch ${each.leaderEpoch}` : name(each)}
              </text>
            )}
            {(index === 0 || availableWidth > 84) && (
              <text x={from} y={37}>
                {shortTime(each.sinceAtMs!, nowMs, zone.value)}
              </text>
            )}
          </g>
        )
      })}
    </Plot>
  )
}

/** Plots the segments by size; the last one is the active segment. */
export function Segments({ segments }: { readonly segments: readonly Segment[] }) {
  const box = usePlotBox()
  const largest = Math.max(1, ...segments.map(({ bytes }) => bytes))
  const barWidth = Math.min(120, box.width / segments.length)
  const [oldest] = segments
  const total = segments.reduce((sum, { bytes }) => sum + bytes, 0)
  const oldestAtMs = oldest?.newestAtMs ?? null
  const oldestTime = oldestAtMs === null ? UNKNOWN : shortTime(oldestAtMs, currentTime(), zone.value)
  return (
    <Plot box={box} height={46} label={`${counted(segments.length, 'segment')}, together ${bytesText(total)}`}>
      {segments.map(({ baseOffset, bytes }, index) => {
        const height = Math.max(1, (bytes / largest) * 28)
        return (
          <rect
            key={baseOffset}
            class={index === segments.length - 1 ? 'segment active' : 'segment'}
            x={index * barWidth}
            y={28 - height}
            width={Math.max(1, barWidth - 1)}
            height={height}
          >
            <title>{`From offset ${integerText(baseOffset)}, ${bytesText(bytes)}`}</title>
          </rect>
        )
      })}
      <text x={0} y={43}>
        {oldestTime}, offset {integerText(oldest?.baseOffset ?? 0)}
      </text>
      {segments.length * barWidth > 320 && (
        <text class="end" x={segments.length * barWidth} y={43}>
          active segment
        </text>
      )}
    </Plot>
  )
}
