import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AddressPattern } from './address-pattern.ts'

test('addresses are compared as numbers, however they are written', () => {
  for (const [pattern, matching, others] of [
    ['*', ['10.0.0.1', '::1'], []],
    ['10.0.0.1', ['10.0.0.1', '::ffff:10.0.0.1'], ['10.0.0.2', '::1']],
    ['10.0.0.0/8', ['10.255.0.1'], ['11.0.0.1']],
    ['0:0:0:0:0:0:0:1', ['::1'], ['::2', '0.0.0.1']],
    ['fd00::/8', ['fd12::1'], ['fe80::1']],
  ] as const) {
    const parsed = AddressPattern.parse(pattern)
    assert.equal(parsed.text, pattern)
    for (const address of matching) assert.ok(parsed.matches(address), `${pattern} matches ${address}`)
    for (const address of others) assert.ok(!parsed.matches(address), `${pattern} does not match ${address}`)
  }
})

test('an invalid address is rejected', () => {
  for (const text of [
    '',
    'localhost',
    '10.0.0.0/33',
    '10.0.0.0/',
    '10.0.0.0/8/8',
    '10.0.0',
    '::1/129',
    '10.0.0.0/-1',
  ]) {
    assert.throws(() => AddressPattern.parse(text), { code: 'INVALID_REQUEST' }, text)
  }
})
