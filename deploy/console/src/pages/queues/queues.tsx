/** The list of queues, with one row for each group of workers. */
import type { QueueGroupSummary, QueueList, QueueSummary } from '@stratalog/proto/http-api'
import { isRestricted } from '../../api/session.ts'
import { useApi } from '../../api/source.ts'
import { counted, integerText, UNKNOWN } from '../../format/numbers.ts'
import { queuePageUrl } from '../../frame/router.ts'
import { Age, PageHead, SeverityMark } from '../../parts/basics.tsx'
import { filterText, matcher } from '../../parts/filter-input.tsx'
import { NoneVisible } from '../../parts/none-visible.tsx'
import { ErrorList, Section } from '../../parts/section.tsx'
import { FirstStep } from '../../parts/shell.tsx'
import { column, type TableColumn } from '../../parts/table.tsx'
import { FilteredTable } from '../../parts/virtual-table.tsx'

interface Row {
  readonly summary: QueueSummary
  /** Null if the user may describe none of the queue's groups. */
  readonly group: QueueGroupSummary | null
  /** Whether this is the queue's first row, which shows the counts that all its groups share. */
  readonly isFirst: boolean
}

const COLUMNS: readonly TableColumn<Row>[] = [
  column('Queue', '', nameCell),
  column('Ready', 'num', (row) => countCell(row, row.group?.readyCount, '')),
  column('Taken', 'num p2', (row) => countCell(row, row.group?.takenCount, 'taken')),
  column('Retrying', 'num p2', (row) => countCell(row, row.group?.delayedCount, 'retrying')),
  column('Scheduled', 'num p3', (row) => row.isFirst && countCell(row, row.summary.scheduledCount, 'scheduled')),
  column('Dead', 'num', (row) => row.isFirst && deadCell(row)),
  column('Oldest job', 'num p2', ({ group }) => <Age atMs={group?.oldestAtMs} />),
  column('Idle workers', 'num p3', (row) => countCell(row, row.group?.waitingWorkerCount, null)),
]

export function Queues() {
  const source = useApi('listQueues', {})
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
    return <FirstStep text="No queues yet. The first job creates one:" words={['queue', 'put', 'NAME', 'JOB']} />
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
      <FilteredTable
        noun="queue"
        filterBy="queue or group"
        label="Queues"
        className="queues"
        columns={COLUMNS}
        items={rows}
        keyOf={({ summary, group }) => `${summary.queue} ${group?.group}`}
      />
    </>
  )
}

function nameCell({ summary: { queue, scheduledCount, deadCount }, group }: Row) {
  const name = group?.group ?? queue
  const counts = {
    '': group?.readyCount,
    taken: group?.takenCount,
    retrying: group?.delayedCount,
    scheduled: scheduledCount,
    dead: deadCount,
  }
  const firstTabWithJobs = Object.entries(counts).find(([, count]) => count)?.[0]
  return (
    <>
      <a href={queuePageUrl(queue, name, firstTabWithJobs)}>
        {queue}
        {name !== queue && <span class="dim"> · {name}</span>}
      </a>
      {group?.paused && <span class="tag">paused</span>}
    </>
  )
}

function deadCell(row: Row) {
  const { deadCount } = row.summary
  return [(deadCount ?? 0) > 0 && <SeverityMark tone="warn" />, countCell(row, deadCount, 'dead')]
}

function countCell({ summary: { queue }, group }: Row, value: number | null | undefined, tab: string | null) {
  if (typeof value !== 'number') return UNKNOWN
  if (value === 0) return <span class="dim">0</span>
  return tab === null ? integerText(value) : <a href={queuePageUrl(queue, group?.group, tab)}>{integerText(value)}</a>
}
