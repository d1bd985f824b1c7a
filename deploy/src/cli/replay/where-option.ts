/** Reads `--where`: one condition of `parseWhere`, or conditions in the syntax of the console's filters. */
import { parseWhere, type RecordFilter, type WhereCondition } from '@stratalog/consumer'
import { isStratalogError } from '@stratalog/proto'
import { type Condition, conditionsOf, operandWarning, readFilter, type Term } from '@stratalog/proto/filter-text'
import type { Warning } from '../../diagnostics/warning.ts'

/** An operator word or a further condition within a value. */
const SECOND_READING = /\s(?:and|or|&&|\|\|)(?:\s|$)|\s[\w.]+\s*(?:[<>!]?=|[<>])/i

/** Errors: INVALID_REQUEST. */
export function whereFilterOf(texts: readonly string[]): Pick<RecordFilter, 'where' | 'whereAny'> {
  const all = texts.map(alternativesOf)
  const where = all.flatMap((alternatives) => (alternatives.length === 1 ? alternatives[0]! : []))
  const [first, ...others] = all.filter(({ length }) => length > 1)
  if (first === undefined) return { where }
  const combine = (left: WhereCondition[][], right: WhereCondition[][]): WhereCondition[][] =>
    left.flatMap((one) => right.map((other) => [...one, ...other]))
  return { where, whereAny: others.reduce(combine, first) }
}

/** Warns of each text that is read as one literal value, although it may be meant as several conditions or a pattern. */
export function whereWarnings(texts: readonly string[]): Warning[] {
  return texts.flatMap((text) => {
    const term = onlyTermOf(text)
    if (term !== null) return conditionsOf(term).flatMap(conditionWarnings)
    const { path, operand } = parseWhere(text)
    if (typeof operand !== 'string' || !text.trimEnd().endsWith(operand) || !SECOND_READING.test(operand)) return []
    const message = `--where compares the field ${JSON.stringify(path.join('.'))} with the text ${JSON.stringify(operand)}`
    const hint =
      'enclose that text in double quotes if it is meant. Parentheses are not supported, and ~ cannot be joined with and or or: repeat --where instead'
    return [{ code: 'FILTER_AMBIGUOUS', message, hint }]
  })
}

function conditionWarnings(condition: Condition): Warning[] {
  const { name, operand, isQuoted } = condition
  const hasWildcard = !isQuoted && operand.includes('*')
  const message = hasWildcard
    ? `${name} is compared with the text ${JSON.stringify(operand)}, in which * is no wildcard`
    : operandWarning(condition)
  const hint = hasWildcard
    ? `use a regular expression, as in --where '${name}~^PREFIX'`
    : 'enclose that text in double quotes if it is meant'
  return message === null ? [] : [{ code: 'FILTER_AMBIGUOUS', message: `in --where, ${message}`, hint }]
}

function alternativesOf(text: string): WhereCondition[][] {
  const term = onlyTermOf(text)
  if (term?.kind === 'any') return term.alternatives.map((conditions) => conditions.map(whereConditionOf))
  const isOnlyFilterSyntax = /^\s*[^\s=!<>~]+\s*(?:!?==|<>|[=!<>]+\s*')/.test(text)
  return [[term?.kind === 'condition' && isOnlyFilterSyntax ? whereConditionOf(term) : parseWhere(text)]]
}

function onlyTermOf(text: string): Term | null {
  try {
    const { terms } = readFilter(text)
    return terms.length === 1 ? terms[0]! : null
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}

function whereConditionOf({ name, comparison, operand, isQuoted }: Condition): WhereCondition {
  return parseWhere(`${name.replace(/^\./, '')} ${comparison} ${isQuoted ? JSON.stringify(operand) : operand}`)
}
