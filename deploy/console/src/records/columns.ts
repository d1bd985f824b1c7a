/**
 * Chooses the table columns for JSON records of similar structure. Also finds fields whose type differs from their type
 * in neighbouring records.
 */
import type { JsonField, JsonKind } from './json-text.ts'

export interface Column {
  readonly path: string
  /** The type that the field has in most records. */
  readonly kind: JsonKind
}

/** A field whose type differs from that of all neighbouring records. */
export interface TypeMismatch {
  readonly path: string
  /** The field's type in this record. */
  readonly typeInRecord: string
  /** The field's type in the neighbouring records. */
  readonly typeInNeighbours: string
}

type Fields = ReadonlyMap<string, JsonField>

const COLUMNS_MAX = 7
const CHOICES_MAX = 200
const SAMPLE_SIZE = 100
/** A field counts as an id if its longest value exceeds this length and its values are nearly unique. Ids come last. */
const ID_LENGTH = 8
const ID_DISTINCT_FRACTION = 0.9
/**
 * The threshold of two tests. Columns are shown only if this fraction of the records are JSON objects. A field becomes
 * a column only if this fraction of those objects have it.
 */
const COMMON_FRACTION = 0.5

const KIND_NAMES: Readonly<Record<JsonKind, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'a boolean',
  null: 'null',
  array: 'an array',
}

/**
 * @param records the fields of each record; null for a record that is not a JSON object.
 * @returns the fields that vary, ids last; empty if plain text is more informative.
 */
export function columnsOf(records: readonly (Fields | null)[]): Column[] {
  const sample = records.slice(0, SAMPLE_SIZE)
  const objects = sample.filter((fields) => fields !== null)
  if (objects.length === 0 || objects.length < sample.length * COMMON_FRACTION) return []
  const paths = new Set(objects.flatMap((fields) => [...fields.keys()]))
  return [...paths]
    .map((path) => fieldStatistics(path, objects))
    .filter(({ count, distinctCount }) => {
      return count >= objects.length * COMMON_FRACTION && (distinctCount > 1 || objects.length === 1)
    })
    .sort((a, b) => Number(a.isId) - Number(b.isId))
    .slice(0, COLUMNS_MAX)
    .map(({ path, kind }) => ({ path, kind }))
}

/** Returns a column for every field of the records. */
export function allColumnsOf(records: readonly (Fields | null)[]): Column[] {
  const objects = records.filter((fields) => fields !== null)
  const paths = new Set(objects.flatMap((fields) => [...fields.keys()]))
  return [...paths].slice(0, CHOICES_MAX).map((path) => ({ path, kind: fieldStatistics(path, objects).kind }))
}

function fieldStatistics(path: string, objects: readonly Fields[]) {
  const values = objects.flatMap((fields) => fields.get(path) ?? [])
  const distinctCount = new Set(values.map(({ text }) => text)).size
  const longestLength = Math.max(...values.map(({ text }) => text.length))
  const isId = objects.length > 1 && distinctCount > values.length * ID_DISTINCT_FRACTION && longestLength > ID_LENGTH
  return {
    path,
    kind: mostCommon(values.map(({ kind }) => kind)),
    count: values.length,
    distinctCount,
    isId,
  }
}

function mostCommon(kinds: readonly JsonKind[]): JsonKind {
  const counts = new Map<JsonKind, number>()
  for (const kind of kinds) counts.set(kind, (counts.get(kind) ?? 0) + 1)
  return [...counts].reduce((best, each) => (each[1] > best[1] ? each : best))[0]
}

/** Returns the fields that have one type in all neighbouring records and a different type in this one. */
export function typeMismatches(record: Fields, neighbours: readonly Fields[]): TypeMismatch[] {
  if (neighbours.length === 0) return []
  return [...record].flatMap(([path, { kind }]) => {
    const others = new Set(neighbours.map((fields) => fields.get(path)?.kind ?? null))
    const [other] = others
    if (others.size !== 1 || other === null || other === undefined || other === kind) return []
    return [{ path, typeInRecord: KIND_NAMES[kind], typeInNeighbours: KIND_NAMES[other] }]
  })
}
