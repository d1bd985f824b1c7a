/** Reads a schema from a file or standard input, and infers its type. */
import { isJsonObject } from '@stratalog/proto/exact-json'
import { SCHEMA_BYTES_MAX, type SchemaType } from '@stratalog/registry'
import type { SchemaRegistryClient } from '@stratalog/registry/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { encodingOf } from '../input/text-encoding.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { findInputs, readInput, STANDARD_INPUT } from '../produce/input-source.ts'
import { unlessMissing } from './open-registry.ts'

export interface SchemaFile {
  readonly schema: string
  /** Null if the text could be either Avro or JSON Schema, like `{"type": "string"}`. */
  readonly schemaType: SchemaType | null
}

const TYPES_BY_EXTENSION: readonly (readonly [RegExp, SchemaType])[] = [
  [/\.(avsc|avro)$/i, 'AVRO'],
  [/\.proto$/i, 'PROTOBUF'],
  [/\.(schema\.json|jsonschema)$/i, 'JSON'],
]
const LEADING_COMMENTS = /^(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)*/
/** The type names that both formats have, and those that only JSON Schema has. */
const SHARED_TYPES: readonly unknown[] = ['string', 'boolean', 'null']
const JSON_SCHEMA_TYPES: readonly unknown[] = ['object', 'number', 'integer']

/** Errors: `INPUT_INVALID`, `FILE_NOT_FOUND`, `FILE_UNREADABLE`. */
export async function readSchemaFile(path: string = STANDARD_INPUT): Promise<SchemaFile> {
  const schema = await readText(path)
  const byExtension = TYPES_BY_EXTENSION.find(([pattern]) => pattern.test(path))?.[1]
  return { schema, schemaType: byExtension ?? inferSchemaType(schema) }
}

/** An ambiguous schema has the type of the subject's latest version, or else the API's default. */
export async function typeFor(file: SchemaFile, registry: SchemaRegistryClient, subject: string): Promise<SchemaType> {
  return file.schemaType ?? (await unlessMissing(registry.version(subject)))?.schemaType ?? 'AVRO'
}

/** Returns null if the text could be either Avro or JSON Schema. */
export function inferSchemaType(text: string): SchemaType | null {
  const start = text.replace(LEADING_COMMENTS, '')
  if (!/^(?:[{["]|(?:true|false)\s*$)/.test(start)) return 'PROTOBUF'
  let json: unknown
  try {
    json = JSON.parse(start)
  } catch {
    // The registry reports the syntax error.
    return null
  }
  while (isJsonObject(json) && json['type'] === 'array' && Object.keys(json).length === 2 && 'items' in json) {
    json = json['items']
  }
  if (!isJsonObject(json)) return typeof json === 'boolean' ? 'JSON' : 'AVRO'
  const { type, ...others } = json
  const names = Object.keys(others)
  if (typeof type !== 'string' || JSON_SCHEMA_TYPES.includes(type) || '$schema' in others) return 'JSON'
  if (type !== 'array' && !SHARED_TYPES.includes(type)) return 'AVRO'
  if (typeof others['items'] === 'string' || names.some((name) => /^(logicalType$|avro\.|connect\.)/.test(name))) {
    return 'AVRO'
  }
  return names.length === 0 && type !== 'array' ? null : 'JSON'
}

async function readText(path: string): Promise<string> {
  const [input] = await findInputs([path])
  const name = input!.name ?? 'standard input'
  const isTyped = input!.name === null && process.stdin.isTTY
  if (isTyped) writeDiagnostic('type the schema; end with Ctrl-D\n')
  const chunks: Buffer[] = []
  let byteCount = 0
  for await (const chunk of isTyped ? process.stdin : readInput(input!, new AbortController().signal)) {
    byteCount += chunk.length
    if (byteCount > SCHEMA_BYTES_MAX) {
      const hint = 'move parts of it into referenced schemas'
      throw new CommandError('INPUT_INVALID', `${name} exceeds the limit of ${SCHEMA_BYTES_MAX} bytes`, hint)
    }
    chunks.push(chunk)
  }
  const bytes = Buffer.concat(chunks)
  const encoding = encodingOf(bytes, 'auto', true, input!.name)
  let text: string
  try {
    text = new TextDecoder(encoding.name, { fatal: true }).decode(bytes)
  } catch {
    throw new CommandError('INPUT_INVALID', `${name} is not ${encoding.name}`, 'save the schema as UTF-8')
  }
  if (text.trim() === '') throw new CommandError('INPUT_INVALID', `${name} is empty`, 'give a file with a schema')
  return text
}
