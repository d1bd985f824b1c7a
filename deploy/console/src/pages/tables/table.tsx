/** The page of a table: its problems, how to query it, its columns, the lag of its partitions, and its gaps. */
import { formatDuration } from '@stratalog/proto/duration'
import type { TableContents, Table as TableInfo } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { ROOT } from '../../api/root.ts'
import { session } from '../../api/session.ts'
import { useApi } from '../../api/source.ts'
import { bytesText, counted, integerOrUnknown, integerText, percent } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { pageUrl, topicPageUrl } from '../../frame/router.ts'
import { CopyButton, Duration, PageHead, Pairs, SectionHead, StatusMessage, Time } from '../../parts/basics.tsx'
import { ErrorMessage, Section } from '../../parts/section.tsx'
import { CliCommand } from '../../parts/shell.tsx'
import { column, Table, type TableColumn, type TableProps } from '../../parts/table.tsx'
import { duckDbSnippet, pyIcebergSnippet, sqlName } from './snippets.ts'
import { TableState } from './table-state.tsx'

/** `kind` holds CSS classes: `num` aligns right, and `p2` marks columns that narrow pages hide. */
const PARTITION_COLUMNS: readonly TableColumn<TableInfo['partitions'][number]>[] = [
  column('Partition', 'num', ({ partition }) => partition),
  column('Log start', 'num p2', ({ logStartOffset }) => integerOrUnknown(logStartOffset)),
  column('Next offset', 'num', ({ nextOffset }) => integerOrUnknown(nextOffset)),
  column('Log end', 'num', ({ endOffset }) => integerOrUnknown(endOffset)),
  column('Lag', 'num', ({ lagRecords }) => integerOrUnknown(lagRecords)),
]
const GAP_COLUMNS: readonly TableColumn<TableContents['gaps'][number]>[] = [
  column('Partition', 'num', ({ partition }) => partition),
  column('Offsets', '', ({ startOffset, endOffset }) => `${integerText(startOffset)} to ${integerText(endOffset - 1)}`),
  column('Cause', '', ({ cause }) => GAP_CAUSES[cause]),
  column('Found', 'p2', ({ foundAtMs }) => <Time atMs={foundAtMs} />),
]
const FIELD_COLUMNS: readonly TableColumn<TableContents['columns'][number]>[] = [
  column('Name', '', ({ name }) =>
    name === '_partition_id' ? `${name} (in stratalog sql: _partition)` : printableText(name),
  ),
  column('Type', '', ({ type }) => <code>{printableText(type)}</code>),
]
const GAP_CAUSES = {
  deleted: 'deleted before they were read',
  truncated: 'lost by the log and reused',
  compacted: 'tombstones removed before they were read',
}

export function TablePage({ topic }: { readonly topic: string }) {
  const source = useApi('describeTable', { topic })
  const shown = source.data.value
  return (
    <>
      <PageHead title={topic} breadcrumb={<a href={pageUrl(['tables'])}>Tables</a>}>
        <p class="sum facts">
          {shown !== null && <TableState table={shown} />}
          {shown?.contents && <span>{counted(shown.contents.rowCount, 'row')}</span>}
          <a href={topicPageUrl(topic)}>Open the topic</a>
        </p>
      </PageHead>
      <Section source={source} rows={12}>
        {(table) => (
          <>
            <TableProblems table={table} />
            <div class="columns">
              <div>
                {table.contents !== null && <Queries topic={topic} />}
                <TableSection label="Gaps" columns={GAP_COLUMNS} items={table.contents?.gaps.toReversed() ?? []} />
                <TableSection label="Columns" columns={FIELD_COLUMNS} items={table.contents?.columns ?? []} />
                <TableSection label="Partitions" columns={PARTITION_COLUMNS} items={table.partitions} />
              </div>
              <div class="side">
                <Details table={table} />
              </div>
            </div>
          </>
        )}
      </Section>
    </>
  )
}

function TableProblems({ table }: { readonly table: TableInfo }) {
  const { state, error, writerName, stalenessMs, isRetentionAtRisk, retentionRisk, retentionLeftMs } = table
  return (
    <>
      {error !== null && <ErrorMessage error={error} />}
      {table.contents?.divergence && (
        <>
          <StatusMessage tone="bad">
            Rows may be wrong: {printableText(table.contents.divergence.reason)}. Take a new snapshot if Debezium writes
            the topic, and run:
          </StatusMessage>
          <CliCommand words={['table', 'resync', [table.topic]]} />
        </>
      )}
      {isRetentionAtRisk && (
        <StatusMessage tone="bad">
          Records that the table lacks have used {percent(retentionRisk ?? 0)} of the topic's retention
          {retentionLeftMs !== null && `, and are deleted in ${formatDuration(retentionLeftMs)}`}. Raise the retention
          until the table has caught up.
        </StatusMessage>
      )}
      {state === 'stale' && (
        <StatusMessage tone="warn">A record has waited for {formatDuration(stalenessMs ?? 0)}.</StatusMessage>
      )}
      {writerName === null && (
        <>
          <StatusMessage tone="warn">No writer has this table, so it gets no new rows. Start one with:</StatusMessage>
          <CliCommand words={['table', 'run']} />
        </>
      )}
    </>
  )
}

function Queries({ topic }: { readonly topic: string }) {
  const catalogUrl = new URL('iceberg', ROOT).href
  const needsLogin = typeof session.value?.user === 'string'
  return (
    <>
      <SectionHead title="Query" />
      <CliCommand words={['sql', `select * from ${sqlName(topic)} limit 10`]} />
      <Snippet title="DuckDB" text={duckDbSnippet(topic, catalogUrl, needsLogin)} />
      <Snippet title="PyIceberg" text={pyIcebergSnippet(topic, catalogUrl, needsLogin)} />
      <p class="dim">DuckDB and PyIceberg need their own access to the table's location.</p>
    </>
  )
}

function Snippet({ title, text }: { readonly title: string; readonly text: string }) {
  return (
    <>
      <h3>{title}</h3>
      <div class="command">
        <code>{text}</code>
        <CopyButton text={text} />
      </div>
    </>
  )
}

function Details({ table }: { readonly table: TableInfo }) {
  const { location, writerName, writerCount, stalenessMs, lagRecords, commitIntervalMs, contents } = table
  const { mode, envelope, partitionBy, retentionMs, catalog } = table
  const standbys = writerCount > 1 ? `, and ${counted(writerCount - 1, 'standby')}` : ''
  return (
    <>
      <SectionHead title="Details" />
      <Pairs
        pairs={[
          ['Location', location === null ? 'needs Read on the topic' : <code>{location}</code>],
          ['Mode', mode],
          envelope !== 'none' && ['Envelope', envelope],
          partitionBy !== '' && ['Partitioned by', printableText(partitionBy)],
          retentionMs !== -1 && ['Row retention', formatDuration(retentionMs)],
          catalog !== '' && ['Catalog', `${catalog}, ${counted(contents?.catalogLag ?? 0, 'commit')} behind`],
          ['Writer', writerName === null ? 'none' : printableText(writerName) + standbys],
          ['Behind', <Duration ms={stalenessMs} />],
          ['Lag', integerOrUnknown(lagRecords)],
          ['Commit interval', formatDuration(commitIntervalMs)],
          ...(contents === null ? [] : contentPairs(contents, table)),
        ]}
      />
    </>
  )
}

function contentPairs(contents: TableContents, { mode }: TableInfo): (readonly [string, ComponentChildren])[] {
  const count = (value: number, meaning: string): string => (value === 0 ? '0' : `${integerText(value)}, ${meaning}`)
  return [
    ['Last commit', <Time atMs={contents.updatedAtMs} />],
    ['Size', `${bytesText(contents.sizeBytes)} in ${counted(contents.fileCount, 'file')}`],
    ['Snapshots', integerText(contents.snapshotCount)],
    [
      'Rejected rows',
      count(contents.rejectedCount, `${mode === 'upsert' ? 'without a key or ' : ''}with the whole value in _rest`),
    ],
    ['Mismatched rows', count(contents.misfitCount, 'with some fields in _rest')],
    ['Missed offsets', integerText(contents.missedCount)],
  ]
}

/** A section with an HTML table. Renders nothing without rows. */
function TableSection<Item>(props: TableProps<Item>) {
  if (props.items.length === 0) return null
  return (
    <>
      <SectionHead title={props.label} />
      <Table {...props} />
    </>
  )
}
