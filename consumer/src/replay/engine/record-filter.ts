/**
 * Record filters. A record passes if it meets all conditions. Filters are plain JSON, so that they can be sent to
 * worker threads and stored in the checkpoint.
 */
import { isUtf8 } from 'node:buffer'
import {
  checkOptions,
  compareDecimals,
  isDecimal,
  type OptionNames,
  StratalogError,
  timeComparer,
} from '@stratalog/proto'
import { parseVerbatim, rawNumberText, SUPPORTS_RAW_JSON } from '@stratalog/proto/exact-json'
import type { LogRecord } from '@stratalog/proto/records'
import { type DataType, toJsonText } from '@stratalog/registry'
import type { ReplayFilter } from '../read-options.ts'
import { type DataPath, dataPath, resolvedPath } from '../schemas/data-path.ts'
import {
  addressesEnvelope,
  branchOf,
  type DecodedPart,
  isDecoded,
  isNullEnvelope,
  NO_DECODER,
  type PartDecoder,
  partTextOf,
  rowJsonOf,
  rowTypeOf,
  rowValueOf,
} from '../schemas/decoded-part.ts'
import { schemaIdOf } from '../schemas/row-types.ts'
import { fieldAt } from '../sinks/field-path.ts'

/** The operator of a condition. With `~`, the operand is a regular expression that may match anywhere in the text. */
export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>=' | '~'

/** A condition on a field of a JSON value. */
export interface WhereCondition {
  /** Field names, outermost first; list items are selected by index. */
  readonly path: readonly string[]
  readonly comparison: Comparison
  /**
   * Numbers are compared as numbers and strings as strings; a value of another type does not match. An integer beyond
   * 2^53 is given as a string of digits, because a JSON number would lose precision. Dates and times of decoded
   * records are compared by value.
   */
  readonly operand: string | number | boolean | null | { readonly integer: string }
  /** All digits of a numeric operand that a double cannot hold. Decoded records are compared with these. */
  readonly decimal?: string | undefined
}

/** A header that a record must have. If `value` is set, a header of that name must also have that value. */
export interface HeaderCondition {
  readonly name: string
  readonly value?: string | undefined
}

export interface RecordFilter {
  /** Minimum timestamp (inclusive), in ms since 1970. */
  readonly fromTimestampMs?: number | undefined
  /** Maximum timestamp (exclusive). */
  readonly toTimestampMs?: number | undefined
  /** The key must be one of these strings. A key with a schema is compared as its decoded string, or else as JSON. */
  readonly keys?: readonly string[] | undefined
  /** The key, as text, matches this regular expression somewhere. */
  readonly keyPattern?: string | undefined
  readonly headers?: readonly HeaderCondition[] | undefined
  /** Conditions on JSON values and on values with a schema. Any other value matches none of them. */
  readonly where?: readonly WhereCondition[] | undefined
  /** Alternatives, of which at least one must hold, with all of its conditions. */
  readonly whereAny?: readonly (readonly WhereCondition[])[] | undefined
}

const FILTER_OPTION_NAMES: OptionNames<RecordFilter> = {
  fromTimestampMs: true,
  toTimestampMs: true,
  keys: 'list',
  keyPattern: true,
  headers: 'list',
  where: 'list',
  whereAny: 'list',
}
const HEADER_OPTION_NAMES: OptionNames<HeaderCondition> = { name: true, value: true }
const WHERE_OPTION_NAMES: OptionNames<WhereCondition> = { path: 'list', comparison: true, operand: true, decimal: true }

const WHERE_SYNTAX = /^\s*([^\s=!<>~]+)\s*(<=|>=|!=|=|<|>|~)\s*(.*?)\s*$/s

/**
 * Parses a condition of the form `FIELD=VALUE`. The operator may also be `!=`, `<`, `<=`, `>`, `>=`, or `~` for a
 * regular expression. FIELD may be a nested field, such as `a.b`. VALUE is parsed as JSON if possible (`5`, `true`,
 * `null`, `"5"`), and is text otherwise.
 *
 * Errors: INVALID_REQUEST.
 */
export function parseWhere(text: string): WhereCondition {
  const [, path = '', comparison = '', value = ''] = WHERE_SYNTAX.exec(text) ?? []
  if (path === '' || path.split('.').includes('')) {
    throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(text)} is not a valid condition`, {
      hint: 'Write FIELD=VALUE, such as origin=SEA, delay>=60 or address.city~^San.',
    })
  }
  const operand = comparison === '~' ? value : operandOf(value)
  const isRounded = typeof operand === 'number' && compareDecimals(String(operand), value) !== 0
  return {
    path: path.split('.'),
    comparison: comparison as Comparison,
    operand,
    ...(isRounded ? { decimal: value } : {}),
  }
}

/** Tracks which fields of the `where` conditions no record has had so far, so that misspellings can be reported. */
export interface WhereFindings {
  /** Paths that none of the examined records has; undefined before the first record. */
  absentFields: readonly string[] | undefined
  /** Paths at which none of them has a value of the type that its condition compares. */
  incomparableFields?: readonly string[]
  /** Paths at which a record has a number as text, which its numeric condition does not compare. */
  numericTextFields?: readonly string[]
}

/**
 * Compiles a filter into a predicate.
 * @param findings is updated as records are tested.
 * Errors: INVALID_CONFIG for unknown names; INVALID_REQUEST for invalid conditions.
 */
export function toReplayFilter(
  filter: RecordFilter | undefined,
  findings: WhereFindings = { absentFields: undefined },
  decoder: PartDecoder = NO_DECODER,
): ReplayFilter | undefined {
  if (filter === undefined) return undefined
  checkFilter(filter)
  const tests = [
    keyTest(filter, decoder),
    headerTest(filter.headers ?? []),
    whereTest(filter, findings, decoder),
  ].filter((test) => test !== null)
  const { fromTimestampMs, toTimestampMs } = filter
  if (tests.length === 0 && fromTimestampMs === undefined && toTimestampMs === undefined) return undefined
  return {
    ...(fromTimestampMs === undefined ? {} : { fromTimestampMs }),
    ...(toTimestampMs === undefined ? {} : { toTimestampMs }),
    ...(tests.length === 0 ? {} : { where: (record: LogRecord) => tests.every((test) => test(record)) }),
  }
}

/** Whether the filter has conditions on keys or values, which may need their schemas. */
export function needsSchemas(filter: RecordFilter = {}): boolean {
  return filter.keys !== undefined || filter.keyPattern !== undefined || namesFields(filter)
}

/** Whether the filter or the output names fields, which other versions of a schema may have under other names. */
export function namesFields(filter: RecordFilter = {}, hasChosenFields = false): boolean {
  return hasChosenFields || conditionsOf(filter).length > 0
}

/** Omits what applies only to decoded records, which the checkpoints of releases that did not decode lack. */
export function withoutDecimals(filter: RecordFilter): RecordFilter {
  return { ...filter, where: filter.where?.map(({ decimal: _, ...condition }) => condition) }
}

type Test = (record: LogRecord) => boolean
type ValueTest = (value: unknown) => boolean

function conditionsOf({ where = [], whereAny = [] }: RecordFilter): WhereCondition[] {
  return [...where, ...whereAny.flat()]
}

function checkFilter(filter: RecordFilter): void {
  checkOptions('filter of replay', filter, FILTER_OPTION_NAMES)
  for (const name of ['keys', 'headers', 'where', 'whereAny'] as const) {
    if (filter[name] === undefined || Array.isArray(filter[name])) continue
    throw new StratalogError('INVALID_REQUEST', `filter.${name} is ${JSON.stringify(filter[name])}; it must be a list`)
  }
  for (const condition of filter.headers ?? []) checkOptions('a header of the filter', condition, HEADER_OPTION_NAMES)
  if (filter.whereAny?.length === 0 || filter.whereAny?.some((each) => !Array.isArray(each)))
    throw new StratalogError('INVALID_REQUEST', 'filter.whereAny must have at least one list of conditions')
  for (const condition of conditionsOf(filter)) {
    checkOptions('a condition of the filter', condition, WHERE_OPTION_NAMES)
    const { path, comparison, decimal = '0' } = condition
    const isComparison = comparison === '~' || Object.hasOwn(ORDER_TESTS, comparison)
    if (Array.isArray(path) && isComparison && typeof decimal === 'string' && isDecimal(decimal)) continue
    throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(condition)} is not a valid condition`, {
      hint: "Create it from a string with parseWhere, such as parseWhere('delay>=60').",
    })
  }
}

function operandOf(text: string): WhereCondition['operand'] {
  try {
    const value: unknown = JSON.parse(text)
    if (typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(text)) return { integer: text }
    if (value === null || typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
      return value
  } catch {
    // Not JSON, so treat it as unquoted text.
  }
  return text
}

function keyTest({ keys, keyPattern }: RecordFilter, decoder: PartDecoder): Test | null {
  if (keys === undefined && keyPattern === undefined) return null
  const wanted = keys === undefined ? null : new Set(keys)
  const pattern = keyPattern === undefined ? null : patternOf(keyPattern)
  const matches = (text: string | null): boolean =>
    text !== null && (wanted === null || wanted.has(text)) && (pattern === null || pattern.test(text))
  return (record) => {
    const { key } = record
    const decoded = decoder.decode(record, 'key', true, key)
    if (!isDecoded(decoded)) return matches(textOf(key))
    // A Kafka Connect envelope is text, so it also matches as a whole.
    const texts = [partTextOf(decoded), partTextOf(decoded, 'comparable')]
    return texts.some(matches) || (decoded.registered === null && matches(textOf(key)))
  }
}

function textOf(bytes: Buffer | null): string | null {
  return bytes === null || !isUtf8(bytes) ? null : bytes.toString('utf8')
}

function headerTest(conditions: readonly HeaderCondition[]): Test | null {
  if (conditions.length === 0) return null
  return ({ headers }) =>
    conditions.every(({ name, value }) =>
      headers.some(
        (header) => header.key === name && (value === undefined || header.value?.toString('utf8') === value),
      ),
    )
}

function whereTest(filter: RecordFilter, findings: WhereFindings, decoder: PartDecoder): Test | null {
  const conditions = conditionsOf(filter)
  if (conditions.length === 0) return null
  const tests = conditions.map((condition) => {
    const { path, comparison, operand } = condition
    const plain = comparer(comparison, operand)
    const decoded = decodedComparer(condition, plain)
    const matches = (forms: readonly unknown[]): boolean =>
      comparison === '!=' ? forms.length > 0 && forms.every(decoded) : forms.some(decoded)
    return { path, plain, matches, formsOf: decodedForms(path, comparison === '=' || comparison === '!=', decoder) }
  })
  const alternatives = (filter.whereAny ?? [[]]).map((each) =>
    [...(filter.where ?? []), ...each].map((condition) => conditions.indexOf(condition)),
  )
  const holds = (test: (index: number) => boolean): boolean => alternatives.some((indexes) => indexes.every(test))
  const observe = fieldObserver(conditions, findings)
  const withEnvelope = !conditions.some(({ path }) => addressesEnvelope(path))
  return (record) => {
    const { value } = record
    const decoded = decoder.decode(record, 'value', withEnvelope, value)
    if (findings.absentFields === undefined) observe(() => [])
    if (isNullEnvelope(decoded)) return false
    try {
      if (isDecoded(decoded)) {
        const forms = tests.map(({ formsOf }) => formsOf(decoded))
        observe((index) => forms[index]!)
        return holds((index) => tests[index]!.matches(forms[index]!))
      }
      const text = textOf(value)
      if (text === null) return false
      const parsed = parseVerbatim(text)
      observe((index) => [fieldAt(parsed, tests[index]!.path)])
      return holds((index) => tests[index]!.plain(fieldAt(parsed, tests[index]!.path)))
    } catch {
      return false
    }
  }
}

/** Returns a function that updates the findings with the values of each condition's field in one record. */
function fieldObserver(
  conditions: readonly WhereCondition[],
  findings: WhereFindings,
): (valuesOf: (index: number) => readonly unknown[]) => void {
  const [absent, incomparable] = [new Set(conditions.keys()), new Set(conditions.keys())]
  const namesOf = (indexes: Set<number>): string[] => [
    ...new Set([...indexes].map((at) => conditions[at]!.path.join('.'))),
  ]
  const numeric = [...conditions.keys()].filter((at) => kindOfOperand(conditions[at]!.operand) === 'number')
  const numericText = new Set<number>()
  return (valuesOf) => {
    for (const index of numeric)
      if (!numericText.has(index) && valuesOf(index).some((value) => typeof value === 'string' && isDecimal(value)))
        findings.numericTextFields = namesOf(numericText.add(index))
    const sizeBefore = absent.size + incomparable.size
    for (const index of incomparable) {
      const { operand } = conditions[index]!
      for (const value of valuesOf(index)) {
        if (value !== undefined) absent.delete(index)
        if (value !== undefined && (operand === null || kindOf(value) === kindOfOperand(operand)))
          incomparable.delete(index)
      }
    }
    if (findings.absentFields !== undefined && absent.size + incomparable.size === sizeBefore) return
    findings.absentFields = namesOf(absent)
    findings.incomparableFields = namesOf(incomparable)
  }
}

function kindOf(value: unknown): string {
  return rawNumberText(value) === null ? typeof value : 'number'
}

function kindOfOperand(operand: WhereCondition['operand']): string {
  return typeof operand === 'object' && operand !== null ? 'number' : typeof operand
}

/**
 * Returns a reader for the JSON forms of a decoded record's field; none if the record lacks it.
 * @param withExactForm whether the form that `consume` prints counts too, such as the base64 of bytes.
 */
function decodedForms(
  path: readonly string[],
  withExactForm: boolean,
  decoder: PartDecoder,
): (decoded: DecodedPart) => unknown[] {
  const paths = new WeakMap<DataType, readonly (DataPath | null)[]>()
  const formsIn = (row: DecodedPart): unknown[] => {
    const { type, registered } = row
    if (!paths.has(type)) {
      const versions = { merged: decoder.versionsOf?.(row), schemaId: schemaIdOf(registered?.key) ?? null }
      const [found = null, parent = null] = [path, path.slice(0, -1)].map((each) =>
        dataPath(rowTypeOf(type), each, versions),
      )
      paths.set(type, [found, parent, found && resolvedPath(found)])
    }
    const [found, parent, resolved] = paths.get(type)!
    const struct = rowValueOf(row) ?? {}
    const value = found?.read(struct)
    if (!found || value === undefined || (value === null && parent?.read(struct) === null)) return []
    const styles = withExactForm ? (['comparable', 'plain'] as const) : (['comparable'] as const)
    const texts = styles.map((style) => toJsonText(found.type, value, style))
    if (resolved) texts.push(toJsonText(resolved.type, resolved.read(struct), 'comparable'))
    return texts.map((text) => parseVerbatim(text))
  }
  return (decoded) => {
    if (decoded.type.kind === 'json') {
      const value = fieldAt(parseVerbatim(rowJsonOf(decoded, 'plain')), path)
      return value === undefined ? [] : [value]
    }
    const forms = formsIn(branchOf(decoded))
    return forms.length === 0 && decoded.type.kind === 'union' ? formsIn(decoded) : forms
  }
}

/** Compares the times and numbers of a decoded record by value, and leaves other values to `fallback`. */
function decodedComparer(condition: WhereCondition, fallback: ValueTest): ValueTest {
  const { comparison } = condition
  const orderOf = valueOrder(condition)
  if (comparison === '~' || orderOf === null) return fallback
  const test = ORDER_TESTS[comparison]
  return (value) => {
    const order = orderOf(value)
    return order === null ? fallback(value) : test(order)
  }
}

/** Returns null unless the operand is a time or a number. The function returns null for a value of another kind. */
function valueOrder({ operand, decimal }: WhereCondition): ((value: unknown) => number | null) | null {
  if (typeof operand === 'string') {
    const compareTime = timeComparer(operand)
    return compareTime && ((value) => (typeof value === 'string' ? compareTime(value) : null))
  }
  const wanted = decimal ?? String(typeof operand === 'object' ? operand?.integer : operand)
  // Without raw JSON, the values have already been rounded.
  if (!SUPPORTS_RAW_JSON || !isDecimal(wanted)) return null
  return (value) => {
    const text = typeof value === 'number' ? String(value) : rawNumberText(value)
    return text === null ? null : compareDecimals(text, wanted)
  }
}

function comparer(comparison: Comparison, operand: WhereCondition['operand']): ValueTest {
  if (comparison === '~') {
    const pattern = patternOf(String(operand))
    return (value) => typeof value === 'string' && pattern.test(value)
  }
  if (typeof operand === 'object' && operand !== null && !SUPPORTS_RAW_JSON) {
    throw new StratalogError('INVALID_REQUEST', `this Node version cannot compare all digits of ${operand.integer}`, {
      hint: 'Use Node 22 or later to compare integers beyond 2^53.',
    })
  }
  const wanted = typeof operand === 'object' && operand !== null ? BigInt(operand.integer) : operand
  const test = ORDER_TESTS[comparison]
  if (typeof wanted === 'number' || typeof wanted === 'bigint') {
    return (value) => {
      const number = exactNumberOf(value)
      if (number === null) return comparison === '!=' && value !== undefined
      // Comparing a number with a bigint is exact, but `===` between them is always false.
      return test(number < wanted ? -1 : number > wanted ? 1 : 0)
    }
  }
  if (comparison === '=') return (value) => value === wanted
  if (comparison === '!=') return (value) => value !== undefined && value !== wanted
  return (value) =>
    typeof value === 'string' && typeof wanted === 'string' && test(value < wanted ? -1 : value > wanted ? 1 : 0)
}

/** A number in a form that compares exactly: a bigint for integers beyond 2^53. */
function exactNumberOf(value: unknown): number | bigint | null {
  if (typeof value === 'number') return value
  const text = rawNumberText(value)
  if (text === null) return null
  return /^-?\d+$/.test(text) ? BigInt(text) : Number(text)
}

const ORDER_TESTS: Readonly<Record<Exclude<Comparison, '~'>, (order: number) => boolean>> = {
  '=': (order) => order === 0,
  '!=': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text, 'u')
  } catch (cause) {
    throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(text)} is not a valid regular expression`, { cause })
  }
}
