/** Determines which records of its topics a query needs. */
import { type Engine, quoteName } from '../engine.ts'
import { columnPathOf, findPureFunctions, isConstant, isRowWise, TIME_KEYWORDS } from './expressions.ts'
import type { TableReference } from './references.ts'
import { EVERYTHING, intersection, type Region, type Selection, selectionOf, UNBOUNDED, union } from './selection.ts'
import { allNodes, type SyntaxNode, selectText } from './syntax-tree.ts'

interface ConditionContext {
  readonly engine: Engine
  /** In lower case: the name that qualifies the topic's columns. */
  readonly alias: string
  readonly isConstant: (expression: SyntaxNode) => boolean
}

/** An expression that can be bounded. `date` is `_timestamp::DATE`. */
type Subject = 'partition' | 'offset' | 'timeMs' | 'date'
type Operator = '=' | '<' | '<=' | '>' | '>='

/** The subject's least value that can be `>=` a constant, and its greatest that can be `<=` it. */
interface Bound {
  readonly least: number
  readonly greatest: number
  /** Whether both are the constant itself, so that a strict comparison excludes them. */
  readonly isExact: boolean
}

const COLUMNS: readonly (readonly [string, Subject])[] = [
  ['_partition', 'partition'],
  ['_offset', 'offset'],
  ['_timestamp', 'timeMs'],
]
/** The operator, and its equivalent with the operands swapped. */
const COMPARISONS: Readonly<Record<string, readonly [Operator, Operator]>> = {
  COMPARE_EQUAL: ['=', '='],
  COMPARE_LESSTHAN: ['<', '>'],
  COMPARE_LESSTHANOREQUALTO: ['<=', '>='],
  COMPARE_GREATERTHAN: ['>', '<'],
  COMPARE_GREATERTHANOREQUALTO: ['>=', '<='],
}
/** FLOAT is missing, because a comparison with it rounds the column. */
const NUMBER_TYPE = /^(U?(TINY|SMALL|BIG|HUGE)INT|U?INTEGER|DOUBLE|DECIMAL\(.*)$/
const TIME_TYPE = /^(TIMESTAMP|TIMESTAMP WITH TIME ZONE|DATE|VARCHAR)$/
const DAY_MS = 86_400_000
/** Covers changes of the time zone's offset around a date. */
const DATE_MARGIN_MS = 3 * 3_600_000
const LIST_LENGTH_MAX = 1000

/** These table functions read tables whose names are not in the syntax tree. */
const INDIRECT_FUNCTIONS = /^(query|query_table|json_execute_serialized_sql|histogram|histogram_values)$/i

export function hasIndirectReferences(query: SyntaxNode): boolean {
  return allNodes(query).some(
    (node) =>
      node.type === 'TABLE_FUNCTION' &&
      allNodes(node).some((each) => INDIRECT_FUNCTIONS.test(each.function_name ?? '')),
  )
}

/** The query must run in the same transaction as these methods, so that `now()` has the same value. */
export class Pruning {
  /** The keywords that were taken for constants. The selections are invalid if the topic has such a column. */
  readonly keywords: readonly string[]
  readonly #engine: Engine
  readonly #query: SyntaxNode

  constructor(engine: Engine, query: SyntaxNode, references: readonly TableReference[]) {
    this.#engine = engine
    this.#query = query
    this.keywords = references.length === 1 ? unshadowedKeywords(query) : []
  }

  /**
   * Errors: QUERY_FAILED if a constant cannot be evaluated.
   * @param references all references to one topic.
   */
  async selectionOf(references: readonly TableReference[]): Promise<Selection> {
    const selections: Selection[] = []
    for (const { alias, conditions } of references.filter(({ isDescribed }) => !isDescribed)) {
      let selection = EVERYTHING
      for (const condition of conditions) {
        const functions = await findPureFunctions(this.#engine)
        const context = {
          engine: this.#engine,
          alias,
          isConstant: (expression: SyntaxNode) => isConstant(expression, functions, this.keywords),
        }
        selection = intersection(selection, await selectionWhere(condition, context))
      }
      selections.push(selection)
    }
    return union(selections)
  }

  /**
   * Returns the query's LIMIT if it only filters and projects the rows of one table. Any part of the table that yields
   * that many rows then gives a valid result. Otherwise returns null.
   */
  async plainLimit(): Promise<number | null> {
    const query = this.#query
    const [modifier, ...otherModifiers] = query.modifiers ?? []
    const limit = modifier?.type === 'LIMIT_MODIFIER' ? modifier.limit?.value?.value : null
    if (query.type !== 'SELECT_NODE' || typeof limit !== 'number' || otherModifiers.length > 0) return null
    const { from_table: table, group_sets, aggregate_handling, having, qualify, sample, cte_map } = query
    if (table!.type !== 'BASE_TABLE' || table!.sample || sample || cte_map!.map.length > 0) return null
    if (group_sets!.length > 0 || aggregate_handling !== 'STANDARD_HANDLING' || having || qualify) return null
    // A constant with a fraction is stored as a scaled integer.
    if (!JSON.stringify(modifier!.limit).includes('"INTEGER"')) return null
    return isRowWise(query, await findPureFunctions(this.#engine)) ? limit : null
  }
}

/** Returns the time keywords that the query uses, unless something other than its table may define such a column. */
function unshadowedKeywords(query: SyntaxNode): string[] {
  const nodes = allNodes(query)
  if (nodes.some(({ type }) => type === 'TABLE_FUNCTION')) return []
  if (nodes.filter(({ type }) => type === 'BASE_TABLE').length > 1) return []
  const rest = JSON.stringify(query, (key, value: unknown) => (key === 'column_names' ? null : value)).toLowerCase()
  return TIME_KEYWORDS.filter(
    (keyword) => !rest.includes(keyword) && nodes.some((node) => columnPathOf(node) === keyword),
  )
}

/**
 * Converts a condition to a selection that contains every record for which the condition can be true. A part that is
 * not understood selects everything.
 * Errors: QUERY_FAILED if a constant cannot be evaluated.
 */
async function selectionWhere(condition: SyntaxNode, context: ConditionContext): Promise<Selection> {
  const { type, children = [], left, right } = condition
  if (type === 'CONJUNCTION_AND' || type === 'CONJUNCTION_OR') {
    const parts: Selection[] = []
    for (const child of children) parts.push(await selectionWhere(child, context))
    return type === 'CONJUNCTION_OR' ? union(parts) : parts.reduce(intersection)
  }
  if (type === 'COMPARE_BETWEEN') {
    const parts = await compare(condition.input!, ['>=', '<='], [condition.lower!, condition.upper!], context)
    return parts.reduce(intersection)
  }
  if (type === 'COMPARE_IN' && children.length <= LIST_LENGTH_MAX) {
    const [input, ...values] = children
    return union(await compare(input!, Array<Operator>(values.length).fill('='), values, context))
  }
  const operators = COMPARISONS[String(type)]
  if (operators === undefined || condition.class !== 'COMPARISON') return EVERYTHING
  const isSwapped = subjectOf(left!, context.alias) === null
  const [input, value] = isSwapped ? [right!, left!] : [left!, right!]
  return union(await compare(input, [operators[isSwapped ? 1 : 0]], [value], context))
}

/** Returns a selection for each value. DuckDB converts all values to one type, so all must be understood. */
async function compare(
  input: SyntaxNode,
  operators: readonly Operator[],
  values: readonly SyntaxNode[],
  { engine, alias, isConstant }: ConditionContext,
): Promise<Selection[]> {
  const subject = subjectOf(input, alias)
  if (subject === null || !values.every(isConstant)) return [EVERYTHING]
  const bounds = await evaluate(engine, subject, values)
  if (bounds === null) return [EVERYTHING]
  const dimension: keyof Region = subject === 'date' ? 'timeMs' : subject
  return bounds.map(({ least, greatest, isExact }, index) => {
    const operator = operators[index]!
    const step = isExact && (operator === '<' || operator === '>') ? 1 : 0
    const first = operator.startsWith('<') ? UNBOUNDED[0] : least + step
    const last = operator.startsWith('>') ? UNBOUNDED[1] : greatest - step
    return selectionOf(dimension, [first, last])
  })
}

/** Every topic has these columns, so an unqualified name that another table also has is an error in any case. */
function subjectOf(expression: SyntaxNode, alias: string): Subject | null {
  if (expression.class === 'CAST' && expression.cast_type!.id === 'DATE') {
    return subjectOf(expression.child!, alias) === 'timeMs' ? 'date' : null
  }
  const path = columnPathOf(expression)
  return COLUMNS.find(([name]) => path === name || path === `${alias}\0${name}`)?.[1] ?? null
}

/** Returns null unless all values are finite and of a type whose comparison with the subject is understood. */
async function evaluate(engine: Engine, subject: Subject, values: readonly SyntaxNode[]): Promise<Bound[] | null> {
  const isTime = subject === 'timeMs' || subject === 'date'
  const names = values.map((_, index) => `v${index}`)
  const query = await selectText(
    engine,
    values.map((value, index) => ({ ...value, alias: names[index]! })),
  )
  const columns = names.map(quoteName).map((name) => {
    const number = isTime ? `epoch_us(TRY_CAST(${name} AS TIMESTAMPTZ))` : `TRY_CAST(${name} AS DOUBLE)`
    return `typeof(${name}), ${name}::VARCHAR, ${number}`
  })
  const [row] = await engine.rows(`SELECT ${columns.join(', ')} FROM (${query})`)
  const bounds = values.map((_, index) => {
    const [type, text, number] = row!.slice(3 * index, 3 * index + 3)
    return number === null ? null : boundOf(subject, String(type), String(text), Number(number))
  })
  return bounds.every((bound) => bound !== null) ? bounds : null
}

/** @param value microseconds if the subject is a time. */
function boundOf(subject: Subject, type: string, text: string, value: number): Bound | null {
  if (!(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) return null
  if (subject === 'partition' || subject === 'offset') {
    if (!NUMBER_TYPE.test(type)) return null
    return { least: Math.floor(value), greatest: Math.ceil(value), isExact: type.includes('INT') }
  }
  if (!TIME_TYPE.test(type)) return null
  const [least, greatest] = [Math.floor(value / 1000), Math.ceil(value / 1000)]
  if (subject === 'timeMs') return { least, greatest, isExact: value % 1000 === 0 }
  if (!/^\d{4}-\d\d-\d\d$/.test(text)) return null
  return { least: least - DATE_MARGIN_MS, greatest: greatest + DAY_MS + DATE_MARGIN_MS, isExact: false }
}
