/** Classifies expressions by what their values depend on. Whatever is not known to be safe is rejected. */
import type { Engine } from '../engine.ts'
import { allNodes, type SyntaxNode } from './syntax-tree.ts'

/** DuckDB parses these as column references, and calls a function only if there is no such column. */
export const TIME_KEYWORDS: readonly string[] = ['current_date', 'current_timestamp', 'localtimestamp']

const PURE_CLASSES = ['CONSTANT', 'CAST', 'OPERATOR', 'COMPARISON', 'CONJUNCTION', 'BETWEEN', 'CASE']
/** The catalog does not tell whether a macro aggregates or is volatile. */
const PURE_MACROS = ['ago', 'date_add', 'nullif']

const pureFunctionsByEngine = new WeakMap<Engine, ReadonlySet<string>>()

/** Returns the names of the scalar functions whose results depend only on their arguments and the transaction. */
export async function findPureFunctions(engine: Engine): Promise<ReadonlySet<string>> {
  const known = pureFunctionsByEngine.get(engine)
  if (known !== undefined) return known
  const rows = await engine.rows(`
    SELECT lower(function_name) FROM duckdb_functions() WHERE function_type != 'table' GROUP BY 1
    HAVING bool_and(function_type = 'scalar' AND stability != 'VOLATILE')`)
  const names = new Set([...rows.map(([name]) => String(name)), ...PURE_MACROS])
  pureFunctionsByEngine.set(engine, names)
  return names
}

/** Whether the expression has one value for each row, which depends on no other row. */
export function isRowWise(expression: SyntaxNode, pureFunctions: ReadonlySet<string>): boolean {
  return allNodes(expression).every(
    (node) => ['COLUMN_REF', 'STAR'].includes(node.class!) || isPure(node, pureFunctions),
  )
}

/** @param keywords those of {@link TIME_KEYWORDS} that cannot be columns. */
export function isConstant(
  expression: SyntaxNode,
  pureFunctions: ReadonlySet<string>,
  keywords: readonly string[],
): boolean {
  return allNodes(expression).every((node) =>
    node.class === 'COLUMN_REF' ? keywords.includes(columnPathOf(node)) : isPure(node, pureFunctions),
  )
}

/** Returns the names of a column reference in lower case, joined by NUL; empty for another expression. */
export function columnPathOf({ column_names = [] }: SyntaxNode): string {
  return column_names.join('\0').toLowerCase()
}

function isPure(node: SyntaxNode, pureFunctions: ReadonlySet<string>): boolean {
  if (node.class === 'FUNCTION') return pureFunctions.has(node.function_name!.toLowerCase())
  return node.class === undefined || PURE_CLASSES.includes(node.class)
}
