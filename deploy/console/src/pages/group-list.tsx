/** The table of consumer groups. Groups that are stuck or far behind come first. */
import type { Group } from '@stratalog/proto/http-api'
import { type Trends, useTrends } from '../api/trends.ts'
import { counted, integerOrUnknown, integerText, UNKNOWN } from '../format/numbers.ts'
import { groupPageUrl, queuePageUrl } from '../frame/router.ts'
import { Duration, SeverityMark, type Tone } from '../parts/basics.tsx'
import { column, type TableColumn } from '../parts/table.tsx'
import { VirtualTable } from '../parts/virtual-table.tsx'
import { Trend } from '../plots/small.tsx'

const STATES: Readonly<Record<Group['state'], string>> = {
  empty: 'no members',
  reconciling: 'rebalancing',
  stable: 'stable',
}
const SHOWN_TOPICS_MAX = 3
/** The minimum range of the lag chart's y-axis, in records, so that a small lag does not fill the chart. */
const LAG_SCALE_MIN = 50
/** A group whose time lag reaches this value is shown with a warning. */
const LAG_WARNING_MS = 600_000

export function toneOfGroup({ stall, lagMs }: Group): Tone | null {
  if (stall !== null) return stall.isStuck ? 'bad' : 'warn'
  return (lagMs ?? 0) >= LAG_WARNING_MS ? 'warn' : null
}

export function byUrgency(a: Group, b: Group): number {
  return (
    Number(b.stall !== null) - Number(a.stall !== null) ||
    (b.lagMs ?? 0) - (a.lagMs ?? 0) ||
    (b.lagRecords ?? 0) - (a.lagRecords ?? 0) ||
    (a.group < b.group ? -1 : 1)
  )
}

export function GroupList({ groups }: { readonly groups: readonly Group[] }) {
  const trends = useTrends('groups')
  return (
    <VirtualTable
      label="Consumer groups"
      className="groups"
      columns={columnsOf(trends)}
      items={groups}
      keyOf={({ group }) => group}
      toneOf={(group) => toneOfGroup(group) ?? ''}
      onVisible={trends.setVisibleNames}
    />
  )
}

function stateOf({ group, queues: [queue], stall, state }: Group) {
  if (queue !== undefined) return <a href={queuePageUrl(queue, group)}>queue group</a>
  return stall === null ? STATES[state] : `${stall.isStuck ? 'stuck' : 'slow'} on partition ${stall.partition}`
}

function columnsOf(trends: Trends): TableColumn<Group>[] {
  return [
    column('Group', '', (group) => (
      <>
        <SeverityMark tone={toneOfGroup(group)} />
        <a href={groupPageUrl(group.group)}>{group.group}</a>
      </>
    )),
    column('Time lag', 'num', ({ lagMs }) => <Duration ms={lagMs} />),
    column('Record lag', 'num p2', ({ lagRecords }) => integerOrUnknown(lagRecords)),
    column('Last hour', 'p2', (group) => (
      <Trend
        values={trends.valuesOf(group.group)}
        tone={toneOfGroup(group) ?? ''}
        scaleMin={LAG_SCALE_MIN}
        label="Records to read, the last hour"
      />
    )),
    column('State', 'p2', stateOf),
    column('Members', 'num p3', ({ memberCount }) => integerText(memberCount)),
    column('Topics', 'p3', ({ topics }) => (
      <span class="dim">
        {topics.length === 0 ? UNKNOWN : topics.slice(0, SHOWN_TOPICS_MAX).join(', ')}
        {topics.length > SHOWN_TOPICS_MAX && ` and ${counted(topics.length - SHOWN_TOPICS_MAX, 'more', 'more')}`}
      </span>
    )),
  ]
}
