import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseNameRules } from './name-rules.ts'

/** Applies the first matching rule to the name. */
function map(rules: string, name: string): string | null {
  for (const rule of parseNameRules(rules)) {
    const result = rule(name)
    if (result !== null) return result
  }
  return null
}

test('rules change names as in Kafka', () => {
  const rules = [
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/',
    'RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L',
    'RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U',
    'DEFAULT',
  ].join(', ')
  const expected: ReadonlyArray<readonly [string, string]> = [
    ['CN=kafka-server1,OU=ServiceUsers,O=Unknown', 'kafka-server1'],
    ['CN=Ann,OU=Admin,O=o,L=l,ST=s,C=c', 'ann@admin'],
    ['O=x,cn=bob', 'BOB'],
    ['OU=JavaSoft,O=Sun', 'OU=JavaSoft,O=Sun'],
  ]
  for (const [name, result] of expected) assert.equal(map(rules, name), result, name)
})

test('a rule must match the whole name', () => {
  assert.equal(map('RULE:CN=(\\w+)/$1/', 'CN=alice,O=other'), null)
  assert.equal(map('RULE:.*/x/', 'CN=alice'), 'x')
})

test('replacements', () => {
  const expected: ReadonlyArray<readonly [string, string]> = [
    ['RULE:(a)(b)/$2$1$3/', 'ba$3'],
    ['RULE:(a)(b)/$12/', 'a2'],
    ['RULE:a(x)?b/<$1>/', '<>'],
    ['RULE:ab/$0\\$1\\//', 'ab$1/'],
    ['RULE:ab/\\$&$&/', '$&$&'],
  ]
  for (const [rule, result] of expected) assert.equal(map(rule, 'ab'), result, rule)
})

test('the error for an invalid rule quotes it', () => {
  for (const rules of ['', 'default', 'RULE:a/b', 'DEFAULT,RULE', 'DEFAULT RULE:a/b/', 'RULE:a/b/X']) {
    assert.throws(() => parseNameRules(rules), /is not a valid rule|no rule given/, rules)
  }
  assert.throws(() => parseNameRules('RULE:(a/b/'), /"\(a" is not a valid regular expression/)
})
