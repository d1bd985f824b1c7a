/** Checks whether a reader's schema can read a writer's data, with the verdicts of Java Avro's SchemaCompatibility. */
import { shortText } from '@stratalog/proto'
import {
  type AvroType,
  type CollectionType,
  describeType,
  type EnumType,
  type FixedType,
  isNamed,
  type NamedType,
  type RecordType,
  type UnionType,
} from './avro-type.ts'
import { kindsMatch, matchingBranches, matchingFields, namesMatch } from './matching.ts'

const MESSAGE_COUNT_MAX = 100
/** Two recursive schemas can have far more pairs of types, and longer chains of pairs, than either has types. */
const COMPARISON_COUNT_MAX = 2_000_000
const COMPARISON_DEPTH_MAX = 1000

/** An incompatibility, or the findings of a nested pair of types. `step` is appended to the path. */
type Finding = { readonly step: string } & (
  | { readonly type: string; readonly reason: string }
  | { readonly nested: readonly Finding[] }
)

class ComparisonLimitError extends Error {}

/** An incompatibility in a named type is reported once, at the first path that leads to it. */
export function incompatibilities(reader: AvroType, writer: AvroType): string[] {
  const messages: string[] = []
  const reported = new Set<readonly Finding[]>()
  const report = (findings: readonly Finding[], parentPath: string): void => {
    if (reported.has(findings)) return
    reported.add(findings)
    for (const finding of findings) {
      if (messages.length === MESSAGE_COUNT_MAX) return
      const path = parentPath + finding.step
      if ('nested' in finding) report(finding.nested, path)
      else messages.push(`${finding.type} at ${locationText(path)}: ${shortText(finding.reason, 400)}`)
    }
  }
  try {
    report(new Comparison().compare(reader, writer, 0), '')
  } catch (error) {
    if (!(error instanceof ComparisonLimitError)) throw error
    const limits = `${COMPARISON_COUNT_MAX} steps or ${COMPARISON_DEPTH_MAX} levels`
    return [`TYPE_MISMATCH at the top level: comparing the schemas takes more than ${limits}`]
  }
  return messages
}

function locationText(path: string): string {
  return path === '' ? 'the top level' : `field ${shortText(path.replace(/^\./, ''), 200)}`
}

class Comparison {
  /** By reader, then writer. A pair that is still being compared counts as compatible, which ends recursion. */
  readonly #results = new Map<NamedType, Map<NamedType, readonly Finding[]>>()
  #stepCount = 0

  compare(reader: AvroType, writer: AvroType, depth: number): readonly Finding[] {
    if (++this.#stepCount > COMPARISON_COUNT_MAX || depth > COMPARISON_DEPTH_MAX) throw new ComparisonLimitError()
    if (writer.kind === 'union') {
      return writer.branches.flatMap((branch) => nest('', this.compare(reader, branch, depth + 1)))
    }
    if (reader.kind === 'union') return this.#branch(reader, writer, depth)
    if (!kindsMatch(reader, writer)) {
      return found(
        'TYPE_MISMATCH',
        `the reader's ${describeType(reader)} cannot read the writer's ${describeType(writer)}`,
      )
    }
    if (reader.kind === 'array' || reader.kind === 'map') {
      const findings = this.compare(reader.element, (writer as CollectionType).element, depth + 1)
      return nest(reader.kind === 'array' ? '[]' : '{}', findings)
    }
    return isNamed(reader) ? this.#named(reader, writer as NamedType, depth) : []
  }

  #branch(reader: UnionType, writer: AvroType, depth: number): Finding[] {
    const candidates = matchingBranches(reader, writer)
    this.#stepCount += candidates.length
    let closest: readonly Finding[] | undefined
    for (const branch of candidates) {
      const findings = this.compare(branch, writer, depth + 1)
      if (findings.length === 0) return []
      closest ??= findings
    }
    const reason = `no branch of the reader's union can read the writer's ${describeType(writer)}`
    return [...found('MISSING_UNION_BRANCH', reason), ...nest('', closest ?? [])]
  }

  #named(reader: NamedType, writer: NamedType, depth: number): readonly Finding[] {
    const results = this.#results.get(reader) ?? new Map<NamedType, readonly Finding[]>()
    const known = results.get(writer)
    if (known !== undefined) return known
    this.#results.set(reader, results.set(writer, []))
    this.#stepCount += memberCount(reader) + memberCount(writer)
    let findings: Finding[]
    if (reader.kind === 'record') findings = this.#fields(reader, writer as RecordType, depth)
    else if (reader.kind === 'enum') findings = compareSymbols(reader, writer as EnumType)
    else findings = compareSizes(reader, writer as FixedType)
    if (!namesMatch(reader, writer)) {
      const reason = `the reader's ${describeType(reader)} has no alias for the writer's name ${writer.fullName}`
      findings.unshift(...found('NAME_MISMATCH', reason))
    }
    results.set(writer, findings)
    return findings
  }

  #fields(reader: RecordType, writer: RecordType, depth: number): Finding[] {
    const matches = matchingFields(reader, writer)
    return reader.fields.flatMap((field, index) => {
      const step = `.${field.name}`
      const [source, other] = matches[index]!
      if (source === undefined) {
        const reason = "the writer's schema lacks the field, and the reader's has no default for it"
        return field.default === undefined ? found('READER_FIELD_MISSING_DEFAULT_VALUE', reason, step) : []
      }
      if (other === undefined) return nest(step, this.compare(field.type, source.type, depth + 1))
      return found('NAME_MISMATCH', `it matches both of the writer's fields ${source.name} and ${other.name}`, step)
    })
  }
}

function memberCount(type: NamedType): number {
  if (type.kind === 'fixed') return type.aliases.length
  return type.aliases.length + (type.kind === 'record' ? type.fields : type.symbols).length
}

function compareSymbols(reader: EnumType, writer: EnumType): Finding[] {
  const symbols = new Set(reader.symbols)
  const missing = writer.symbols.filter((symbol) => !symbols.has(symbol))
  if (missing.length === 0 || reader.default !== undefined) return []
  return found(
    'MISSING_ENUM_SYMBOLS',
    `the reader's ${describeType(reader)} has no default, and lacks ${missing.join(', ')}`,
  )
}

function compareSizes(reader: FixedType, writer: FixedType): Finding[] {
  if (reader.size === writer.size) return []
  return found('FIXED_SIZE_MISMATCH', `the reader's size is ${reader.size}, and the writer's is ${writer.size}`)
}

function found(type: string, reason: string, step = ''): Finding[] {
  return [{ step, type, reason }]
}

function nest(step: string, nested: readonly Finding[]): Finding[] {
  return nested.length === 0 ? [] : [{ step, nested }]
}
