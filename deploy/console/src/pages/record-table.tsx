/** Records as rows: their JSON fields as columns, or their values as text. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { stringOf } from '@stratalog/proto/json-text'
import { useMemo } from 'preact/hooks'
import { applyAtOnce, IncompleteChange } from '../actions/change-failure.tsx'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { counted, integerText, UNKNOWN } from '../format/numbers.ts'
import { printableText } from '../format/printable-text.ts'
import { bothZonesText, longTime } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { navigate, recordPageUrl, replaceQuery, route, withCurrentQuery } from '../frame/router.ts'
import { QuietButton } from '../parts/controls.tsx'
import { headCell } from '../parts/table.tsx'
import { allColumnsOf, type Column, columnsOf } from '../records/columns.ts'
import { recordFields } from '../records/record-fields.ts'
import { csvOf, jsonLinesOf } from '../records/record-files.ts'
import type { RecordPosition } from '../records/record-position.ts'

/** Cell texts are cut to this length, which is more than fits into a row. */
const TEXT_LENGTH_MAX = 400
/**
 * The CSS classes of the field columns, by position. `p2`, `fifth` and `late` hide a column below increasing widths. So
 * the first column is shown even on phones, and the last ones only on wide pages without an open record panel.
 */
const FIELD_CLASSES = ['field', 'field p2', 'field p2', 'field p2', 'field fifth', 'field late', 'field late']

export interface RecordTableProps {
  readonly topic: string
  readonly records: readonly ApiRecord[]
  /** Whether values are shown as text instead of one column per JSON field. */
  readonly isText: boolean
  /** The record that is open in the record panel. */
  readonly openPosition: RecordPosition | null
  /** Whether new records are highlighted. */
  readonly isLive: boolean
}

interface PartProps extends RecordTableProps {
  /** The columns that are shown. */
  readonly columns: readonly Column[]
}

export function RecordTable(props: RecordTableProps) {
  const { topic, records, isText } = props
  const [automatic, allColumns] = useMemo(() => {
    const sample = isText ? [] : records.map(recordFields)
    return [columnsOf(sample), allColumnsOf(sample)]
  }, [records, isText])
  const chosen = chosenPaths()?.flatMap((path) => allColumns.find((column) => column.path === path) ?? [])
  const columns = chosen ?? automatic
  const headings = [
    { name: `Time, ${zone.value}`, kind: 'num' },
    { name: 'Part', kind: 'num p3' },
    { name: 'Offset', kind: 'num' },
    { name: 'Key', kind: 'p2' },
    ...columns.map(({ path, kind }, index) => ({ name: path, kind: fieldClass(kind, index) })),
  ]
  return (
    <>
      <RecordTools {...props} allColumns={allColumns} columns={columns} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable */}
      <section class="scroll" tabIndex={0} aria-label="Records">
        <table class="records">
          <caption class="sr">Records of {topic}</caption>
          <thead>
            <tr>
              {headings.map(headCell)}
              {columns.length === 0 ? headCell({ name: 'Value', kind: 'value' }) : <td class="rest" />}
            </tr>
          </thead>
          <tbody>
            {records.map((record) => (
              <RecordRow key={`${record.partition}@${record.offset}`} {...props} columns={columns} record={record} />
            ))}
          </tbody>
        </table>
      </section>
    </>
  )
}

function fieldClass(kind: Column['kind'], index: number): string {
  return `${kind === 'number' ? 'num ' : ''}${chosenPaths() === null ? FIELD_CLASSES[index] : 'field'}`
}

function RecordRow({ topic, record, columns, openPosition, isLive }: PartProps & { readonly record: ApiRecord }) {
  const { partition, offset, timestamp } = record
  const isOpen = partition === openPosition?.partition && offset === openPosition.offset
  const recordUrl = withCurrentQuery(recordPageUrl(topic, partition, offset))
  const fields = columns.length === 0 ? null : recordFields(record)
  const openRecord = (event: MouseEvent): void => {
    if ((event.target as Element).closest('a') === null && String(getSelection()) === '') navigate(recordUrl)
  }
  return (
    <tr class={`${isOpen ? 'open' : ''} ${isLive ? 'new' : ''}`} onClick={openRecord}>
      <td class="num" title={timestamp === null ? '' : bothZonesText(timestamp)}>
        {timestamp === null ? UNKNOWN : longTime(timestamp, currentTime(), zone.value)}
      </td>
      <td class="num p3">{partition}</td>
      <td class="num">
        <a href={recordUrl}>{integerText(offset)}</a>
      </td>
      <td class="p2 key">
        <code>{keyText(record)}</code>
      </td>
      {fields !== null &&
        columns.map(({ path, kind }, index) => {
          const field = fields.get(path)
          const isTypeMismatch = field === undefined || (field.kind !== kind && field.kind !== 'null')
          const text = field === undefined ? UNKNOWN : printableText(field.text.slice(0, TEXT_LENGTH_MAX))
          return (
            <td key={path} class={`${fieldClass(kind, index)}${isTypeMismatch ? ' odd' : ''}`}>
              {field?.kind === 'string' && !isTypeMismatch
                ? printableText(stringOf(field.text).slice(0, TEXT_LENGTH_MAX))
                : text}
            </td>
          )
        })}
      {fields === null ? (
        <td class="value" colSpan={columns.length + 1}>
          <code>{valueText(record)}</code>
        </td>
      ) : (
        <td class="rest" />
      )}
    </tr>
  )
}

export function keyText({ key, keyBase64 }: ApiRecord): string {
  if (keyBase64 !== undefined) return `base64 ${keyBase64}`
  return key === null || key === undefined ? UNKNOWN : printableText(key)
}

function valueText({ value, valueBase64 }: ApiRecord): string {
  if (valueBase64 !== undefined) return `base64 ${valueBase64.slice(0, TEXT_LENGTH_MAX)}`
  return value === null || value === undefined ? 'tombstone' : printableText(value.slice(0, TEXT_LENGTH_MAX))
}

/** The paths that the address chooses; null for the automatic choice. */
function chosenPaths(): readonly string[] | null {
  return route.value.query.get('columns')?.split('\n') ?? null
}

/** Lets the user choose the columns of a list of records, and download the list. */
function RecordTools({ topic, records, allColumns, columns }: PartProps & { readonly allColumns: readonly Column[] }) {
  const shown = columns.map(({ path }) => path)
  const toggle = (path: string): void => {
    const paths = shown.includes(path) ? shown.filter((each) => each !== path) : [...shown, path]
    replaceQuery({ columns: paths.length === 0 ? null : paths.join('\n') })
  }
  return (
    <div class="record-tools">
      {allColumns.length > 0 && (
        <details>
          <summary>{`Columns: ${columns.length} of ${allColumns.length}`}</summary>
          {allColumns.map(({ path }) => (
            <label key={path}>
              <input type="checkbox" checked={shown.includes(path)} onChange={() => toggle(path)} />
              {path}
            </label>
          ))}
        </details>
      )}
      {(['jsonl', 'csv'] as const).map((format) => (
        <QuietButton
          key={format}
          text={format === 'csv' ? 'As CSV' : `Download the ${counted(records.length, 'listed record')}`}
          disabled={records.length === 0}
          onClick={() => applyAtOnce('The download has failed', download(topic, records, format))}
        />
      ))}
    </div>
  )
}

async function download(topic: string, listed: readonly ApiRecord[], format: 'jsonl' | 'csv'): Promise<void> {
  const records: ApiRecord[] = []
  for (const record of listed) records.push(record.valueBytes === undefined ? record : await wholeRecord(topic, record))
  const allPaths = (): string[] => [...new Set(records.flatMap((record) => [...(recordFields(record)?.keys() ?? [])]))]
  const text = format === 'csv' ? csvOf(records, chosenPaths() ?? allPaths()) : jsonLinesOf(records, chosenPaths())
  const href = URL.createObjectURL(new Blob([text]))
  Object.assign(document.createElement('a'), { href, download: `${topic}.${format}` }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

/** A list has only the start of a long value. */
async function wholeRecord(topic: string, { partition, offset }: ApiRecord): Promise<ApiRecord> {
  const { records } = await callApi('readRecords', { topic, partition, from: String(offset), limit: 1, decode: 'text' })
  if (records[0]?.offset === offset) return records[0]
  throw new IncompleteChange(`The record ${partition}@${offset} has been deleted since it was listed.`)
}
