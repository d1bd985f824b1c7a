/** A topic's rule that records must match its subjects, and the error for those that do not. */
import { invariant, StratalogError } from '@stratalog/proto'
import type { PartitionConfig, SchemaValidation } from '../config/partition-config.ts'
import type { InvalidRecord } from './invalid-records-error.ts'

export interface ValidationModes {
  readonly key: SchemaValidation
  readonly value: SchemaValidation
}

export interface ValidationTarget {
  readonly topic: string
  readonly partition?: number
}

/**
 * Returns the error that rejects the batch, or null. Never rejects.
 * @param batch has valid records. It is not modified, and not retained after the promise settles.
 */
export type ValidateSchemas = (
  batch: Buffer,
  modes: ValidationModes,
  target: ValidationTarget,
) => Promise<StratalogError | null>

export interface SchemaRule extends ValidationModes {
  readonly validate: ValidateSchemas
}

/** Returns null if the topic validates nothing. */
export function schemaRuleOf(
  { keyValidation, valueValidation }: Pick<PartitionConfig, 'keyValidation' | 'valueValidation'>,
  validate: ValidateSchemas | undefined,
): SchemaRule | null {
  if (keyValidation === 'off' && valueValidation === 'off') return null
  invariant(validate !== undefined, 'a broker must be able to validate schemas')
  return { key: keyValidation, value: valueValidation, validate }
}

/** The first invalid records of a batch. */
export interface SchemaViolations {
  /** In record order. Each reason names the key or value, and the field. */
  readonly listed: readonly { readonly recordIndex: number; readonly reason: string }[]
  /** The number of invalid records, including those that are not listed. */
  readonly count: number
}

const HINT = "Write the record with a schema of the topic's subject; see docs/schemas.md."

/**
 * INVALID_RECORD. Metadata: `recordIndex` and `reason` of the first invalid record, `invalidRecordCount`, and for each
 * listed record `violation.INDEX` with its reason, so that a producer can resend the others.
 */
export class SchemaViolationError extends StratalogError {
  readonly #violations: SchemaViolations
  readonly #target: ValidationTarget
  #neighborError: StratalogError | null = null

  constructor(violations: SchemaViolations, target: ValidationTarget) {
    const reasons = violations.listed.map(({ recordIndex, reason }) => [`violation.${recordIndex}`, reason])
    const metadata = { ...summaryOf(violations), ...Object.fromEntries(reasons) }
    super('INVALID_RECORD', messageOf(violations, target.topic), { ...target, hint: HINT, metadata })
    this.#violations = violations
    this.#target = target
  }

  /** The first `countMax` invalid records. */
  records(countMax: number): InvalidRecord[] {
    return this.#violations.listed.slice(0, countMax).map(({ recordIndex, reason }) => ({
      recordIndex,
      message: violationText('the record', this.#target.topic, reason),
    }))
  }

  /** The same error without the list, for responses whose size is limited. */
  summary(): StratalogError {
    return new StratalogError(this.code, this.message, {
      ...this.#target,
      hint: HINT,
      metadata: summaryOf(this.#violations),
    })
  }

  /** The error for one record of the batch. Only that of a listed record has a `reason` in its metadata. */
  forRecord(index: number): StratalogError {
    const { topic } = this.#target
    const reason = this.metadata[`violation.${index}`]
    const options = { ...this.#target, hint: HINT }
    if (reason !== undefined) {
      return StratalogError.withoutStack(this.code, violationText('the record', topic, reason), {
        ...options,
        metadata: { reason },
      })
    }
    const text = violationText('another record for the same partition', topic, this.metadata['reason']!)
    this.#neighborError ??= StratalogError.withoutStack(
      this.code,
      `the record was not written, because ${text}`,
      options,
    )
    return this.#neighborError
  }
}

function summaryOf({ listed, count }: SchemaViolations): Record<string, string> {
  const { recordIndex, reason } = listed[0]!
  return { recordIndex: String(recordIndex), reason, invalidRecordCount: String(count) }
}

function messageOf({ listed, count }: SchemaViolations, topic: string): string {
  const { recordIndex, reason } = listed[0]!
  return `${violationText(`record ${recordIndex} of the batch`, topic, reason)}${count === 1 ? '' : `; ${count} records are invalid`}`
}

function violationText(subject: string, topic: string, reason: string): string {
  return `${subject} violates the schema validation of ${topic}: ${reason}`
}
