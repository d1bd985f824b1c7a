/** The page that lists topics with their write rate, size and consumer lag. */
import { formatDuration } from '@stratalog/proto/duration'
import type { DeletedTopic, Topic, TopicList } from '@stratalog/proto/http-api'
import { useMemo, useRef } from 'preact/hooks'
import { openPurgeTopic, openUndeleteTopic } from '../actions/deletion-actions.tsx'
import { openCreateTopic } from '../actions/topic-actions.tsx'
import { allowsChanges, isRestricted, mayDo, seesAllGroups } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { type Trends, useTrends } from '../api/trends.ts'
import { counted, integerOrUnknown, integerText, UNKNOWN } from '../format/numbers.ts'
import { groupPageUrl, replaceQuery, route, topicPageUrl } from '../frame/router.ts'
import { Bytes, Choice, PageHead, PerSecond, SeverityMark, Time } from '../parts/basics.tsx'
import { Button, ItemButton } from '../parts/controls.tsx'
import { FilterInput, filterText, matcher } from '../parts/filter-input.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { Section } from '../parts/section.tsx'
import { inPreviousOrder } from '../parts/steady-order.ts'
import { column, hidden, Table, type TableColumn } from '../parts/table.tsx'
import { FilteredTable, type VirtualTableColumn } from '../parts/virtual-table.tsx'
import { Trend } from '../plots/small.tsx'
import { isListedByBucket, listedBytes, parseSort, sortTopics, type TopicSort } from './topic-order.ts'

const DELETED_COLUMNS: readonly TableColumn<DeletedTopic>[] = [
  column('Topic', '', ({ name }) => name),
  column('Partitions', 'num p2', ({ partitionCount }) => integerText(partitionCount)),
  column('Deleted', 'num', ({ deletedAtMs }) => <Time atMs={deletedAtMs} />),
  column('Expires', 'num p2', ({ expiresAtMs }) => <Time atMs={expiresAtMs} />),
  column(hidden('Change'), 'num', (topic) => <DeletedTopicButtons topic={topic} />),
]
const SHOWN_MAX = 200

/** The most topics that the broker returns in one response. */
const LOADED_TOPICS_MAX = 20_000
/** The poll interval. It is longer with thousands of topics, because the response is then large. */
const pollIntervalMs = ({ total }: TopicList): number => (total > 1000 ? 60_000 : 10_000)
const VIEWS = [
  ['active', 'Active'],
  ['deleted', 'Deleted'],
] as const
const LAG_WARNING_MS = 60_000

export function Topics() {
  const source = useApi('listTopics', { limit: LOADED_TOPICS_MAX }, pollIntervalMs)
  const list = source.data.value
  const showsDeleted = route.value.query.get('show') === 'deleted'
  return (
    <>
      <PageHead title="Topics">
        <Choice
          label="Show"
          choices={VIEWS}
          value={showsDeleted ? 'deleted' : 'active'}
          onChoose={(view) => replaceQuery({ show: view === 'deleted' ? view : null })}
        />
        {list !== null && !showsDeleted && <MatchCount list={list} />}
        <span class="grow" />
        {mayDo('create-topics') && <Button text="Create topic…" onClick={openCreateTopic} />}
      </PageHead>
      {showsDeleted ? (
        <DeletedTopics />
      ) : (
        <Section source={source} rows={12}>
          {(data) => <FilteredTopics list={data} />}
        </Section>
      )}
    </>
  )
}

function MatchCount({ list: { topics, total } }: { readonly list: TopicList }) {
  const filter = filterText()
  const matches = matcher(filter)
  const found = filter === '' ? total : topics.filter(({ name }) => matches(name)).length
  return (
    <p class="sum" role="status">
      {found === total
        ? counted(total, isRestricted() ? 'visible topic' : 'topic')
        : `${integerText(found)} of ${integerText(total)}`}
      {topics.length < total && `. Only the first ${integerText(topics.length)} by name are shown`}
    </p>
  )
}

function FilteredTopics({ list: { topics } }: { readonly list: TopicList }) {
  const sort = parseSort(route.value.query.get('sort'))
  const filter = filterText()
  const shown = useStableTopicOrder(topics, sort)
  const trends = useTrends('topics')
  const found = useMemo(() => {
    const matches = matcher(filter)
    return shown.filter(({ name }) => matches(name))
  }, [shown, filter])
  if (topics.length === 0) {
    return isRestricted() ? <NoneVisible items="topics" resource="topic" /> : <p class="empty">No topics yet.</p>
  }
  return (
    <FilteredTable
      noun="topic"
      filterBy="name"
      label="Topics"
      className="topics"
      columns={columnsOf(trends)}
      items={found}
      keyOf={({ name }) => name}
      onVisible={trends.setVisibleNames}
      sort={sort}
    />
  )
}

/** Sorts the topics when the sort column changes. Refreshes keep that order, so that rows do not jump. */
function useStableTopicOrder(topics: readonly Topic[], sort: TopicSort): readonly Topic[] {
  const last = useRef<{ readonly sort: TopicSort; readonly names: readonly string[] } | null>(null)
  return useMemo(() => {
    const nameOf = ({ name }: Topic): string => name
    const sorted = sortTopics(topics, sort)
    const shown = last.current?.sort === sort ? inPreviousOrder(sorted, nameOf, last.current.names) : sorted
    last.current = { sort, names: shown.map(nameOf) }
    return shown
  }, [topics, sort])
}

function columnsOf(trends: Trends): VirtualTableColumn<Topic>[] {
  return [
    { name: 'Topic', sort: 'name', cell: nameCell },
    { name: 'Partitions', kind: 'num p3', sort: 'partitions', cell: (topic) => integerText(topic.partitionCount) },
    { name: 'Write rate', kind: 'num', sort: 'rate', cell: (topic) => <PerSecond value={topic.recordsInPerSecond} /> },
    column('Last hour', 'p2', ({ name }) => (
      <Trend values={trends.valuesOf(name)} label="Records written, the last hour" />
    )),
    column('Records (max.)', 'num p3', ({ recordCount }) => integerOrUnknown(recordCount)),
    { name: 'Size', kind: 'num p2', sort: 'size', cell: sizeCell },
    { name: 'Retention', kind: 'num p3', sort: 'retention', cell: retentionText },
    { name: 'Consumer groups', kind: 'p2', sort: 'lag', cell: (topic) => <ConsumerGroupsCell topic={topic} /> },
  ]
}

function nameCell({ name, hasProblem, isLeaderless }: Topic) {
  return (
    <>
      {isLeaderless && <SeverityMark tone="bad" label="A partition is unavailable" />}
      {hasProblem && !isLeaderless && <SeverityMark tone="warn" label="A partition has a problem" />}
      <a href={topicPageUrl(name)}>{name}</a>
    </>
  )
}

function sizeCell(topic: Topic) {
  return [<Bytes value={listedBytes(topic)} />, isListedByBucket(topic) && <span class="dim"> in bucket</span>]
}

function retentionText({ cleanupPolicy, retentionMs }: Topic) {
  if (cleanupPolicy === '') return UNKNOWN
  if (!cleanupPolicy.includes('delete')) return <span class="dim">compacted</span>
  return retentionMs === null ? <span class="dim">forever</span> : formatDuration(retentionMs)
}

/** Shows the group that lags most, if any lags; otherwise the number of groups. */
function ConsumerGroupsCell({ topic: { groups } }: { readonly topic: Topic }) {
  const laggingGroups = groups
    .filter(({ isStuck, lagMs }) => isStuck || (lagMs ?? 0) >= LAG_WARNING_MS)
    .sort((a, b) => Number(b.isStuck) - Number(a.isStuck) || (b.lagMs ?? 0) - (a.lagMs ?? 0))
  const [worst] = laggingGroups
  if (worst !== undefined) {
    return (
      <>
        <SeverityMark tone={worst.isStuck ? 'bad' : 'warn'} />
        <a href={groupPageUrl(worst.group)}>{worst.group}</a>{' '}
        {worst.isStuck ? 'is stuck' : `lags ${formatDuration(worst.lagMs ?? 0)}`}
      </>
    )
  }
  if (groups.length > 0) return integerText(groups.length)
  // An unavailable coordinator omits its groups, and a topic does not report that.
  return <span class="dim">{seesAllGroups() ? 'none found' : 'none visible'}</span>
}

/** The list of deleted topics that can still be undeleted. */
function DeletedTopics() {
  const source = useApi('listDeletedTopics', {})
  return <Section source={source}>{({ topics }) => <DeletedTopicTable topics={topics} />}</Section>
}

function DeletedTopicTable({ topics }: { readonly topics: readonly DeletedTopic[] }) {
  if (topics.length === 0) {
    return isRestricted() ? (
      <NoneVisible items="deleted topics" resource="topic" />
    ) : (
      <p class="empty">No topics can be undeleted.</p>
    )
  }
  const matches = matcher(filterText())
  const shown = topics.filter(({ name }) => matches(name)).slice(0, SHOWN_MAX)
  return (
    <>
      <FilterInput label="Filter topics" placeholder="Filter by name" />
      <Table label="Deleted topics" columns={DELETED_COLUMNS} items={shown} keyOf={({ topicId }) => topicId} />
      {shown.length < topics.length && (
        <p class="empty">{`${shown.length} of ${integerText(topics.length)} are shown.`}</p>
      )}
    </>
  )
}

function DeletedTopicButtons({ topic }: { readonly topic: DeletedTopic }) {
  if (!allowsChanges() || !topic.rights.includes('delete')) return null
  return (
    <>
      <ItemButton text="Undelete" item={topic.name} onClick={() => openUndeleteTopic(topic)} />{' '}
      <ItemButton text="Purge" item={topic.name} onClick={() => openPurgeTopic(topic)} />
    </>
  )
}
