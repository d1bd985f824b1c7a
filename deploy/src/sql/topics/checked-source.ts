/** Fails a statement before it runs if the rows of one of its topics may be wrong. */
import { UNAVAILABLE_FIELD } from '@stratalog/consumer/tables'
import { pluralize } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import type { Engine } from '../engine.ts'
import type { TopicData, TopicSource } from './topic-data.ts'
import { aliasOf } from './topic-view.ts'

const FATAL_CODES: readonly Warning['code'][] = [
  'INCOMPLETE',
  'RECORDS_MISSING',
  'TABLE_DIVERGED',
  'VALUES_UNAVAILABLE',
]

/** Its reads fail with `INCOMPLETE`. @param allowsIncomplete whether they only have a warning instead. */
export function checkedSource(source: TopicSource, engine: Engine, allowsIncomplete: boolean): TopicSource {
  return {
    ...source,
    async read(topic, request) {
      const data = await source.read(topic, request)
      const warnings = [...data.warnings, ...(await unavailableWarnings(engine, data))]
      const fatal = warnings.find(({ code }) => FATAL_CODES.includes(code))
      if (fatal === undefined || allowsIncomplete || request.selection.length === 0) return { ...data, warnings }
      throw new CommandError('INCOMPLETE', fatal.message, `${fatal.hint}; --allow-incomplete accepts the rows`)
    },
  }
}

async function unavailableWarnings(
  engine: Engine,
  { columns, omitsRows, query, report }: TopicData,
): Promise<Warning[]> {
  const field = columns.fields.find(({ name }) => name === UNAVAILABLE_FIELD)
  if (field === undefined || !omitsRows) return []
  const [counts] = await engine.rowsOutsideTransaction(`SELECT count(${aliasOf(field.id)}) FROM (${query})`)
  const rowCount = Number(counts![0])
  const message = `${report.topic} has nulls in place of large values that Debezium did not send, in ${pluralize(rowCount, 'row')} of those read`
  const hint = 'the column _unavailable names the fields, and a new snapshot of the source table provides them'
  return rowCount === 0 ? [] : [{ code: 'VALUES_UNAVAILABLE', message, hint }]
}
