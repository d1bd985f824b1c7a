/** Determines which records of its topics a query needs. */
import type { Engine } from '../engine.ts'
import { selectionWhere } from './conditions.ts'
import { columnPathOf, findPureFunctions, isConstant, isRowWise, TIME_KEYWORDS } from './expressions.ts'
import type { TableReference } from './references.ts'
import { EVERYTHING, intersection, type Selection, union } from './selection.ts'
import { allNodes, type SyntaxNode } from './syntax-tree.ts'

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
