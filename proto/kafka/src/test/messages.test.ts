/** The generated code agrees with the interpreter of the schema, for random messages of every kind and version. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as apis from '../index.ts'
import * as records from '../records.ts'
import type { MessageType } from '../wire/message-type.ts'
import { KafkaReader } from '../wire/reader.ts'
import { KafkaWriter } from '../wire/writer.ts'
import { encodeMessage, findZeroSizeItems, type Random, randomMessage, readSchemas, type Schema } from './schema.ts'

const SAMPLE_COUNT = 12
/** Cuts of a message that are tried, at most. */
const CUT_COUNT_MAX = 5
const schemas = readSchemas()
const types = new Map(
  [...Object.values(apis), ...Object.values(records)]
    .flatMap((each): unknown[] => (isApi(each) ? [each.request, each.response] : [each]))
    .filter((each): each is MessageType<unknown> => each instanceof Object && 'read' in each && 'versions' in each)
    .map((type) => [type.name, type]),
)

function isApi(value: unknown): value is apis.Api<unknown, unknown> {
  return value instanceof Object && 'request' in value
}

/** Park and Miller's generator: the same numbers in every run. */
function randomOf(seed: number): Random {
  let state = seed + 1
  return (limit) => {
    state = (state * 48_271) % 2_147_483_647
    return Math.floor((state / 2_147_483_647) * limit)
  }
}

function write(type: MessageType<unknown>, version: number, message: unknown): Buffer {
  const writer = new KafkaWriter()
  type.write(writer, version, message as never)
  const bytes = Buffer.concat(writer.finish())
  assert.equal(writer.length, bytes.length)
  return bytes
}

function read(type: MessageType<unknown>, version: number, bytes: Buffer): unknown {
  const reader = new KafkaReader(bytes)
  const message = type.read(reader, version)
  reader.assertEnd()
  return message
}

function forEachSample(use: (schema: Schema, type: MessageType<unknown>, version: number, random: Random) => void) {
  for (const [index, schema] of schemas.entries()) {
    const type = types.get(schema.name)
    assert.ok(type, `${schema.name} is not exported`)
    for (let version = schema.versions[0]; version <= schema.versions[1]; version++) {
      for (let sample = 0; sample < SAMPLE_COUNT; sample++) {
        const random = randomOf(index * 10_000 + version * 100 + sample)
        try {
          use(schema, type, version, random)
        } catch (error) {
          throw new Error(`${schema.name} version ${version}, sample ${sample}`, { cause: error })
        }
      }
    }
  }
}

test('every message is encoded and decoded according to its schema', () => {
  forEachSample((schema, type, version, random) => {
    const message = randomMessage(schema.fields, version, random)
    const bytes = encodeMessage(schema, version, message)
    assert.equal(write(type, version, message).toString('hex'), bytes.toString('hex'))
    assert.deepEqual(read(type, version, bytes), message)
  })
})

test('tagged fields that this release does not know are skipped', () => {
  forEachSample((schema, type, version, random) => {
    const message = randomMessage(schema.fields, version, random)
    const bytes = encodeMessage(schema, version, message, Buffer.alloc(random(200), 0xff))
    assert.deepEqual(read(type, version, bytes), message)
  })
})

test('a truncated message is rejected', () => {
  forEachSample((schema, type, version, random) => {
    const bytes = encodeMessage(schema, version, randomMessage(schema.fields, version, random))
    const step = Math.ceil(bytes.length / CUT_COUNT_MAX)
    for (let end = 0; end < bytes.length; end += step) {
      assert.throws(() => read(type, version, bytes.subarray(0, end)), apis.KafkaMessageError)
    }
  })
})

test('omitted fields get their defaults', () => {
  forEachSample((_schema, type, version) => {
    const bytes = write(type, version, {})
    assert.equal(write(type, version, read(type, version, bytes)).toString('hex'), bytes.toString('hex'))
  })
})

test('every array item takes at least one byte, which the limits of the reader rely on', () => {
  assert.deepEqual(schemas.flatMap(findZeroSizeItems), [])
})
