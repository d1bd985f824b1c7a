/**
 * The simulation's Avro schemas: records of `int` fields, of which only some have a default. Their compatibility is
 * simple enough to be decided here, independently of the registry's checker.
 */
import type { CompatibilityLevel, SchemaDefinition } from '@stratalog/registry'
import type { Random } from 'raft-ts/testing'

/** The subject that other schemas reference. All its fields have defaults, so its versions are always compatible. */
export const SHARED_SUBJECT = 'shared'

interface Field {
  readonly name: string
  readonly type: unknown
  readonly default?: unknown
}

/**
 * @param serial makes the schema differ from all others.
 * @param sharedVersion the version of {@link SHARED_SUBJECT} to reference; null = none.
 */
export function randomSchema(random: Random, serial: number, sharedVersion: number | null): SchemaDefinition {
  const fields = ['a', 'b', 'c']
    .filter(() => random.chance(0.6))
    .map((name): Field => (random.chance(0.25) ? { name, type: 'int' } : optionalField(name)))
  fields.push(optionalField(`f${serial}`))
  if (sharedVersion === null) return recordOf('Event', fields)
  const references = [{ name: 'Shared', subject: SHARED_SUBJECT, version: sharedVersion }]
  return { ...recordOf('Event', [...fields, { name: 'shared', type: ['null', 'Shared'], default: null }]), references }
}

export function sharedSchema(serial: number): SchemaDefinition {
  return recordOf('Shared', [optionalField(`f${serial}`)])
}

/** Identifies a schema regardless of its formatting. */
export function signatureOf({ schema, references }: SchemaDefinition): string {
  const fields = fieldsOf(schema).map((field) => `${field.name}${'default' in field ? '?' : ''}`)
  return [...fields, ...references.map(({ subject, version }) => `${subject}@${version}`)].join(' ')
}

/** @param earlier the texts of the subject's live versions, in ascending order. */
export function isCompatible(schema: string, earlier: readonly string[], level: CompatibilityLevel): boolean {
  return earlier
    .slice(level.endsWith('_TRANSITIVE') ? 0 : -1)
    .every(
      (old) =>
        (!/^(BACKWARD|FULL)/.test(level) || canRead(schema, old)) &&
        (!/^(FORWARD|FULL)/.test(level) || canRead(old, schema)),
    )
}

function canRead(reader: string, writer: string): boolean {
  const written = fieldsOf(writer).map(({ name }) => name)
  return fieldsOf(reader).every((field) => 'default' in field || written.includes(field.name))
}

function fieldsOf(schema: string): readonly Field[] {
  return JSON.parse(schema).fields
}

function optionalField(name: string): Field {
  return { name, type: 'int', default: 0 }
}

function recordOf(name: string, fields: readonly Field[]): SchemaDefinition {
  return { schemaType: 'AVRO', schema: JSON.stringify({ type: 'record', name, fields }), references: [] }
}
