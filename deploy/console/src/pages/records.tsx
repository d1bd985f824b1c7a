/** The records of a topic: the newest, those that match a filter, those around one record, or a live tail. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import type { Parameters } from '../api/operations.ts'
import { useApi, useSource } from '../api/source.ts'
import { counted, integerText, percent } from '../format/numbers.ts'
import { dayText, shortTime } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { route as address, replaceQuery, topicPageUrl, withCurrentQuery } from '../frame/router.ts'
import { Choice } from '../parts/basics.tsx'
import { Button, QuietButton, SearchInput, Select } from '../parts/controls.tsx'
import { filterText } from '../parts/filter-input.tsx'
import { ErrorList, Section, toSentence } from '../parts/section.tsx'
import { FirstStep } from '../parts/shell.tsx'
import { Plot, usePlotBox } from '../plots/plot.tsx'
import { axisTimes } from '../plots/scale.ts'
import { partitionOf, type RecordPosition, withPartition } from '../records/record-position.ts'
import { StartPositionMenu } from './begin-menu.tsx'
import { useLiveRecords } from './live-records.ts'
import { RecordPanel } from './record-panel.tsx'
import { type Search, useSearch } from './record-search.ts'
import { RecordTable, type RecordTableProps } from './record-table.tsx'
import type { TopicTabProps } from './topic-tab.ts'

const EMPTY_POLL_MS = 3000
const BUCKET_COUNT = 168
const HEIGHT = 44
const BAR_HEIGHT = 26
const LABEL_WIDTH = 110

interface RecordsProps extends TopicTabProps {
  /** The position of the record that is shown in the detail panel; null if none is. */
  readonly openPosition: RecordPosition | null
}

type View = 'fields' | 'text'

const VIEWS: readonly (readonly [View, string])[] = [
  ['fields', 'Fields'],
  ['text', 'Text'],
]
const NEWEST_TEXT = [
  'Newest first, all partitions. ',
  <span class="dim">Order is guaranteed only within a partition.</span>,
]
/** How many records after and before the open record are listed with it. */
const RECORDS_AFTER = 8
const RECORDS_BEFORE = 50

export function Records({ topic, topicInfo, openPosition }: RecordsProps) {
  const [isLive, setIsLive] = useState(false)
  const isText = address.value.query.get('view') === 'text'
  const partition = openPosition?.partition ?? partitionOf(filterText())
  // The list is not polled, and must not stay when access has ended.
  const denial = useActivity(topic).error.value
  if (denial?.code.includes('AUTHORIZATION')) return <ErrorList errors={[denial]} />
  const List = isLive ? LiveList : openPosition !== null && !hasSearch() ? NeighbourList : SearchResultList
  return (
    <div class={openPosition === null ? '' : 'split'}>
      <div class="list">
        <div class="tools">
          <SearchInput
            class="grow"
            aria-label="Filter records"
            placeholder="Filter: text, key=…, amount>500"
            value={filterText()}
            onInput={(q) => replaceQuery({ q })}
          />
          <StartPositionMenu topic={topic} partition={partition} />
          <PartitionMenu count={topicInfo?.partitionCount ?? 1} partition={partition} />
          <button type="button" id="live" aria-pressed={isLive} onClick={() => setIsLive(!isLive)}>
            <span class="dot" />
            Live
          </button>
        </div>
        <List topic={topic} isText={isText} openPosition={openPosition} />
      </div>
      {openPosition !== null && (
        <RecordPanel key={`${openPosition.partition}@${openPosition.offset}`} topic={topic} position={openPosition} />
      )}
    </div>
  )
}

/** Whether the list is more than the newest records, and stays while one of them is open. */
function hasSearch(): boolean {
  return ['q', 'before', 'more'].some((name) => address.value.query.has(name))
}

function PartitionMenu({ count, partition }: { readonly count: number; readonly partition: number | null }) {
  const partitions = Array.from({ length: count }, (_, index) => [String(index), `Partition ${index}`] as const)
  return (
    <Select<string>
      aria-label="Partition"
      choices={[['', 'All partitions'], ...partitions]}
      value={String(partition ?? '')}
      onChoose={(value) => replaceQuery({ q: withPartition(filterText(), value === '' ? null : Number(value)) })}
    />
  )
}

type ListProps = Pick<RecordTableProps, 'topic' | 'isText' | 'openPosition'>

/** The list's description and its view selector. */
function ListHead({ isText, children }: { readonly isText: boolean; readonly children: ComponentChildren }) {
  return (
    <div class="found-line">
      <p role="status">{children}</p>
      <Choice
        label="Show values as"
        choices={VIEWS}
        value={isText ? 'text' : 'fields'}
        onChoose={(view) => replaceQuery({ view: view === 'text' ? view : null })}
      />
    </div>
  )
}

/** The newest records, or those that match the filter. */
function SearchResultList(props: ListProps) {
  const { topic, isText, openPosition } = props
  const before = address.value.query.get('before')
  const beforeMs = before === null || Number.isNaN(Date.parse(before)) ? null : Date.parse(before)
  const filter = filterText()
  const search = useSearch({ topic, filter, beforeMs })
  const { records, isRunning, isComplete, error, problems } = search
  const isEmpty = isComplete && filter === '' && beforeMs === null && records.length + problems.length === 0
  useEffect(() => {
    if (!isEmpty) return
    const timer = setInterval(search.restart, EMPTY_POLL_MS)
    return () => clearInterval(timer)
  }, [isEmpty])
  if (isEmpty) {
    const text = 'No records yet. This command writes one record per line of input:'
    return <FirstStep text={text} words={['produce', [topic]]} />
  }
  const showOlder = (): void => {
    replaceQuery({ more: 'true' })
    search.loadMore()
  }
  return (
    <>
      {openPosition === null && <ActivityHistogram topic={topic} />}
      <ListHead isText={isText}>
        {beforeMs !== null && (
          <>
            Only records before {shortTime(beforeMs, currentTime(), zone.value)}.{' '}
            <a href={withCurrentQuery(topicPageUrl(topic), { before: null })}>Show newest</a>{' '}
          </>
        )}
        {filter === '' ? NEWEST_TEXT : <SearchText search={search} isLimited={beforeMs !== null} />}
      </ListHead>
      <ErrorList errors={error === null ? problems : [error, ...problems]} />
      {search.warnings.map((warning) => (
        <p key={warning} class="warn-text" role="status">
          {toSentence(warning)}
        </p>
      ))}
      {(records.length > 0 || isRunning) && <RecordTable {...props} records={records} isLive={false} />}
      {filter === '' && (records.length > 0 || error !== null) && !isComplete && (
        <p class="more">
          <Button text={error === null ? 'Show older records' : 'Try again'} onClick={showOlder} disabled={isRunning} />
        </p>
      )}
    </>
  )
}

/** Shows how much was searched, so that the end of a search is not mistaken for the end of the log. */
function SearchText({ search, isLimited }: { readonly search: Search; readonly isLimited: boolean }) {
  const { records, searchedCount, searchedBackToMs, isRunning, isComplete, problems } = search
  return (
    <>
      {`${integerText(records.length)} found${records.length === 0 ? '' : ', newest first'}. Searched `}
      {isComplete && !isLimited && problems.length === 0 && 'all '}
      {counted(searchedCount, 'record')}
      {!isComplete && searchedBackToMs !== null && ` back to ${shortTime(searchedBackToMs, currentTime(), zone.value)}`}
      {'. '}
      {isRunning && <QuietButton text="Stop" onClick={search.stop} />}
      {!isRunning && !isComplete && <QuietButton text="Search further back" onClick={search.loadMore} />}
    </>
  )
}

/** The records before and after the open record in its partition. */
function NeighbourList(props: ListProps) {
  const { topic, isText, openPosition } = props
  const { partition, offset } = openPosition!
  const source = useSource(
    `around ${topic} ${partition}@${offset}`,
    async () => {
      const from = String(Math.max(0, offset - RECORDS_BEFORE))
      const limit = RECORDS_AFTER + 1 + Math.min(offset, RECORDS_BEFORE)
      return (await readFromOffsetOrStart({ topic, partition, from, limit })).toReversed()
    },
    0,
  )
  return (
    <>
      <ListHead isText={isText}>
        {`Around offset ${integerText(offset)} of partition ${partition}. `}
        <a href={topicPageUrl(topic)}>Show newest</a>
      </ListHead>
      <Section source={source} rows={20}>
        {(records) => <RecordTable {...props} records={records} isLive={false} />}
      </Section>
    </>
  )
}

/** Reads from offset `from`. If that fails, as when retention has deleted the offset, reads from the log start. */
async function readFromOffsetOrStart(range: Parameters<'readRecords'>): Promise<readonly ApiRecord[]> {
  const first = await callApi('readRecords', { ...range, decode: 'text' }).catch(() => null)
  if (first !== null) return first.records
  return (await callApi('readRecords', { ...range, from: 'earliest', decode: 'text' })).records
}

function LiveList(props: ListProps) {
  const { topic, isText } = props
  const isUserReading = (): boolean => {
    const table = document.querySelector('.records')
    return (
      (table?.getBoundingClientRect().top ?? 0) < 0 ||
      table?.querySelector('tbody')?.contains(document.activeElement) === true
    )
  }
  // `share` is the fraction of the records that is shown. It is below 1 while the live tail is sampled.
  const { records, waitingCount, share, hasGap, isConnected, error, resume } = useLiveRecords(
    topic,
    filterText(),
    isUserReading,
  )
  const isPaused = waitingCount > 0
  return (
    <>
      <ListHead isText={isText}>
        {isPaused && 'Paused. '}
        {isPaused && (
          <QuietButton
            text={`${counted(waitingCount, 'new record')}: resume`}
            onClick={() => {
              scrollTo(0, 0)
              resume()
            }}
          />
        )}
        {!isPaused && error === null && !isConnected && 'Connecting. Records written meanwhile are not shown here.'}
        {!isPaused && error === null && isConnected && (
          <>
            {share < 1 && `Live, a sample of ${percent(share)} % of the records. `}
            {share >= 1 && (hasGap ? 'Live, but some earlier records may be missing. ' : 'Live, all records. ')}
            <span class="dim">Pauses while a row has the focus or you scroll.</span>
          </>
        )}
      </ListHead>
      {error !== null && <ErrorList errors={[error]} />}
      <RecordTable {...props} records={records} isLive />
    </>
  )
}

function useActivity(topic: string) {
  return useApi('readActivity', { topic, parts: BUCKET_COUNT }, 20_000)
}

/** A histogram of a topic's records over time. A click jumps to that time. */
function ActivityHistogram({ topic }: { readonly topic: string }) {
  const activity = useActivity(topic).data.value
  const box = usePlotBox()
  const [hoveredIndex, setHoveredIndex] = useState<number | null>(null)
  // Hide the strip only once the response shows no activity. Until then it keeps its space, so that rows do not shift.
  if (activity === null) return <Plot box={box} height={HEIGHT} className="plot strip" />
  const { counts, startAtMs, endAtMs } = activity
  if (startAtMs === null) return null
  const bucketMs = (endAtMs - startAtMs) / counts.length
  const largestCount = Math.max(1, ...counts)
  const barWidth = box.width / Math.max(1, counts.length)
  const bucketEndMs = (index: number): number => startAtMs + (index + 1) * bucketMs
  const indexAt = (event: MouseEvent): number =>
    Math.min(counts.length - 1, Math.max(0, Math.floor(event.offsetX / barWidth)))
  const total = counts.reduce((sum, count) => sum + count, 0)
  return (
    <Plot
      box={box}
      height={HEIGHT}
      className="plot strip"
      label={`${integerText(total)} records since ${dayText(startAtMs, endAtMs, zone.value)}`}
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
        axisLabels(startAtMs, endAtMs, box.width)
      ) : (
        <text class="name" x={Math.min(hoveredIndex * barWidth, box.width - 170)} y={HEIGHT - 2}>
          {`${integerText(counts[hoveredIndex]!)} until ${shortTime(bucketEndMs(hoveredIndex), endAtMs, zone.value)}`}
        </text>
      )}
    </Plot>
  )
}

function axisLabels(startAtMs: number, endAtMs: number, width: number) {
  const showsDatesOnly = endAtMs - startAtMs > 3 * 86_400_000
  const x = (atMs: number): number => ((atMs - startAtMs) / (endAtMs - startAtMs)) * width
  const times = axisTimes(startAtMs, endAtMs, Math.max(1, width / LABEL_WIDTH), zone.value).filter(
    (atMs) => x(atMs) < width - LABEL_WIDTH / 2,
  )
  return (times.length === 0 ? [startAtMs] : times).map((atMs) => (
    <text key={atMs} x={x(atMs)} y={HEIGHT - 2}>
      {(showsDatesOnly ? dayText : shortTime)(atMs, endAtMs, zone.value)}
    </text>
  ))
}
