/** The list of queues, with one row for each group of workers. */
import type { QueueGroupSummary, QueueList, QueueSummary } from '@stratalog/proto/http-api'
import { callApi } from '../../api/client.ts'
import { isRestricted } from '../../api/session.ts'
import { useSource } from '../../api/source.ts'
import { counted, integerText, UNKNOWN } from '../../format/numbers.ts'
import { queuePageUrl, replaceQuery } from '../../frame/router.ts'
import { Age, PageHead, SeverityMark } from '../../parts/basics.tsx'
import { FilterInput, filterText, matcher } from '../../parts/filter-input.tsx'
import { NoneVisible } from '../../parts/none-visible.tsx'
import { ErrorList, Section } from '../../parts/section.tsx'
import { CliCommand } from '../../parts/shell.tsx'
import { VirtualTable } from '../../parts/virtual-table.tsx'

interface Row {
  readonly summary: QueueSummary
  /** Null if the user may describe none of the queue's groups. */
  readonly group: QueueGroupSummary | null
  /** Whether this is the queue's first row, which shows the counts that all its groups share. */
  readonly isFirst: boolean
}

/** `kind` holds CSS classes. As the screen narrows, `p3` columns are hidden first, then `p2` columns. */
const COLUMNS = [
  { name: 'Queue' },
  { name: 'Ready', kind: 'num' },
  { name: 'Taken', kind: 'num p2' },
  { name: 'Retrying', kind: 'num p2' },
  { name: 'Scheduled', kind: 'num p3' },
  { name: 'Dead', kind: 'num' },
  { name: 'Oldest job', kind: 'num p2' },
  { name: 'Idle workers', kind: 'num p3' },
]

export function Queues() {
  const source = useSource('queues', () => callApi('listQueues', {}))
  const queues = source.data.value?.queues ?? []
  const withDeadLettersCount = queues.filter(({ deadCount }) => (deadCount ?? 0) > 0).length
  const areAllCountsKnown = !source.isStale && queues.every(({ deadCount }) => deadCount !== null)
  return (
    <>
      <PageHead title="Queues">
        {queues.length > 0 && (
          <p class="sum">
            {counted(queues.length, isRestricted() ? 'visible queue' : 'queue')}
            {withDeadLettersCount > 0
              ? `, ${integerText(withDeadLettersCount)} with dead letters`
              : areAllCountsKnown && ', none with dead letters'}
          </p>
        )}
      </PageHead>
      <Section source={source} rows={12}>
        {(list) => <FilteredQueues list={list} />}
      </Section>
    </>
  )
}

function FilteredQueues({ list: { queues, errors } }: { readonly list: QueueList }) {
  if (queues.length === 0 && errors.length === 0) {
    if (isRestricted()) return <NoneVisible items="queues" resource="topic" />
    return (
      <div class="empty">
        <p>No queues yet. The first job creates one:</p>
        <CliCommand words={['queue', 'put', 'NAME', 'JOB']} />
      </div>
    )
  }
  const matches = matcher(filterText())
  const rows = queues.flatMap((summary) =>
    (summary.groups.length === 0 ? [null] : summary.groups)
      .filter((group) => matches(`${summary.queue} ${group?.group ?? ''}`))
      .toSorted((a, b) => Number(b?.group === summary.queue) - Number(a?.group === summary.queue))
      .map((group, index): Row => ({ summary, group, isFirst: index === 0 })),
  )
  return (
    <>
      <ErrorList errors={errors} />
      <FilterInput label="Filter queues" placeholder="Filter by queue or group" />
      {rows.length === 0 ? (
        <p class="empty">
          No queue matches.{' '}
          <button type="button" class="quiet" onClick={() => replaceQuery({ q: '' })}>
            Clear the filter
          </button>
        </p>
      ) : (
        <VirtualTable
          label="Queues"
          className="queues"
          columns={COLUMNS}
          items={rows}
          keyOf={({ summary, group }) => `${summary.queue} ${group?.group}`}
          cellsOf={cellsOf}
        />
      )}
    </>
  )
}

function cellsOf({ summary: { queue, scheduledCount, deadCount }, group, isFirst }: Row) {
  const name = group?.group ?? queue
  const countCell = (value: number | null | undefined, tab: string | null) => {
    if (typeof value !== 'number') return UNKNOWN
    if (value === 0) return <span class="dim">0</span>
    return tab === null ? integerText(value) : <a href={queuePageUrl(queue, name, tab)}>{integerText(value)}</a>
  }
  const counts = {
    '': group?.readyCount,
    taken: group?.takenCount,
    retrying: group?.delayedCount,
    scheduled: scheduledCount,
    dead: deadCount,
  }
  const firstTabWithJobs = Object.entries(counts).find(([, count]) => count)?.[0]
  return [
    <>
      <a href={queuePageUrl(queue, name, firstTabWithJobs)}>
        {queue}
        {name !== queue && <span class="dim"> · {name}</span>}
      </a>
      {group?.paused && <span class="tag">paused</span>}
    </>,
    countCell(group?.readyCount, ''),
    countCell(group?.takenCount, 'taken'),
    countCell(group?.delayedCount, 'retrying'),
    isFirst && countCell(scheduledCount, 'scheduled'),
    isFirst && (
      <>
        {(deadCount ?? 0) > 0 && <SeverityMark tone="warn" />}
        {countCell(deadCount, 'dead')}
      </>
    ),
    <Age atMs={group?.oldestAtMs} />,
    countCell(group?.waitingWorkerCount, null),
  ]
}
