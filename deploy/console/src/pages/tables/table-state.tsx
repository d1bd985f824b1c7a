/** Shows the state of a table. */
import type { Table } from '@stratalog/proto/http-api'
import { SeverityMark, type Tone } from '../../parts/basics.tsx'

/** Null if the table needs no attention. */
export function toneOf({ state, writerName, isRetentionAtRisk }: Table): Tone | null {
  if (state === 'failed' || state === 'diverged' || isRetentionAtRisk) return 'bad'
  return state === 'stale' || writerName === null ? 'warn' : null
}

export function TableState({ table }: { readonly table: Table }) {
  return (
    <span>
      <SeverityMark tone={toneOf(table)} />
      {table.state}
    </span>
  )
}
