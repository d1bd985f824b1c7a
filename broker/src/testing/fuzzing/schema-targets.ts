/** Fuzz targets for the schema registry: the parser and the decoder of each format, and the registry's stored records. */
import { createHash } from 'node:crypto'
import { isStratalogError } from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import {
  ConnectEnvelopes,
  parseSchema,
  RecordSchema,
  type SchemaType,
  schemaKeyOf,
  toJsonText,
  toNative,
  ValueError,
} from '@stratalog/registry'
import { decodeEntry, encodeEntry, type RegistryEntry, RegistryState, storedSchemaOf } from '@stratalog/registry/state'
import { CONNECT_ENVELOPE, type FormatSample, SAMPLE_FORMATS } from './schema-samples.ts'

const TOKEN = /("(?:[^"\\]|\\.)*"|[\w.-]+)/
const EXTRA_TOKENS = ['-1', '1.5', '1e400', '4294967296', 'null', '[]', '{}', '""', '"__proto__"', '__proto__', '"#/x"']

/**
 * Most mutations of a text only break its syntax. This returns the sample with a few of its names and values replaced
 * instead, which `input` selects.
 */
function withSwappedTokens(sample: string, input: Buffer): Buffer {
  const parts = sample.split(TOKEN)
  const tokens = parts.filter((_, index) => index % 2 === 1)
  const replacements = [...new Set(tokens), ...EXTRA_TOKENS]
  const choices = createHash('sha256').update(input).digest()
  for (let swap = 0; swap <= choices.at(-1)! % 2; swap++) {
    const position = choices.readUInt16BE(4 * swap) % tokens.length
    parts[2 * position + 1] = replacements[choices.readUInt16BE(4 * swap + 2) % replacements.length]!
  }
  return Buffer.from(parts.join(''))
}

function parse(schemaType: SchemaType, schema: string, isStrict = false): ReturnType<typeof parseSchema> {
  return parseSchema({ schemaType, schema, dependencies: [] }, { isStrict })
}

function decodeFully(schema: RecordSchema, bytes: Buffer): void {
  const { codec, value } = schema.decode(bytes, [], 'value')
  JSON.parse(toJsonText(codec.type, value))
  toNative(codec.type, value)
  schema.validate(bytes, [], 'value')
}

function ignoringValueErrors(action: () => void): void {
  try {
    action()
  } catch (error) {
    if (!(error instanceof ValueError)) throw error
  }
}

function formatTargets({ schemaType, schema: text, values }: FormatSample): FuzzTarget[] {
  const name = schemaType.toLowerCase()
  let loading: Promise<{ readonly schema: RecordSchema; readonly records: readonly Buffer[] }> | undefined
  const load = () => {
    loading ??= parse(schemaType, text).then((parsed) => {
      const schema = new RecordSchema(schemaType, parsed)
      return { schema, records: values.map(schema.encoder(1)) }
    })
    return loading
  }
  /** Uses an accepted schema as the broker and readers do. Its stored forms must be accepted too. */
  const parseAndUse = async (input: string): Promise<void> => {
    const { schema: original, records } = await load()
    const parsed = await parse(schemaType, input)
    for (const stored of [parsed.text, parsed.normalizedText()]) {
      await parse(schemaType, stored).catch((cause: Error) => {
        throw new Error(`the stored form is rejected: ${cause.message}`, { cause })
      })
    }
    parsed.serializedText?.()
    parsed.incompatibilitiesWith(original.parsed)
    original.parsed.incompatibilitiesWith(parsed)
    const schema = new RecordSchema(schemaType, parsed)
    for (const record of records) ignoringValueErrors(() => decodeFully(schema, record))
    await parse(schemaType, input, true)
  }
  const schemaTarget: FuzzTarget = {
    name: `schemas/${name}-schema`,
    samples: () => [Buffer.from(text)],
    parse: (input) => parseAndUse(input.toString()),
    isRefusal: (error) => isStratalogError(error, 'INVALID_SCHEMA'),
    repair: (input) => withSwappedTokens(text, input),
    weight: 3,
  }
  const payloadTarget: FuzzTarget = {
    name: `schemas/${name}-payload`,
    samples: async () => (await load()).records,
    parse: async (input) => {
      if (schemaKeyOf(input, [], 'value') !== null) decodeFully((await load()).schema, input)
    },
    isRefusal: (error) => error instanceof ValueError,
  }
  if (schemaType !== 'PROTOBUF') return [schemaTarget, payloadTarget]
  const descriptorTarget: FuzzTarget = {
    name: 'schemas/protobuf-descriptor',
    samples: async () => [Buffer.from((await load()).schema.parsed.serializedText!(), 'base64')],
    parse: (input) => parseAndUse(input.toString('base64')),
    isRefusal: schemaTarget.isRefusal,
    weight: 3,
  }
  return [schemaTarget, descriptorTarget, payloadTarget]
}

const connectEnvelopes: FuzzTarget = {
  name: 'schemas/connect-envelope',
  samples: () => [Buffer.from(CONNECT_ENVELOPE)],
  repair: (input) => withSwappedTokens(CONNECT_ENVELOPE, input),
  parse: (input) => {
    const record = new ConnectEnvelopes().decode(input)
    if (record === null) return
    JSON.parse(toJsonText(record.type, record.value))
    toNative(record.type, record.value)
  },
  isRefusal: (error) => error instanceof ValueError,
}

function sampleEntries(): RegistryEntry[] {
  const references = [{ name: 'Base', subject: 'base', version: 1 }]
  const schema = storedSchemaOf({ schemaType: 'AVRO', schema: '"Base"', references, metadata: {} }, '"Base"', null)
  return [
    { kind: 'schema', id: 2, value: schema },
    { kind: 'version', subject: 'orders', version: 1, value: { id: 2, deleted: false } },
    { kind: 'config', subject: null, value: { compatibilityLevel: 'FULL', normalize: true } },
    { kind: 'mode', subject: 'orders', value: 'IMPORT' },
    { kind: 'sequence', value: { lastId: 2, recoveryCount: 0 } },
  ]
}

/** An input is a key and a value, separated by a line break. */
const registryRecords: FuzzTarget = {
  name: 'state/registry-record',
  samples: () =>
    sampleEntries()
      .map(encodeEntry)
      .map(({ key, value }) => Buffer.from(`${key}\n${value}`)),
  parse: (input) => {
    const end = input.indexOf('\n')
    RegistryState.of([end < 0 ? decodeEntry(input, null) : decodeEntry(input.subarray(0, end), input.subarray(end))])
  },
  isRefusal: (error) => isStratalogError(error, 'CORRUPT_MESSAGE'),
}

export const schemaTargets: readonly FuzzTarget[] = [
  ...SAMPLE_FORMATS.flatMap(formatTargets),
  connectEnvelopes,
  registryRecords,
]
