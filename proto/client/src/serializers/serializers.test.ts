/** The parts of the typed serializers that need no broker: options, direct calls, snapshots and lazy loading. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { avro, jsonSchema, protobuf } from './schema-serdes.ts'
import { json, type StandardSchema } from './standard-schema.ts'
import { snapshotOf } from './value-snapshot.ts'

test('invalid options, and options that would have no effect, are rejected by name', () => {
  const schema = '"int"'
  const cases: readonly [create: (options: never) => unknown, options: object, message: RegExp][] = [
    [avro, { subjct: 'a' }, /did you mean subject/],
    [avro, { message: 'A' }, /message/],
    [avro, { subject: '' }, /option subject/],
    [avro, { schema: 5 }, /option schema/],
    [avro, { schema, version: 1 }, /option version.*omitted if schema is set/],
    [avro, { version: 1, refreshMs: 5 }, /option refreshMs/],
    [avro, { autoRegister: true }, /option autoRegister.*unless schema is set/],
    [avro, { schema, normalize: 'yes' }, /option normalize/],
    [avro, { id: 0 }, /option id/],
    [avro, { schema, references: [{ name: 'a', subject: 'b' }] }, /option references\[0\]\.version/],
    [avro, { registry: 'registry:8081' }, /option url/],
    [protobuf, { schema: {} }, /\.proto file/],
    [jsonSchema, { schema: { '~standard': {}, parse: () => 1 } }, /pass a validator to json\(\)/],
    [json, { type: 'object' }, /use jsonSchema\(\)/],
  ]
  for (const [create, options, message] of cases) {
    assert.throws(() => create(options as never), { code: 'INVALID_CONFIG', message })
  }
  assert.throws(() => avro({ schema, version: 1 }), { hint: 'Omit version if schema is set.' })
})

test('only a synchronous validator can be called directly', () => {
  const validate = (value: unknown) =>
    typeof value === 'string' ? { value: value.length } : { issues: [{ message: 'wrong', path: ['a', 0, 'b'] }] }
  const schema: StandardSchema<unknown, number> = { '~standard': { version: 1, validate } }
  assert.equal(json(schema).serialize(new Date(0), 't'), '"1970-01-01T00:00:00.000Z"')
  assert.equal(json(schema).deserialize(Buffer.from('"abc"'), 't'), 3)
  assert.throws(() => json(schema).serialize(1, 't'), /field a\[0\]\.b: wrong/)
  const asyncSerde = json({ '~standard': { version: 1, validate: () => Promise.reject(new Error('unused')) } })
  for (const serde of [asyncSerde, avro()]) assert.throws(() => serde.serialize(1, 't'), /cannot be called directly/)
})

test('a snapshot shares no mutable part with its value, and rejects a circular one', () => {
  const create = () => ({ bytes: Buffer.alloc(1000), at: new Date(1), map: new Map([['a', [1n]]]) })
  const original = create()
  const { value, sizeBytes } = snapshotOf(original)
  original.bytes.fill(1)
  original.at.setTime(2)
  original.map.get('a')?.pop()
  assert.deepEqual(value, create())
  assert.ok(sizeBytes > 1000)
  assert.throws(() => snapshotOf(Object.assign(original, { original })), /circular/)
})

test('a snapshot captures getters, and tolerates endless ones', () => {
  let n = 1
  class Vector {
    get n(): number {
      return n
    }
    get negated(): Vector {
      return new Vector()
    }
    get doubled(): Vector {
      return new Vector()
    }
  }
  const copy = snapshotOf(new Vector()).value as Vector
  n = 2
  assert.equal(copy.n, 1)
  assert.throws(() => copy.negated, /circular/)
})

test('importing the client and creating a serializer loads no format', async () => {
  const source = `
    const loaded = []
    require('node:module').registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) })
    require('@stratalog/client').avro({ schema: '"int"' })
    console.log(loaded.join('\\n'))`
  const args = ['--conditions=typescript-source', '--input-type=commonjs', '--eval', source]
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })
  assert.match(stdout, /schema-serdes/)
  assert.doesNotMatch(stdout, /avsc|cfworker|formats\/(avro|protobuf|json)\/|registry\/src\/(values|records)\//)
})
