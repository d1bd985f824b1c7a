/** Finds the expressions that a query sorts or compares, to tell whether a column's order affects its result. */
import { allNodes, childrenOf, type SyntaxNode } from './syntax-tree.ts'

const ORDERING_FUNCTION =
  /^(?:(?:list_|array_|arg_?)?(?:min|max)(?:_by|_null|_nulls_last)?|least|greatest|median|quantile(?:_disc)?|(?:list|array)_(?:reverse_)?sort)$/
/** Their result is a number or a boolean, or the user has chosen its type. */
const CONVERTING_CLASSES = ['CAST', 'COMPARISON', 'BETWEEN', 'CONJUNCTION', 'COLLATE']
const CONVERTING =
  /^(?:count|approx_count_distinct|len|length|typeof|hash|(?:try_)?strptime|!?~~\*?|OPERATOR_IS_(?:NOT_)?NULL|COMPARE_(?:NOT_)?IN)$/

export interface ComparedValue {
  readonly expression: SyntaxNode
  /** Whether it is compared with a number, to whose type DuckDB casts it. */
  readonly isBesideNumber: boolean
  /** Set if it is compared with the other operands of this node, and not with its own values in other rows. */
  readonly comparison?: SyntaxNode | undefined
  readonly limits: readonly TextLimit[]
}

/** A string constant in a comparison. The operator gives the result of that comparison, or its negation. */
export interface TextLimit {
  readonly operator: '>' | '>='
  readonly text: string
}

/** Returns the operands of orderings, without those under a cast. An alias counts as the expression that it names. */
export function comparedValues(query: SyntaxNode): ComparedValue[] {
  const nodes = allNodes(query)
  const named = new Map<string, SyntaxNode[]>()
  for (const node of nodes) {
    for (const [name, items] of namesGivenBy(node)) {
      named.set(name.toLowerCase(), [...(named.get(name.toLowerCase()) ?? []), ...items])
    }
  }
  return nodes.flatMap((node) => {
    const operands = operandsOf(node)
    const isBesideNumber = operands.some(({ value }) => typeof value?.value === 'number')
    const comparison = /^(?:COMPARISON|BETWEEN|least|greatest)$/.test(node.function_name ?? node.class!)
      ? node
      : undefined
    const found = new Set(operands)
    const values: ComparedValue[] = []
    for (const expression of found) {
      if (isConverted(expression)) continue
      const source = expression.class === 'STAR' ? sourceQueryOf(expression, nodes) : undefined
      for (const item of source ? resultOf(source) : [])
        if (!item.alias || refersTo(expression, item.alias)) found.add(item)
      if (source) continue
      const name = expression.column_names?.at(-1)?.toLowerCase() ?? ''
      const definitions = (named.get(name) ?? []).filter((each) => !allNodes(each).includes(expression))
      if (!definitions.some((definition) => hidesColumn(definition, node, nodes)))
        values.push({ expression, isBesideNumber, comparison, limits: limitsOf(node) })
      for (const inner of [...definitions, ...innerValuesOf(expression)]) found.add(inner)
    }
    return values
  })
}

function limitsOf({ type, left, right, lower, upper }: SyntaxNode): TextLimit[] {
  const limit = (operand: SyntaxNode | undefined, isStrict: boolean): TextLimit[] =>
    typeof operand?.value?.value === 'string' ? [{ operator: isStrict ? '>' : '>=', text: operand.value.value }] : []
  const isStrict = /(?:GREATERTHAN|LESSTHANOREQUALTO)$/.test(String(type))
  return [...limit(right, isStrict), ...limit(left, !isStrict), ...limit(lower, false), ...limit(upper, true)]
}

/** Whether an expression is a reference to a column or a nested field of this name, or a star that includes it. */
export function refersTo(expression: SyntaxNode, name: string): boolean {
  const isName = (each: unknown): boolean => typeof each === 'string' && each.toLowerCase() === name.toLowerCase()
  if (expression.class !== 'STAR') return [...(expression.column_names ?? []), ...fieldNamesOf(expression)].some(isName)
  return ![...(expression.exclude_list ?? []), ...(expression.replace_list ?? []).map(({ key }) => key)].some(isName)
}

/** Returns the names of an expression such as `a.b`, `a['b']` or `a->'b'->>'c'`; none if it is of another kind. */
export function pathOf(expression: SyntaxNode): string[] {
  if (expression.column_names !== undefined) return [...expression.column_names]
  const [field] = fieldNamesOf(expression)
  const parent = field === undefined ? [] : pathOf(expression.lhs ?? expression.children![0]!)
  if (parent.length === 0) return []
  const steps = field!.replace(/^\$\.?|^\//, '').split(/[./[\]]+/)
  return [...parent, ...steps.filter(Boolean)]
}

function fieldNamesOf({ type, function_name, children, expr }: SyntaxNode): string[] {
  const isExtraction = /^(?:LAMBDA|ARRAY_EXTRACT|STRUCT_EXTRACT|->>|json_extract\w*)$/.test(
    function_name ?? String(type),
  )
  const field = isExtraction ? (expr ?? children?.[1])?.value?.value : undefined
  return field === undefined ? [] : [String(field)]
}

/**
 * Whether an alias takes precedence over a column of its name. In its own query, it does so only in the `ORDER BY`.
 * @param user the node that has the reference as an operand.
 */
function hidesColumn(definition: SyntaxNode, user: SyntaxNode, nodes: readonly SyntaxNode[]): boolean {
  const owner = nodes.find(({ select_list }) => select_list?.some((item) => allNodes(item).includes(definition)))
  return owner !== undefined && (owner === user || !allNodes(owner).includes(user))
}

/** Returns the subquery or CTE whose columns a star selects, if there is one. */
function sourceQueryOf(star: SyntaxNode, nodes: readonly SyntaxNode[]): SyntaxNode | undefined {
  const table = nodes.findLast(({ select_list }) =>
    select_list?.some((item) => allNodes(item).includes(star)),
  )?.from_table
  const cte = nodes.flatMap(({ cte_map }) => cte_map?.map ?? []).find(({ key }) => key === table?.table_name)
  return star.replace_list?.length ? undefined : (table?.subquery ?? cte?.value.query)?.node
}

function operandsOf(node: SyntaxNode): readonly SyntaxNode[] {
  const { type, function_name = '', children = [], modifiers = [] } = node
  if (node.show_type === 'SUMMARY') return resultOf(node.query!)
  if (/^COMPARE_(?:LESS|GREATER)THAN|BETWEEN$/.test(String(type))) return childrenOf(node)
  const orders = [node, node.order_bys ?? {}, ...modifiers].flatMap((each) => each.orders ?? [])
  // The orders of a modifier are found at its owner, which has the select list.
  const keys = (type === 'ORDER_MODIFIER' ? [] : orders).flatMap(({ expression }) => {
    if (expression.class === 'STAR') return resultOf(node)
    const position = expression.index ?? expression.value?.value
    return typeof position === 'number' ? resultOf(node, position - 1) : expression
  })
  if (!ORDERING_FUNCTION.test(function_name)) return keys
  return [...keys, ...(/^arg|_by$/.test(function_name) ? children.slice(1, 2) : children)]
}

/** Returns the expressions of a query's columns, or those that may be at a position. */
function resultOf(query: SyntaxNode, index?: number): SyntaxNode[] {
  if (query.select_list === undefined)
    return [query.left, query.right].flatMap((side) => (side ? resultOf(side, index) : []))
  const starIndex = query.select_list.findIndex((item) => item.class === 'STAR')
  if (index === undefined) return [...query.select_list]
  return query.select_list.slice(starIndex === -1 ? index : Math.min(starIndex, index), index + 1)
}

function namesGivenBy(node: SyntaxNode): (readonly [string, readonly SyntaxNode[]])[] {
  const renamed = (names: readonly string[] = [], query?: SyntaxNode): [string, SyntaxNode[]][] =>
    names.map((name, index) => [name, query === undefined ? [] : resultOf(query.node ?? query, index)])
  return [
    ...(node.class !== undefined && node.alias ? [[node.alias, [node]] as const] : []),
    ...(node.replace_list ?? []).map(({ key, value }) => [key, [value]] as const),
    ...renamed(node.column_name_alias, node.subquery),
    ...renamed(node.aliases, node.query),
  ]
}

function isConverted(node: SyntaxNode): boolean {
  return CONVERTING_CLASSES.includes(node.class!) || CONVERTING.test(node.function_name ?? String(node.type))
}

function innerValuesOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.subquery !== undefined) return resultOf(node.subquery.node!)
  return node.class === 'CASE' ? childrenOf(node).flatMap((child) => child.then_expr ?? child) : (node.children ?? [])
}
