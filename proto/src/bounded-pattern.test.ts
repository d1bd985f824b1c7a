/** Tests the time limit of regular expressions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BoundedPattern } from './bounded-pattern.ts'

test('a pattern that backtracks without end fails, and still matches other texts', () => {
  const text = `${'a'.repeat(200)}!`
  for (const source of ['^(a+)+$', '^(?:a|a)*$', '^(a{1,30}){1,30}$', '(.*a){20}b', 'a*a*a*a*a*a*a*a*b']) {
    const pattern = new BoundedPattern(new RegExp(source, 'u'), 20)
    assert.throws(() => pattern.test(text), { code: 'INVALID_REQUEST', message: /takes more than/ }, source)
  }
  assert.ok(new BoundedPattern(/^(a+)+$/u).test('a'.repeat(200)))
})

test('the limit also applies to a short text', () => {
  for (const source of ['^(\\w*\\s*){100}$', `^${'(\\w*)+'.repeat(40)}$`])
    assert.throws(() => new BoundedPattern(new RegExp(source, 'u'), 20).test('abcdefg!'), /takes more than/, source)
})

test('common patterns need no limit for common texts', () => {
  for (const pattern of [/^[a-z]+$/u, /^\d{4}-\d{2}-\d{2}$/u, /^[^@]+@[^@]+\.\w+$/u, /^(?:cat|dog)s?/u, /error.*disk/u])
    assert.ok(new BoundedPattern(pattern).safeLength >= 400, pattern.source)
})
