/** Finds a query's references to tables, each with the conditions that a row must meet to affect the result. */
import { allNodes, childrenOf, columnNamesOf, type SyntaxNode } from './syntax-tree.ts'

export interface TableReference {
  /** As written. It may also be a file, a table that the script has created, or a recursive CTE. */
  readonly name: string
  /** In lower case: the name that qualifies its columns. */
  readonly alias: string
  /** Removing the table's rows that cannot meet all of these leaves the result unchanged. */
  readonly conditions: readonly SyntaxNode[]
  /** Whether only its columns matter, as in `DESCRIBE`. */
  readonly isDescribed: boolean
}

interface Scope {
  /** In lower case. */
  readonly cteNames: ReadonlySet<string>
  readonly isDescribed: boolean
}

/** The qualifiers under which a temporary view is found. */
const OWN_QUALIFIERS = ['', 'main', 'temp', 'memory']
/** Positional and ASOF joins are missing, because their matches depend on the other rows. */
const PLAIN_JOINS = ['REGULAR', 'CROSS']
/** The join types that pass a side's rows on without replacing its columns by nulls. */
const PRESERVING_JOINS = { left: ['INNER', 'LEFT', 'SEMI', 'ANTI'], right: ['INNER', 'RIGHT'] } as const

export function findReferences(query: SyntaxNode): TableReference[] {
  return referencesIn(query, { cteNames: new Set(), isDescribed: false }, [])
}

/**
 * Returns the lower-case names of all columns that a query may read, and some other names. Returns undefined if it may
 * read columns without naming them, or reads `_rest`, which depends on all others.
 */
export function usedColumnsOf(query: SyntaxNode): string[] | undefined {
  const nodes = allNodes(query)
  const lowerCase = (names: readonly string[]): string[] => names.map((name) => name.toLowerCase())
  const names = lowerCase(nodes.flatMap(columnNamesOf))
  const lastNames = lowerCase(nodes.flatMap((node) => columnNamesOf(node).slice(-1)))
  const readsOthers = (node: SyntaxNode): boolean =>
    ['STAR', 'POSITIONAL_REFERENCE', 'SHOW_REF', 'PIVOT'].includes(String(node.type)) ||
    node.ref_type === 'NATURAL' ||
    // The name of a table stands for its whole row.
    (node.type === 'BASE_TABLE' &&
      (node.column_name_alias!.length > 0 || lastNames.includes((node.alias || node.table_name!).toLowerCase())))
  return names.includes('_rest') || nodes.some(readsOthers) ? undefined : [...new Set(names)]
}

/** @param conditions those that apply to the rows of `node`, if it is a table or a join. */
function referencesIn(node: SyntaxNode, outer: Scope, conditions: readonly SyntaxNode[]): TableReference[] {
  if (node.type === 'BASE_TABLE') return tableReference(node, outer, conditions)
  let scope = node.type === 'SHOW_REF' && node.show_type === 'DESCRIBE' ? { ...outer, isDescribed: true } : outer
  const references: TableReference[] = []
  for (const { key, value } of node.cte_map?.map ?? []) {
    references.push(...referencesIn(value, scope, []))
    scope = { ...scope, cteNames: new Set([...scope.cteNames, key.toLowerCase()]) }
  }
  for (const child of childrenOf({ ...node, cte_map: null })) {
    references.push(...referencesIn(child, scope, node.sample ? [] : conditionsFor(child, node, conditions)))
  }
  return references
}

function conditionsFor(child: SyntaxNode, parent: SyntaxNode, inherited: readonly SyntaxNode[]): readonly SyntaxNode[] {
  if (parent.type === 'SELECT_NODE' && child === parent.from_table) {
    return parent.where_clause ? [parent.where_clause] : []
  }
  if (parent.type !== 'JOIN' || !PLAIN_JOINS.includes(parent.ref_type!)) return []
  if (child !== parent.left && child !== parent.right) return []
  if (allNodes(parent).some(mayMergeBuiltInColumn)) return []
  const preserving: readonly string[] = PRESERVING_JOINS[child === parent.left ? 'left' : 'right']
  if (!preserving.includes(parent.join_type!)) return []
  return parent.join_type === 'INNER' && parent.condition ? [...inherited, parent.condition] : inherited
}

/** An unqualified name refers to a merged column, even if another table has a column of that name. */
function mayMergeBuiltInColumn({ ref_type, using_columns = [] }: SyntaxNode): boolean {
  return ref_type === 'NATURAL' || using_columns.some((name) => /^_(partition|offset|timestamp)$/i.test(name))
}

function tableReference(node: SyntaxNode, scope: Scope, conditions: readonly SyntaxNode[]): TableReference[] {
  const name = node.table_name!
  const qualifiers = [node.catalog_name!, node.schema_name!].map((qualifier) => qualifier.toLowerCase())
  if (!qualifiers.every((qualifier) => OWN_QUALIFIERS.includes(qualifier))) return []
  if (qualifiers.join('') === '' && scope.cteNames.has(name.toLowerCase())) return []
  const isPlain = !node.sample && node.column_name_alias!.length === 0
  const alias = (node.alias || name).toLowerCase()
  return [{ name, alias, conditions: isPlain ? conditions : [], isDescribed: scope.isDescribed }]
}
