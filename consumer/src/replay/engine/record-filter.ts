/**
 * Record filters. A record passes if it meets all conditions. Filters are plain JSON, so that they can be sent to
 * worker threads and stored in the checkpoint.
 */
import { isUtf8 } from 'node:buffer'
import { checkOptions, compareDecimals, isDecimal, type OptionNames, StratalogError } from '@stratalog/proto'
import { BoundedPattern } from '@stratalog/proto/bounded-pattern'
import {
  type Candidate,
  type ConditionTest,
  candidateFinder,
  candidatesAt,
  candidatesOf,
  conditionTest,
  isJsonContainer,
} from '@stratalog/proto/filter-match'
import { type Condition, parseConditions } from '@stratalog/proto/filter-text'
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

/** The operator of a condition. With `~`, the operand is a regular expression that may match anywhere in the text. */
export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>=' | '~'

/** A condition on a field of a JSON value. */
export interface WhereCondition {
  /** Field names, outermost first; list items are selected by index. */
  readonly path: readonly string[]
  readonly comparison: Comparison
  /**
   * A string matches only strings; other operands also match their text. An integer beyond 2^53 is given as a string
   * of digits, because a JSON number would lose precision. Dates and times are compared by value.
   */
  readonly operand: string | number | boolean | null | { readonly integer: string }
  /** A numeric operand as it was written, if its double would be written differently. */
  readonly decimal?: string | undefined
  /** Whether `*` in a string operand stands for any text. Default false. */
  readonly hasWildcards?: boolean | undefined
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
const WHERE_OPTION_NAMES: OptionNames<WhereCondition> = {
  path: 'list',
  comparison: true,
  operand: true,
  decimal: true,
  hasWildcards: true,
}

const COMPARISONS: readonly Comparison[] = ['=', '!=', '<', '<=', '>', '>=', '~']
const PATTERN_CONDITION = /^\s*([^\s=!<>~]+)\s*~\s*(.*)$/s
const FURTHER_CONDITION = /\s[\w.]+\s*(?:[<>!]?=|[<>~])/

/**
 * Parses one condition of a search, such as `delay>=60` or `city=San*`, or `FIELD~REGEXP`. FIELD may be a nested field,
 * such as `a.b`.
 *
 * Errors: INVALID_REQUEST, also if the text is ambiguous or has several conditions.
 */
export function parseWhere(text: string): WhereCondition {
  const [first, second] = parseTerms(text).flat(2)
  if (second !== undefined) throw invalidCondition(text, 'has several conditions', 'Parse each of them separately.')
  return first!
}

/** Parses texts that must all hold. Each may have several conditions. Errors: INVALID_REQUEST. */
export function whereFilterOf(texts: readonly string[]): Pick<RecordFilter, 'where' | 'whereAny'> {
  const all = texts.flatMap(parseTerms)
  const where = all.flatMap((alternatives) => (alternatives.length === 1 ? alternatives[0]! : []))
  const [first, ...others] = all.filter(({ length }) => length > 1)
  if (first === undefined) return { where }
  const combine = (left: WhereCondition[][], right: WhereCondition[][]): WhereCondition[][] =>
    left.flatMap((one) => right.map((other) => [...one, ...other]))
  return { where, whereAny: others.reduce(combine, first) }
}

/** Returns the alternatives of each term; there is at least one term. */
function parseTerms(text: string): WhereCondition[][][] {
  const [, name, pattern = ''] = PATTERN_CONDITION.exec(text.trimEnd()) ?? []
  if (FURTHER_CONDITION.test(pattern)) {
    const hint = 'A regular expression cannot be joined with other conditions. Write a space in it as \\x20.'
    throw invalidCondition(text, 'is ambiguous', hint)
  }
  const terms: WhereCondition[][][] =
    name === undefined
      ? parseConditions(text).map((term) => term.map((conditions) => conditions.map(whereConditionOf)))
      : [[[{ path: name.split('.'), comparison: '~', operand: pattern }]]]
  if (terms.length > 0 && terms.flat(2).every(({ path }) => !path.includes(''))) return terms
  throw invalidCondition(
    text,
    'is not a valid condition',
    'Write FIELD=VALUE, such as origin=SEA or address.city~^San.',
  )
}

function whereConditionOf({ name, comparison, operand: text, isQuoted }: Condition): WhereCondition {
  const operand = isQuoted ? text : operandOf(text)
  return {
    path: name.replace(/^\./, '').split('.'),
    comparison,
    operand,
    ...(typeof operand === 'number' && String(operand) !== text && { decimal: text }),
    ...(!isQuoted && text.includes('*') && { hasWildcards: true }),
  }
}

function invalidCondition(text: string, problem: string, hint: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', `the filter ${JSON.stringify(text)} ${problem}`, { hint })
}

/** Tracks which fields of the `where` conditions no record has had so far, so that misspellings can be reported. */
export interface WhereFindings {
  /** Paths that none of the examined records has; undefined before the first record. */
  absentFields: readonly string[] | undefined
  /** Paths at which none of them has a value of the type that its condition compares. */
  incomparableFields?: readonly string[]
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

/**
 * Returns the filter as checkpoints store it, without the spelling of its numbers.
 * @param keepsDigits false for the checkpoints of releases that did not decode, which have only doubles.
 */
export function storedFilter(filter: RecordFilter, keepsDigits: boolean): RecordFilter {
  const stored = ({ decimal, ...condition }: WhereCondition): WhereCondition =>
    keepsDigits && decimal !== undefined && compareDecimals(decimal, String(condition.operand)) !== 0
      ? { ...condition, decimal }
      : condition
  return { ...filter, where: filter.where?.map(stored), whereAny: filter.whereAny?.map((each) => each.map(stored)) }
}

type Test = (record: LogRecord) => boolean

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
    if (Array.isArray(path) && COMPARISONS.includes(comparison) && typeof decimal === 'string' && isDecimal(decimal))
      continue
    throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(condition)} is not a valid condition`, {
      hint: "Create it from a string with parseWhere, such as parseWhere('delay>=60').",
    })
  }
}

function operandOf(text: string): WhereCondition['operand'] {
  if (!isDecimal(text) && !['true', 'false', 'null'].includes(text)) return text
  return /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text)) ? { integer: text } : JSON.parse(text)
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
    const { path, comparison } = condition
    const decodedCandidates = decodedReader(path, comparison === '=' || comparison === '!=', decoder)
    return { ...testOf(condition), name: path.join('.'), find: candidateFinder(path.join('.')), decodedCandidates }
  })
  const alternatives = (filter.whereAny ?? [[]]).map((each) =>
    [...(filter.where ?? []), ...each].map((condition) => conditions.indexOf(condition)),
  )
  const holds = (found: readonly Candidate[][]): boolean =>
    alternatives.some((indexes) => indexes.every((index) => tests[index]!.holds(found[index]!)))
  const observe = fieldObserver(tests, findings)
  const withEnvelope = !conditions.some(({ path }) => addressesEnvelope(path))
  return (record) => {
    const { value } = record
    const decoded = decoder.decode(record, 'value', withEnvelope, value)
    if (value === null || isNullEnvelope(decoded)) return false
    let text: string | null = null
    const found = tests.map((test) => {
      const candidates = isDecoded(decoded) ? test.decodedCandidates(decoded) : text === null && test.find(value)
      if (candidates) return candidates
      text ??= value.toString()
      return candidatesAt(text, test.name)
    })
    observe(found)
    return holds(found) && (text === null || isJsonContainer(value, text))
  }
}

function testOf({ comparison, operand, decimal, hasWildcards = false }: WhereCondition): ConditionTest {
  const text = decimal ?? (typeof operand === 'object' && operand !== null ? operand.integer : String(operand))
  if (comparison !== '~')
    return conditionTest({ comparison, operand: text, isQuoted: typeof operand === 'string' && !hasWildcards })
  const pattern = patternOf(text)
  return {
    canCompare: ({ isString }) => isString,
    holds: (candidates) => candidates.some((each) => each.isString && pattern.test(each.text)),
  }
}

/** Returns a function that updates the findings with the values of each condition's field in one record. */
function fieldObserver(
  tests: readonly (ConditionTest & { readonly name: string })[],
  findings: WhereFindings,
): (found: readonly Candidate[][]) => void {
  const [absent, incomparable] = [new Set(tests.keys()), new Set(tests.keys())]
  const namesOf = (indexes: Set<number>): string[] => [...new Set([...indexes].map((at) => tests[at]!.name))]
  return (found) => {
    const sizeBefore = absent.size + incomparable.size
    for (const index of incomparable) {
      if (found[index]!.length > 0) absent.delete(index)
      if (found[index]!.some(tests[index]!.canCompare)) incomparable.delete(index)
    }
    if (findings.absentFields !== undefined && absent.size + incomparable.size === sizeBefore) return
    findings.absentFields = namesOf(absent)
    findings.incomparableFields = namesOf(incomparable)
  }
}

/**
 * Returns a reader for the JSON forms of a decoded record's field; none if the record lacks it.
 * @param withExactForm whether the form that `consume` prints counts too, such as the base64 of bytes.
 */
function decodedReader(
  path: readonly string[],
  withExactForm: boolean,
  decoder: PartDecoder,
): (decoded: DecodedPart) => Candidate[] {
  const name = path.join('.')
  const styles = withExactForm ? (['comparable', 'plain'] as const) : (['comparable'] as const)
  const paths = new WeakMap<DataType, readonly (DataPath | null)[]>()
  const formsIn = (row: DecodedPart): Candidate[] => {
    const { type, registered } = row
    if (!paths.has(type)) {
      const versions = { merged: decoder.versionsOf?.(row), schemaId: schemaIdOf(registered?.key) ?? null }
      const [found = null, parent = null] = [path, path.slice(0, -1)].map((each) =>
        dataPath(rowTypeOf(type), each, versions),
      )
      paths.set(type, [found, parent, found && resolvedPath(found)])
    }
    const [found, parent, resolved] = paths.get(type)!
    // A path without a column may lead through the items of a list.
    if (!found) return path.length > 1 ? styles.flatMap((style) => candidatesAt(rowJsonOf(row, style), name)) : []
    const struct = rowValueOf(row) ?? {}
    const value = found.read(struct)
    if (value === undefined || (value === null && parent?.read(struct) === null)) return []
    const texts = styles.map((style) => toJsonText(found.type, value, style))
    if (resolved) texts.push(toJsonText(resolved.type, resolved.read(struct), 'comparable'))
    return texts.flatMap(candidatesOf)
  }
  return (decoded) => {
    if (decoded.type.kind === 'json') return candidatesAt(rowJsonOf(decoded, 'plain'), name)
    const forms = formsIn(branchOf(decoded))
    return forms.length === 0 && decoded.type.kind === 'union' ? formsIn(decoded) : forms
  }
}

function patternOf(text: string): BoundedPattern {
  try {
    return new BoundedPattern(new RegExp(text, 'u'))
  } catch (cause) {
    throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(text)} is not a valid regular expression`, { cause })
  }
}
