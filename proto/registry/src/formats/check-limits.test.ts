/** Tests the limits on the size and depth of a schema's text, exactly at each limit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEPENDENCY_COUNT_MAX, SCHEMA_BYTES_MAX, SCHEMA_DEPTH_MAX, SOURCE_BYTES_MAX } from '../limits.ts'
import type { SchemaType } from '../schema-types.ts'
import { checkLimits } from './check-limits.ts'

const TOO_DEEP = '{'.repeat(SCHEMA_DEPTH_MAX + 1)

function check(schema: string, dependencies: readonly string[] = [], schemaType: SchemaType = 'AVRO'): void {
  checkLimits({ schemaType, schema, dependencies: dependencies.map((text) => ({ name: 'other', schema: text })) })
}

test('sizes count bytes, and include the references', () => {
  const largest = 'ü'.repeat(SCHEMA_BYTES_MAX / 2)
  check(largest)
  assert.throws(() => check(`${largest} `), { code: 'INVALID_SCHEMA', message: /1048577 bytes; the limit is 1048576/ })
  const references = Array<string>(SOURCE_BYTES_MAX / SCHEMA_BYTES_MAX).fill(largest)
  check('', references)
  assert.throws(() => check(' ', references), /its references have more than/)
  check('', Array(DEPENDENCY_COUNT_MAX).fill(''))
  assert.throws(() => check('', Array(DEPENDENCY_COUNT_MAX + 1).fill('')), /more than 1000 schemas/)
})

test('the depth counts open brackets and braces, also in references', () => {
  const deepest = '[{'.repeat(SCHEMA_DEPTH_MAX / 2)
  check(`${deepest}${'}]'.repeat(SCHEMA_DEPTH_MAX / 2)}${deepest}`)
  assert.throws(() => check(`${deepest}[`), /nested more than 200 levels/)
  assert.throws(() => check('{}', [TOO_DEEP]), /nested/)
  assert.throws(() => check(`}}${TOO_DEEP}`), /nested/)
})

test('strings and comments hide their brackets, but not those that follow', () => {
  for (const wrap of [
    (text: string) => `"\\"${text}\\\\"`,
    (text: string) => `'${text}"'`,
    (text: string) => `// "${text}\n`,
    (text: string) => `/* ' ${text} */`,
  ]) {
    check(wrap(TOO_DEEP), [], 'PROTOBUF')
    assert.throws(() => check(wrap('') + TOO_DEEP, [], 'PROTOBUF'), /nested/)
  }
  assert.throws(() => check(`'${TOO_DEEP}'`, [], 'JSON'), /nested/)
  check(`"${TOO_DEEP}`)
})
