import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildPageUrl, parseRoute } from './route.ts'

const ROOT = new URL('https://host.example/below/a/proxy/')

test('URLs round-trip through building and parsing', () => {
  const names = ['payments.settled', 'a/b', 'a b?c#d', '100 %', '日本']
  for (const name of names) {
    const address = buildPageUrl(ROOT, ['groups', name], { q: 'key=a b', sort: '', p: 0 })
    const { path, query } = parseRoute(new URL(address, ROOT), ROOT)
    assert.deepEqual(path, ['groups', name])
    assert.deepEqual(
      [...query],
      [
        ['q', 'key=a b'],
        ['p', '0'],
      ],
    )
  }
  assert.equal(
    buildPageUrl(ROOT, ['topics', 't', 'records', '7@48211907']),
    '/below/a/proxy/topics/t/records/7@48211907',
  )
  assert.equal(buildPageUrl(ROOT, []), '/below/a/proxy/')
})

test('a malformed URL matches no page', () => {
  assert.deepEqual(parseRoute(new URL('topics/%E0%A4%A', ROOT), ROOT).path, ['?'])
})
