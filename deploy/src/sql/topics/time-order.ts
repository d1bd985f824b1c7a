/** Rejects a statement that compares times as text, if their offsets or formats give that text another order. */
import { REST_FIELD_ID, type TableColumns } from '@stratalog/consumer/tables'
import type { IcebergField } from '@stratalog/iceberg'
import { type Engine, queryFailed, quoteName, quoteText } from '../engine.ts'
import { type ComparedValue, pathOf, refersTo, type TextLimit } from '../query/compared-values.ts'
import type { TopicData } from './topic-data.ts'
import { viewQuery } from './topic-view.ts'

const TIME = /^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d/
/** Times that agree in these have the order of their text. */
const FORMAT = `(length(text), text[11], regexp_extract(text, '([Zz]|[+-][0-9:]+)$'))`

/** Errors: QUERY_FAILED. */
export async function checkTimeOrder(
  engine: Engine,
  topic: string,
  { columns, query }: TopicData,
  compared: readonly Omit<ComparedValue, 'isBesideNumber'>[],
): Promise<void> {
  for (const value of compared) {
    const { comparison, limits } = value
    const operands = comparison ? compared.filter((each) => each.comparison === comparison) : [value]
    if (operands[0] !== value) continue
    const texts = operands.flatMap(({ expression }) =>
      expression.class === 'STAR'
        ? columns.fields.flatMap(({ name }) => (refersTo(expression, name) ? textAt([name], columns) : []))
        : textAt(pathOf(expression), columns),
    )
    for (const group of comparison && texts.length > 0 ? [texts] : texts.map((text) => [text])) {
      const values = `SELECT unnest([${group.join(', ')}]) AS text FROM (${viewQuery(columns, query)})`
      const times = `SELECT text, ${timeOf('text')} AS time, ${FORMAT} AS format FROM (${values}) WHERE regexp_matches(text, '${TIME.source}')`
      const pair = await findMisordered(engine, times, limits)
      if (pair === undefined) continue
      throw queryFailed(
        `${group.join(' or ')} of ${topic} is text, so times such as ${pair.join(' and ')} would not be compared as times`,
        `Write ${group.map((text) => `${text}::timestamptz`).join(' and ')}, or ::text for the order of the text.`,
      )
    }
  }
}

/** Returns two times whose text has another order. The times are sorted only if they have several formats. */
async function findMisordered(
  engine: Engine,
  times: string,
  limits: readonly TextLimit[],
): Promise<readonly unknown[] | undefined> {
  const timeLimits = limits.filter(({ text }) => TIME.test(text))
  for (const { operator, text } of timeLimits) {
    const limit = quoteText(text)
    const differs = `(text ${operator} ${limit}) <> (time ${operator} ${timeOf(limit)})`
    const [pair] = await engine.rows(`SELECT text, ${limit} FROM (${times}) WHERE ${differs} LIMIT 1`)
    if (pair !== undefined) return pair
  }
  if (timeLimits.length > 0) return undefined
  if ((await engine.rows(`SELECT DISTINCT format FROM (${times}) LIMIT 2`)).length < 2) return undefined
  const [pair] = await engine.rows(`
    SELECT lag(text) OVER by_text, text FROM (${times}) WHERE time IS NOT NULL WINDOW by_text AS (ORDER BY text)
    QUALIFY lag(time) OVER by_text >= time AND lag(format) OVER by_text <> format LIMIT 1`)
  return pair
}

function timeOf(text: string): string {
  return `try_cast(upper(${text}) AS TIMESTAMPTZ)`
}

/** Returns the expression for the text at a path, which may begin with a table's name; none if it has another type. */
function textAt(path: readonly string[], { fields, notes }: TableColumns): string[] {
  let siblings: readonly IcebergField[] = fields
  const names: string[] = []
  for (const [index, step] of path.entries()) {
    const field = siblings.find(({ name }) => name.toLowerCase() === step.toLowerCase())
    if (field === undefined) continue
    names.push(quoteName(field.name))
    const { id, type } = field
    const pointer = ['', ...path.slice(index + 1)].join('/')
    if (notes[id]?.json || id === REST_FIELD_ID) return [`(${names.join('.')}->>${quoteText(pointer || '$')})`]
    if (typeof type === 'string' || type.type !== 'struct') return type === 'string' ? [names.join('.')] : []
    siblings = type.fields
  }
  return []
}
