import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkOptions, type OptionNames } from './option-names.ts'

interface Options {
  readonly lingerMs?: number
  readonly acks?: string
}

const NAMES: OptionNames<Options> = { lingerMs: true, acks: true }

test('an unknown option is rejected with the closest name and all valid ones', () => {
  const check = (given: object): void => checkOptions('make', given, NAMES, { servers: 'use acks' })
  assert.throws(() => check({ linger: 5 }), {
    code: 'INVALID_CONFIG',
    message: 'make has no option linger: did you mean lingerMs?',
    hint: /For make: it takes lingerMs, acks/,
    metadata: { field: 'linger', nearest: 'lingerMs' },
  })
  assert.throws(() => check({ colour: 5 }), { message: 'make has no option colour: it takes lingerMs, acks' })
  assert.throws(() => check({ servers: 5 }), { message: 'make has no option servers: use acks' })
  // Names that every object has are no options.
  assert.throws(() => check({ toString: 5 }), { code: 'INVALID_CONFIG' })
})

test('undefined counts as omitted, and options that are not an object are rejected', () => {
  checkOptions('make', { acks: 'all', linger: undefined }, NAMES)
  for (const given of [null, 'all', 5, ['acks']]) {
    assert.throws(() => checkOptions('make', given as object, NAMES), { code: 'INVALID_CONFIG' })
  }
})

test('a string in place of a list is rejected, not split into characters', () => {
  const names: OptionNames<{ readonly topics?: readonly string[]; readonly address?: string | readonly string[] }> = {
    topics: 'list',
    address: true,
  }
  assert.throws(() => checkOptions('read', { topics: 'flights' }, names), {
    code: 'INVALID_CONFIG',
    message: 'topics of read is "flights"; it must be a list',
    hint: 'Use a list, even for a single value: topics: ["flights"].',
    metadata: { field: 'topics' },
  })
  assert.throws(() => checkOptions('read', { topics: { topic: 'flights' } }, names), { message: /is an object/ })
  checkOptions('read', { topics: ['flights'], address: 'one' }, names)
  checkOptions('read', { topics: new Set(['flights']), address: ['one', 'two'] }, names)
  checkOptions('read', { topics: undefined }, names)
})

test('the compiler checks the names against the options type', () => {
  // @ts-expect-error a name is missing
  const missing: OptionNames<Options> = { lingerMs: true }
  // @ts-expect-error a name too many
  const unknown: OptionNames<Options> = { lingerMs: true, acks: true, linger: true }
  const union: OptionNames<'earliest' | { readonly offset: number } | { readonly timestamp: number }> = {
    offset: true,
    timestamp: true,
  }
  assert.deepEqual(
    [missing, unknown, union].map((names) => Object.keys(names).length),
    [1, 3, 2],
  )
})
