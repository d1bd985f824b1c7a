/** The list of the topics' Iceberg tables. */
import type { Table } from '@stratalog/proto/http-api'
import { isRestricted } from '../../api/session.ts'
import { useApi } from '../../api/source.ts'
import { counted, integerOrUnknown, integerText } from '../../format/numbers.ts'
import { tablePageUrl } from '../../frame/router.ts'
import { Bytes, Duration, PageHead } from '../../parts/basics.tsx'
import { filterText, matcher } from '../../parts/filter-input.tsx'
import { NoneVisible } from '../../parts/none-visible.tsx'
import { Section } from '../../parts/section.tsx'
import { CliCommand } from '../../parts/shell.tsx'
import { column, type TableColumn } from '../../parts/table.tsx'
import { FilteredTable } from '../../parts/virtual-table.tsx'
import { TableState, toneOf } from './table-state.tsx'

/** `kind` holds CSS classes. As the screen narrows, `p3` columns are hidden first, then `p2` columns. */
const COLUMNS: readonly TableColumn<Table>[] = [
  column('Topic', '', ({ topic }) => <a href={tablePageUrl(topic)}>{topic}</a>),
  column('State', '', (table) => <TableState table={table} />),
  column('Behind', 'num', ({ stalenessMs }) => <Duration ms={stalenessMs} />),
  column('Lag', 'num p3', ({ lagRecords }) => integerOrUnknown(lagRecords)),
  column('Rows', 'num p2', ({ contents }) => integerOrUnknown(contents?.rowCount)),
  column('Size', 'num p2', ({ contents }) => <Bytes value={contents?.sizeBytes} />),
  column('Writer', 'p2', ({ writerName }) => writerName ?? <span class="warn-text">none</span>),
]

export function Tables() {
  const source = useApi('listTables', {})
  const tables = source.data.value?.tables ?? []
  const troubledCount = tables.filter((table) => toneOf(table) !== null).length
  return (
    <>
      <PageHead title="Tables">
        {tables.length > 0 && (
          <p class="sum">
            {counted(tables.length, isRestricted() ? 'visible table' : 'table')}
            {troubledCount > 0 && `, ${integerText(troubledCount)} with a problem`}
          </p>
        )}
      </PageHead>
      <Section source={source} rows={12}>
        {() => (tables.length === 0 ? <NoTables /> : <FilteredTables tables={tables} />)}
      </Section>
    </>
  )
}

function NoTables() {
  if (isRestricted()) return <NoneVisible items="tables" resource="topic" />
  return (
    <div class="empty">
      <p>
        No tables yet. A table is a copy of a topic in the Apache Iceberg format, for engines such as DuckDB and Spark.
        Give a topic a location, which is a directory or an S3 URL:
      </p>
      <CliCommand words={['topic', 'alter', 'TOPIC', '--set', 'table.location=/srv/lake/{topic}']} />
      <p>A writer fills the table and keeps it current. A development cluster has one; otherwise start it with:</p>
      <CliCommand words={['table', 'run']} />
    </div>
  )
}

function FilteredTables({ tables }: { readonly tables: readonly Table[] }) {
  const matches = matcher(filterText())
  const rows = tables.filter(({ topic, state, writerName }) => matches(`${topic} ${state} ${writerName ?? ''}`))
  return (
    <FilteredTable
      noun="table"
      filterBy="topic, state or writer"
      label="Tables"
      className="iceberg-tables"
      columns={COLUMNS}
      items={rows}
      keyOf={({ topic }) => topic}
    />
  )
}
