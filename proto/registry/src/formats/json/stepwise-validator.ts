/**
 * Calls the library for one level of a value at a time. This allows the verdict for each pair of a schema and a nested
 * value to be memoized, and numbers to be compared exactly.
 *
 * The library has no extension points, so its input is instrumented. It reads a member of the value immediately before
 * it reads the keywords of that member's subschema. A proxy records the member, and the subschema is a probe whose `not`
 * is a getter that computes the verdict.
 */
import { deepCompareStrict, type OutputUnit, type Schema } from '@cfworker/json-schema'
import { Decimal } from '@stratalog/proto/json-text'
import { type ExactCopies, exactText } from './exact-numbers.ts'
import { constraintsOf, LibrarySchemas } from './library-schema.ts'
import type { SchemaNode, ValueKeywords } from './schema-node.ts'
import { type Failure, failuresOf, mostSpecificFailures } from './validation-error.ts'

/** @param limit the keyword's value in the schema. */
type Check = (value: unknown, limit: unknown) => boolean

/** The keywords that compare numbers, for values and schemas that may contain Decimals. */
const EXACT_KEYWORDS: Readonly<Record<string, Check>> = {
  const: deepCompareStrict,
  enum: (value, allowed) => (allowed as unknown[]).some((each) => deepCompareStrict(value, each)),
  uniqueItems: (value, isRequired) => !isRequired || !Array.isArray(value) || hasUniqueItems(value),
  minimum: (value, limit) => !isNumber(value) || compare(value, limit) >= 0,
  maximum: (value, limit) => !isNumber(value) || compare(value, limit) <= 0,
  exclusiveMinimum: (value, limit) => !isNumber(value) || compare(value, limit) > 0,
  exclusiveMaximum: (value, limit) => !isNumber(value) || compare(value, limit) < 0,
  multipleOf: (value, factor) => !isNumber(value) || toDecimal(value).isMultipleOf(toDecimal(factor)),
}

/** The keywords whose subschemas apply to a property or an item. */
const MEMBER_KEYWORDS = new Set([
  'properties',
  'patternProperties',
  'additionalProperties',
  'unevaluatedProperties',
  'prefixItems',
  'items',
  'additionalItems',
  'unevaluatedItems',
  'contains',
])

/** The library's stack frames are large, so deeper levels of a value are validated with a work list. */
const NESTED_CALLS_MAX = 16

/** Results by schema and value. Objects and arrays are compared by identity. */
type Memo<Result> = Map<SchemaNode, Map<unknown, Result>>

export class StepwiseValidator {
  readonly #exactSources: ExactCopies
  readonly #schemas = new LibrarySchemas({
    constraints: (node) => this.#constraints(node),
    subschema: (node, keyword) => this.#subschema(node, keyword),
  })
  /** For each probe, a function that replaces its failure with the causes. */
  readonly #causes = new Map<Schema, (failure: Failure) => readonly Failure[]>()
  readonly #verdicts: Memo<boolean> = new Map()
  readonly #explanations: Memo<readonly Failure[]> = new Map()
  /** The value of the innermost call of the library. */
  #value: unknown
  /** The property or item that the library read last. */
  #member: unknown
  #nestedCalls = 0
  /** While the work list is in use, the verdicts that remain to be computed. The last is the next. */
  #pending: [SchemaNode, unknown][] | null = null
  readonly #recorder: ProxyHandler<object> = {
    get: (container, key) => {
      if (key === 'length' && Array.isArray(container)) return container.length
      this.#member = Reflect.get(container, key)
      return null
    },
  }

  constructor(exactSources: ExactCopies) {
    this.#exactSources = exactSources
  }

  /** Returns the most specific failures; none if the value is valid. The value may contain Decimals. */
  failures(root: SchemaNode, value: unknown): readonly Failure[] {
    // A time limit ends a call without running its `finally` blocks.
    this.#reset()
    try {
      return this.#explain(root, value)
    } finally {
      this.#reset()
    }
  }

  #reset(): void {
    this.#verdicts.clear()
    this.#explanations.clear()
    this.#member = undefined
    this.#pending = null
    this.#nestedCalls = 0
  }

  #isValid(node: SchemaNode, value: unknown): boolean {
    if (typeof value !== 'object' || value === null) return this.#validate(node, value).length === 0
    const known = this.#verdicts.get(node)?.get(value)
    if (known !== undefined) return known
    if (this.#pending !== null) {
      // This verdict is provisional. The enclosing value is validated again when the real one is known.
      this.#pending.push([node, value])
      return true
    }
    if (this.#nestedCalls >= NESTED_CALLS_MAX) this.#validateIteratively(node, value)
    return memoized(this.#verdicts, node, value, () => this.#validate(node, value).length === 0)
  }

  #validateIteratively(root: SchemaNode, rootValue: unknown): void {
    const pending: [SchemaNode, unknown][] = [[root, rootValue]]
    this.#pending = pending
    for (let next = pending.at(-1); next !== undefined; next = pending.at(-1)) {
      const [node, value] = next
      const count = pending.length
      const isValid = this.#verdicts.get(node)?.get(value) ?? this.#validate(node, value).length === 0
      if (pending.length > count) continue
      memoized(this.#verdicts, node, value, () => isValid)
      pending.pop()
    }
    this.#pending = null
  }

  #explain(node: SchemaNode, value: unknown): readonly Failure[] {
    return memoized(this.#explanations, node, value, () => {
      const failures = failuresOf(this.#validate(node, value), value, (unit) => this.#schemas.schemaAt(node, unit))
      return mostSpecificFailures(failures.flatMap((each) => this.#causes.get(each.schema)?.(each) ?? [each]))
    })
  }

  #validate(node: SchemaNode, value: unknown): OutputUnit[] {
    const outer = this.#value
    this.#value = value
    this.#nestedCalls++
    try {
      return this.#schemas.validate(node, this.#instrumented(value))
    } finally {
      this.#value = outer
      this.#nestedCalls--
    }
  }

  #instrumented(value: unknown): unknown {
    // The library checks only the type of a number.
    if (value instanceof Decimal) return value.exponent >= 0 ? 1 : 0.5
    return typeof value === 'object' && value !== null ? new Proxy(value, this.#recorder) : value
  }

  #subschema(node: SchemaNode, keyword: string): Schema | undefined {
    if (keyword === 'propertyNames') return this.#nameProbe(node)
    if (!MEMBER_KEYWORDS.has(keyword)) return undefined
    const target = withoutIndirection(node)
    return this.#probe(
      () => this.#isValid(target, this.#member),
      ({ path, value }) => this.#explain(target, value).map((each) => ({ ...each, path: [...path, ...each.path] })),
    )
  }

  /** The library does not read names through the proxy, but it visits all of them in order. */
  #nameProbe(node: SchemaNode): Schema {
    let names: string[] = []
    let owner: unknown
    return this.#probe(
      () => {
        if (owner !== this.#value || names.length === 0) names = Object.keys(this.#value as object).reverse()
        const name = names.pop()
        owner = names.length === 0 ? undefined : this.#value
        return this.#isValid(node, name)
      },
      ({ path }) => this.#explain(node, path.at(-1)).map((each) => ({ ...each, path, isName: true })),
    )
  }

  #constraints(node: SchemaNode): Schema {
    const source = (this.#exactSources.get(node.source) ?? {}) as Record<string, unknown>
    const exact = Object.keys(EXACT_KEYWORDS).filter((keyword) => keyword in node.keywords && keyword in source)
    const keywords: ValueKeywords = { ...node.keywords, ...Object.fromEntries(exact.map((key) => [key, source[key]])) }
    const schema = constraintsOf({ ...node, keywords })
    const probes: Schema[] = []
    for (const [keyword, check] of Object.entries(EXACT_KEYWORDS)) {
      const limit: unknown = schema[keyword]
      if (limit === undefined) continue
      schema[keyword] = undefined
      const causes = (failure: Failure): Failure[] => [{ ...failure, keyword, schema: { [keyword]: limit } }]
      probes.push(this.#probe(() => check(this.#value, limit), causes))
    }
    if (probes.length > 0) schema.allOf = probes
    return schema
  }

  #probe(isValid: () => boolean, causes: (failure: Failure) => readonly Failure[]): Schema {
    const probe: Schema = Object.defineProperty({}, 'not', { get: () => (isValid() ? undefined : true) })
    this.#causes.set(probe, causes)
    return probe
  }
}

/** Skips schemas that are only a reference, so that all references to one target share its verdicts. */
function withoutIndirection(node: SchemaNode): SchemaNode {
  const { location, source, draft, keywords, ref, ...subschemas } = node
  const isOnlyReference = ref !== undefined && Object.keys({ ...keywords, ...subschemas }).length === 0
  return isOnlyReference ? withoutIndirection(ref) : node
}

function memoized<Result>(memo: Memo<Result>, node: SchemaNode, value: unknown, compute: () => Result): Result {
  const results = memo.get(node) ?? new Map<unknown, Result>()
  memo.set(node, results)
  const result = results.get(value) ?? compute()
  results.set(value, result)
  return result
}

function hasUniqueItems(items: readonly unknown[]): boolean {
  return items.length < 2 || new Set(items.map((item) => exactText(item, true))).size === items.length
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || value instanceof Decimal
}

function compare(value: unknown, limit: unknown): number {
  if (typeof value === 'number' && typeof limit === 'number') return value - limit
  return toDecimal(value).compare(toDecimal(limit))
}

function toDecimal(number: unknown): Decimal {
  return number instanceof Decimal ? number : new Decimal(String(number))
}
