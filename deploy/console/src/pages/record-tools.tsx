/** Lets the user choose the columns of a list of records, and download the list. */

import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { counted } from '../format/numbers.ts'
import { replaceQuery, route } from '../frame/router.ts'
import type { Column } from '../records/columns.ts'

/** The paths that the address chooses; null for the automatic choice. */
export function chosenPaths(): readonly string[] | null {
  return route.value.query.get('columns')?.split('\n') ?? null
}

export interface RecordToolsProps {
  readonly topic: string
  readonly records: readonly ApiRecord[]
  readonly allColumns: readonly Column[]
  readonly columns: readonly Column[]
}

export function RecordTools({ topic, records, allColumns, columns }: RecordToolsProps) {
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
      <button type="button" class="quiet" disabled={records.length === 0} onClick={() => download(topic, records)}>
        {`Download the ${counted(records.length, 'listed record')}`}
      </button>
    </div>
  )
}

/** A long value is truncated in a list, and its record then has `valueBytes`. */
function download(topic: string, records: readonly ApiRecord[]): void {
  const lines = records.map((record) => `${JSON.stringify(record)}\n`)
  const href = URL.createObjectURL(new Blob(lines, { type: 'application/x-ndjson' }))
  Object.assign(document.createElement('a'), { href, download: `${topic}.jsonl` }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
