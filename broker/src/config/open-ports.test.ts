import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfig } from './load-config.ts'
import { unsecuredPortNotice } from './open-ports.ts'

type Flags = Readonly<Record<string, string>>

const FILES = { 'tls.cert.file': 'c', 'tls.key.file': 'k', 'tls.ca.file': 'a' }
const EVERYWHERE = { listen: '0.0.0.0:9400', 'peer.listen': '0.0.0.0:9500' }

test('an unsecured port that other hosts can reach is reported with the command that secures it', () => {
  const noticeOf = (flags: Flags) => unsecuredPortNotice(loadConfig({ flags: { ...FILES, ...flags } }).settings)
  const open = { listen: '0.0.0.0:9400' }
  const all = /\(auth = off\), .*\(tls = off\); `stratalog security init`/
  const login = /no authentication \(auth = off\); `strat/
  const cases: readonly [Flags, RegExp | null][] = [
    [{}, null],
    [{ listen: '[::1]:9400' }, null],
    [open, all],
    [{ listeners: 'outside=10.0.0.1:9401@a.example:9401' }, all],
    [{ ...open, tls: 'required' }, login],
    [{ ...open, tls: 'optional', auth: 'optional' }, /no authentication \(auth = optional\);/],
    [{ ...open, auth: 'required', 'peer.tls': 'off' }, /other hosts: nothing is encrypted/],
    [{ ...open, tls: 'required', auth: 'required' }, null],
    [{ ...open, tls: 'required', 'tls.client.certificates': 'required' }, null],
    [{ ...open, tls: 'optional', 'tls.client.certificates': 'required' }, login],
  ]
  for (const [flags, expected] of cases) {
    const notice = noticeOf(flags)
    if (expected === null) assert.equal(notice, null, JSON.stringify(flags))
    else assert.match(String(notice), expected, JSON.stringify(flags))
  }
})

test('a broker with one secured port does not start unless the other is explicitly left open', () => {
  const load = (flags: Flags) => loadConfig({ flags: { ...FILES, ...EVERYWHERE, ...flags } })
  assert.throws(
    () => load({ auth: 'required' }),
    /peer\.listen = 0\.0\.0\.0:9500 can impersonate a broker.*set peer\.tls/,
  )
  assert.throws(() => load({ 'peer.tls': 'required' }), /port 9400 on 0\.0\.0\.0 .* without authentication: set auth/)
  for (const wanted of [
    {},
    { auth: 'required', 'peer.tls': 'off' },
    { 'peer.tls': 'required', auth: 'off' },
    { 'peer.tls': 'accept', auth: 'optional' },
    { auth: 'required', 'peer.listen': '127.0.0.1:9500' },
    { 'peer.tls': 'required', listen: 'localhost:9400' },
  ]) {
    load(wanted)
  }
})
