/** Validates the options that select a schema for keys and values, and resolves them in the registry. */
import { type RecordPart, subjectOf } from '@stratalog/registry'
import type { SchemaRegistryClient } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { STANDARD_INPUT } from '../produce/input-source.ts'
import type { RegistryFlags } from './registry-options.ts'
import { readSchemaFile, typeFor } from './schema-file.ts'

export type EncodeFlags = RegistryFlags & {
  readonly [Name in `${RecordPart}${'Subject' | 'SchemaFile' | 'Message'}`]?: string
} & { readonly [Name in `${RecordPart}SchemaId`]?: number } & {
  readonly [Name in `${RecordPart}SchemaVersion`]?: number | 'latest'
}

const PARTS: readonly RecordPart[] = ['key', 'value']

/** Returns the parts for which the options select a schema. Errors: `USAGE`. */
export function encodedPartsOf(flags: EncodeFlags): RecordPart[] {
  return PARTS.filter((part) => {
    const file = flags[`${part}SchemaFile`]
    const isSelected =
      (flags[`${part}Subject`] ?? flags[`${part}SchemaVersion`] ?? flags[`${part}SchemaId`] ?? file) !== undefined
    if (!isSelected && flags[`${part}Message`] !== undefined) {
      throw usageError(`--${part}-message requires a schema`, `add --${part}-subject or --${part}-schema-id`)
    }
    if (file === STANDARD_INPUT) throw usageError(`--${part}-schema-file cannot be standard input`, 'give a path')
    return isSelected
  })
}

/** Returns the id of the selected schema. A schema file is registered first. */
export async function selectedSchemaId(
  registry: SchemaRegistryClient,
  flags: EncodeFlags,
  topic: string,
  part: RecordPart,
  signal: AbortSignal,
): Promise<number> {
  const subject = flags[`${part}Subject`] ?? subjectOf(topic, part)
  const path = flags[`${part}SchemaFile`]
  if (path === undefined) {
    return flags[`${part}SchemaId`] ?? (await registry.version(subject, flags[`${part}SchemaVersion`], { signal })).id
  }
  const file = await readSchemaFile(path)
  const schemaType = await typeFor(file, registry, subject)
  return await registry.register(subject, { schemaType, schema: file.schema }, { signal })
}
