/** The worker task that validates the records of a batch against the schemas of their topic's subjects. */
import { isStratalogError, shortText } from '@stratalog/proto'
import { decodeBatchSync, type LogRecord } from '@stratalog/proto/records'
import { type RecordPart, type SchemaKey, schemaKeyOf, ValueError, VERSION_COUNT_MAX } from '@stratalog/registry'
import type { SchemaViolations } from '../../../partition/schema-rule.ts'
import type { ParsedSchemas } from './parsed-schemas.ts'

/** The rule for the keys or the values of a topic. */
export interface PartRule {
  readonly part: RecordPart
  readonly subject: string
  /** The schemas that are known to be in the subject. Each maps to the key of its source, or to null in mode `id`. */
  readonly accepted: ReadonlyMap<SchemaKey, string | null>
}

export interface BatchToValidate {
  readonly batch: Uint8Array
  readonly rules: readonly PartRule[]
}

export interface BatchVerdict extends SchemaViolations {
  /** For each rule, the schemas that records name but that it does not accept. Those records count as invalid. */
  readonly unaccepted: readonly ReadonlySet<SchemaKey>[]
}

const LISTED_COUNT_MAX = 100
const REASON_CHARS_MAX = 400
/** More than a subject has ids and GUIDs. A batch that names more schemas is invalid in any case. */
const UNACCEPTED_COUNT_MAX = 2 * VERSION_COUNT_MAX + 1

export function validateBatch(schemas: ParsedSchemas, { batch, rules }: BatchToValidate): BatchVerdict {
  const listed: { recordIndex: number; reason: string }[] = []
  const unaccepted = rules.map(() => new Set<SchemaKey>())
  let count = 0
  const records = decodeBatchSync(Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength))
  for (let recordIndex = 0, record = records.next(); record !== null; recordIndex++, record = records.next()) {
    let reason: string | null = null
    for (const [index, rule] of rules.entries()) {
      const violation = violationOf(schemas, record, rule, unaccepted[index]!)
      reason ??= violation
    }
    if (reason !== null && ++count <= LISTED_COUNT_MAX)
      listed.push({ recordIndex, reason: shortText(reason, REASON_CHARS_MAX) })
  }
  return { listed, count, unaccepted }
}

function violationOf(
  schemas: ParsedSchemas,
  record: LogRecord,
  { part, subject, accepted }: PartRule,
  unaccepted: Set<SchemaKey>,
): string | null {
  const bytes = record[part]
  if (bytes === null) return null
  const key = schemaKeyOf(bytes, record.headers, part)
  if (key === null) return `the ${part} has no schema id`
  const sourceKey = accepted.get(key)
  if (sourceKey === undefined) {
    if (unaccepted.size < UNACCEPTED_COUNT_MAX) unaccepted.add(key)
    return `the ${part} has schema ${key}, which is not a version of subject '${subject}' in this cluster's registry`
  }
  try {
    if (sourceKey !== null) schemas.get(sourceKey).validate(bytes, record.headers, part)
    return null
  } catch (error) {
    if (!(error instanceof ValueError) && !isStratalogError(error, 'INVALID_SCHEMA')) throw error
    return `the ${part} does not match schema ${key}: ${error.message}`
  }
}
