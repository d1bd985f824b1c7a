/** The details of one record: its content, how it differs from its neighbours, and which groups have read it. */
import type { Record as ApiRecord, Header, RecordDetails, Stall } from '@stratalog/proto/http-api'
import { stringOf } from '@stratalog/proto/json-text'
import { useMemo, useState } from 'preact/hooks'
import { callApi, urlOf } from '../api/client.ts'
import { usesExternalRegistry } from '../api/session.ts'
import { useApi, useSource } from '../api/source.ts'
import { bytesText, counted, integerText, UNKNOWN } from '../format/numbers.ts'
import { printableText } from '../format/printable-text.ts'
import { dateTime } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { groupPageUrl, pageUrl, recordPageUrl, topicPageUrl, withCurrentQuery } from '../frame/router.ts'
import { Age, CopyButton, joined, Pairs, StatusMessage } from '../parts/basics.tsx'
import { ErrorList, Section } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { type TypeMismatch, typeMismatches } from '../records/columns.ts'
import { recordFields } from '../records/record-fields.ts'
import { keyTerm, type RecordPosition } from '../records/record-position.ts'
import { oldestRecordUrl } from './begin-menu.tsx'
import { keyText } from './record-table.tsx'
import { RecordValue } from './record-value.tsx'

/** The number of records before and after this one with which its field types are compared. */
const NEIGHBOURS_PER_SIDE = 30
const COMPRESSION_NAMES: Readonly<Record<string, string>> = { none: 'not compressed' }

interface RecordPanelProps {
  readonly topic: string
  readonly position: RecordPosition
}

export function RecordPanel({ topic, position: { partition, offset } }: RecordPanelProps) {
  const source = useApi('readRecord', { topic, partition, offset, decode: 'text' })
  const details = source.data.value
  const previousOffset = details === null ? Math.max(0, offset - 1) : details.previousOffset
  const nextOffset = details === null ? offset + 1 : details.nextOffset
  const linkTo = (other: number | null, label: string, arrow: string) =>
    other !== null && (
      <a href={withCurrentQuery(recordPageUrl(topic, partition, other))} aria-label={label}>
        {arrow}
      </a>
    )
  return (
    <aside class="record" aria-label={`Record ${topic} ${partition}@${offset}`}>
      <div class="record-head">
        <h2 tabIndex={-1}>
          Partition {partition}, offset <span class="num">{integerText(offset)}</span>
        </h2>
        <span class="pager">
          {linkTo(previousOffset, 'Record before', '←')}
          {linkTo(nextOffset, 'Record after', '→')}
          <a href={withCurrentQuery(topicPageUrl(topic))}>Close</a>
        </span>
      </div>
      <Section source={source} rows={12}>
        {(data) => <Details topic={topic} details={data} />}
      </Section>
      {source.error.value !== null && details === null && <OldestLink topic={topic} partition={partition} />}
    </aside>
  )
}

/**
 * Links to the partition's oldest record. Shown if a record cannot be loaded, for example after retention deleted it.
 */
function OldestLink({ topic, partition }: { readonly topic: string; readonly partition: number }) {
  const source = useSource(`oldest ${topic} ${partition}`, () => oldestRecordUrl(topic, partition), 0)
  const url = source.data.value
  return url === null ? null : (
    <p>
      <a href={url}>Open the oldest record of partition {partition}</a>
    </p>
  )
}

function Details({ topic, details }: { readonly topic: string; readonly details: RecordDetails }) {
  const { record, batch, groups, problems } = details
  const { partition, offset, timestamp, headers = [] } = record
  const mismatches = useTypeMismatches(topic, record)
  const topicGroups = useApi('listTopicGroups', { topic }).data.value?.groups ?? []
  const stuckGroups = topicGroups.filter(({ stall }) => isStalledAt(stall, topic, record))
  const { recordCount, bytes, compression, leaderEpoch } = batch
  return (
    <>
      {stuckGroups.map(({ group, stall }) => (
        <StatusMessage key={group} tone="bad">
          <a href={groupPageUrl(group)}>{group}</a> has been processing this record for <Age atMs={stall!.sinceAtMs} />.
        </StatusMessage>
      ))}
      <TypeMismatchNotice mismatches={mismatches} />
      <RecordValue
        record={record}
        mismatchedPaths={mismatches.map(({ path }) => path)}
        downloadUrl={urlOf('downloadValue', { topic, partition, offset })}
      />
      <SchemaNote record={record} part="value" />
      <h3>Key</h3>
      <p>
        <code>{keyText(record)}</code>{' '}
        {typeof record.key === 'string' && record.key !== '' && (
          <a href={pageUrl(['topics', topic], { q: keyTerm(filteredKey(record)) })}>All records with this key</a>
        )}
      </p>
      <SchemaNote record={record} part="key" />
      <Pairs title="Headers" pairs={headers.map(headerPair)} />
      <Pairs
        title="Consumer groups"
        pairs={groups.map(({ group, hasRead, committedOffset }) => [
          <a href={groupPageUrl(group)}>{group}</a>,
          stuckGroups.some((each) => each.group === group)
            ? 'processing'
            : readStatusText(hasRead, offset - committedOffset),
        ])}
      />
      <ErrorList errors={problems} />
      <Pairs
        title="Details"
        pairs={[
          ['time', timestamp === null ? UNKNOWN : <RecordTime atMs={timestamp} />],
          [
            'batch',
            `${counted(recordCount, 'record')}, ${bytesText(bytes)}, ${COMPRESSION_NAMES[compression] ?? compression}`,
          ],
          ['leader epoch', leaderEpoch],
        ]}
      />
      <CliCommand
        words={['consume', [topic], '--partition', partition, '--from', offset, '--count', 1, '--format', 'json']}
      />
      <p>
        <CopyButton text={location.href}>Copy link</CopyButton>
      </p>
    </>
  )
}

/** Names the schema with which a key or value was decoded, or the reason why it was not. */
function SchemaNote({ record, part }: { readonly record: ApiRecord; readonly part: 'key' | 'value' }) {
  const id = record[`${part}SchemaId`] ?? record[`${part}SchemaGuid`]
  const error = record[`${part}Error`]
  if (id === undefined) return error === undefined ? null : <p class="dim">Shown as stored: {printableText(error)}.</p>
  return (
    <p class="dim">
      Decoded with {usesExternalRegistry() ? `schema ${id}` : <a href={pageUrl(['registry'], { id })}>schema {id}</a>}{' '}
      {record[`${part}Message`]}
    </p>
  )
}

/** Filters match a key that was decoded to a string without its quotes. */
function filteredKey({ key, keySchemaId, keySchemaGuid }: ApiRecord): string {
  return (keySchemaId ?? keySchemaGuid) !== undefined && key![0] === '"' ? stringOf(key!) : key!
}

function headerPair({ key, value, valueBase64 }: Header) {
  const text = valueBase64 === undefined ? printableText(value ?? 'null') : `base64 ${valueBase64}`
  return [<code>{printableText(key)}</code>, <code>{text}</code>] as const
}

function RecordTime({ atMs }: { readonly atMs: number }) {
  return (
    <span class="num">
      {dateTime(atMs, zone.value)} {zone.value === 'UTC' ? 'UTC' : 'local time'}, <Age atMs={atMs} /> ago
    </span>
  )
}

function isStalledAt(stall: Stall | null, topic: string, { partition, offset }: ApiRecord): boolean {
  return stall?.cause === 'record' && stall.topic === topic && stall.partition === partition && stall.offset === offset
}

function readStatusText(hasRead: boolean, unreadCountBefore: number): string {
  if (hasRead) return 'read'
  return unreadCountBefore === 0
    ? 'not read yet, the next one'
    : `not read yet, ${counted(unreadCountBefore, 'record')} before it`
}

function TypeMismatchNotice({ mismatches }: { readonly mismatches: readonly TypeMismatch[] }) {
  if (mismatches.length === 0) return null
  const texts = mismatches.map(({ path, typeInRecord, typeInNeighbours }) => [
    <code>{path}</code>,
    ` is ${typeInRecord} here, but ${typeInNeighbours} in all neighbouring records`,
  ])
  return (
    <StatusMessage tone="warn" label="Unusual">
      {joined(texts)}.
    </StatusMessage>
  )
}

function useTypeMismatches(topic: string, record: ApiRecord): readonly TypeMismatch[] {
  const [isJsonObject] = useState(() => recordFields(record) !== null)
  const { partition, offset } = record
  const neighbours = useSource(
    `neighbours ${topic} ${partition}@${offset}`,
    async () => {
      if (!isJsonObject) return []
      const from = String(Math.max(0, offset - NEIGHBOURS_PER_SIDE))
      const limit = 2 * NEIGHBOURS_PER_SIDE
      const { records } = await callApi('readRecords', { topic, partition, from, limit, decode: 'text' })
      return records.filter((each) => each.offset !== offset)
    },
    0,
  ).data.value
  return useMemo(() => {
    const fields = recordFields(record)
    const others = (neighbours ?? []).flatMap((each) => recordFields(each) ?? [])
    return fields === null ? [] : typeMismatches(fields, others)
  }, [record, neighbours])
}
