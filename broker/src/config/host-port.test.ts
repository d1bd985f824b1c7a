import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseListeners } from './host-port.ts'
import { SETTINGS } from './settings.ts'

test('a listener has a name, a bind address and an advertised address', () => {
  const text = 'external=0.0.0.0:9092@kafka.example:9092,six=[::]:9093@[2001:db8::1]:19093'
  assert.ok(SETTINGS.listeners.schema.try(text).ok)
  assert.deepEqual(parseListeners(text), [
    { name: 'external', listen: { host: '0.0.0.0', port: 9092 }, advertised: { host: 'kafka.example', port: 9092 } },
    { name: 'six', listen: { host: '::', port: 9093 }, advertised: { host: '2001:db8::1', port: 19_093 } },
  ])
  assert.deepEqual(parseListeners(''), [])
  for (const wrong of [
    'external',
    'a=h:1',
    '=h:1@h:1',
    'a=h:1@h',
    'a=h:1@h:1,',
    'a=h:1@h:1,b=h:2@h:2,a=h:3@h:3',
    'a b=h:1@h:1',
  ]) {
    assert.ok(!SETTINGS.listeners.schema.try(wrong).ok, wrong)
  }
})
