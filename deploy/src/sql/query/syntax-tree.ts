/** DuckDB's syntax tree of a query, as `json_serialize_sql` returns it. */
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { type Engine, quoteText } from '../engine.ts'

/** A query, a table reference, an expression or a modifier. It lists only the members that the analysis reads. */
export interface SyntaxNode {
  readonly type?: unknown
  readonly alias?: string
  readonly sample?: object | null
  // Queries
  readonly cte_map?: { readonly map: readonly { readonly key: string; readonly value: SyntaxNode }[] }
  readonly select_list?: readonly SyntaxNode[]
  readonly from_table?: SyntaxNode
  readonly where_clause?: SyntaxNode | null
  readonly group_sets?: readonly unknown[]
  readonly aggregate_handling?: string
  readonly having?: SyntaxNode | null
  readonly qualify?: SyntaxNode | null
  readonly modifiers?: readonly SyntaxNode[]
  readonly limit?: SyntaxNode | null
  readonly orders?: readonly { readonly expression: SyntaxNode }[]
  readonly node?: SyntaxNode
  readonly query?: SyntaxNode
  readonly subquery?: SyntaxNode
  readonly aliases?: readonly string[]
  // Table references
  readonly catalog_name?: string
  readonly schema_name?: string
  readonly table_name?: string
  readonly column_name_alias?: readonly string[]
  readonly show_type?: string
  readonly join_type?: string
  readonly ref_type?: string
  readonly using_columns?: readonly string[]
  readonly condition?: SyntaxNode | null
  // Joins and comparisons
  readonly left?: SyntaxNode
  readonly right?: SyntaxNode
  // Expressions
  readonly class?: string
  readonly column_names?: readonly string[]
  readonly function_name?: string
  /** These qualify a function, but are the column of a call such as `name.upper()`. */
  readonly catalog?: string
  readonly schema?: string
  readonly children?: readonly SyntaxNode[]
  readonly child?: SyntaxNode
  readonly order_bys?: SyntaxNode
  readonly index?: number
  readonly lhs?: SyntaxNode
  readonly expr?: SyntaxNode | null
  readonly then_expr?: SyntaxNode
  readonly exclude_list?: readonly unknown[]
  readonly replace_list?: readonly { readonly key: string; readonly value: SyntaxNode }[]
  readonly cast_type?: { readonly id: string }
  readonly input?: SyntaxNode
  readonly lower?: SyntaxNode
  readonly upper?: SyntaxNode
  readonly value?: { readonly value?: unknown }
}

/** Returns null if the text is not a query that DuckDB can serialize. */
export async function parseQuery(engine: Engine, text: string): Promise<SyntaxNode | null> {
  const [row] = await engine.rows(`SELECT json_serialize_sql(${quoteText(text)})`)
  try {
    const { statements } = parseVerbatim(String(row![0])) as { statements?: { node: SyntaxNode }[] }
    return statements?.length === 1 ? statements[0]!.node : null
  } catch {
    // DuckDB writes an infinite constant as `Infinity`, which is not JSON.
    return null
  }
}

/** Returns the text of a query that selects the expressions. */
export async function selectText(engine: Engine, expressions: readonly SyntaxNode[]): Promise<string> {
  const node = { ...(await parseQuery(engine, 'SELECT 1')), select_list: expressions }
  const json = JSON.stringify({ error: false, statements: [{ node, named_param_map: [] }] })
  const [row] = await engine.rows(`SELECT json_deserialize_sql(${quoteText(json)})`)
  return String(row![0])
}

/** Returns the objects directly within a node or a list. */
export function childrenOf(parent: object): SyntaxNode[] {
  return Object.values(parent).flatMap((member: unknown) => {
    if (Array.isArray(member)) return childrenOf(member)
    return isJsonObject(member) ? [member as SyntaxNode] : []
  })
}

/** Returns a node and all objects within it. */
export function allNodes(root: SyntaxNode): SyntaxNode[] {
  const nodes = [root]
  for (const node of nodes) for (const child of childrenOf(node)) nodes.push(child)
  return nodes
}

/** The parts of a name that may refer to a column, or the columns of a join's USING. */
export function columnNamesOf({
  column_names,
  using_columns,
  catalog = '',
  schema = '',
}: SyntaxNode): readonly string[] {
  return column_names ?? using_columns ?? [catalog, schema].filter((name) => name !== '')
}
