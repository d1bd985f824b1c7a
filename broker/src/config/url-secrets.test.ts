import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkConfig } from '../startup/check-config.ts'
import { describeBrokerSettings } from './broker-settings.ts'
import { loadConfig, renderEffectiveConfig } from './load-config.ts'
import { withoutUrlSecrets } from './url-secrets.ts'

test('the users, passwords and secret parameters of URLs are redacted', () => {
  const cases = {
    'https://reader:pw@keys/a': 'https://(hidden)@keys/a',
    'https://reader:p/w@,d@one,http://u:pw@two, http://three': 'https://(hidden)@one,http://(hidden)@two, http://three',
    's3://id:pw@bucket/a?endpoint=http://u:pw@host': 's3://(hidden)@bucket/a?endpoint=http://(hidden)@host',
    's3://id:p/w@bucket?endpoint=http%3A%2F%2Fu%3Apw%40host':
      's3://(hidden)@bucket?endpoint=http%3A%2F%2F(hidden)%40host',
    'https://keys/?tenant=a&access_token=pw&b=c': 'https://keys/?tenant=a&access_token=(hidden)&b=c',
  }
  for (const [text, shown] of Object.entries(cases)) assert.equal(withoutUrlSecrets(text), shown)
  for (const text of [
    '{"a":"http://host","b":"1@host"}',
    '1@host:9500',
    'file:///srv/a@b',
    's3://lake/a@b?credentials=aws',
  ])
    assert.equal(withoutUrlSecrets(text), text)
})

test('a URL with a password is used as given, and is in no printed configuration, description or error', () => {
  const url = 'https://reader:open-sesame@keys.example'
  const config = loadConfig({ flags: { 'sasl.oauthbearer.jwks.endpoint.url': url } })
  assert.equal(config.settings['sasl.oauthbearer.jwks.endpoint.url'], url)
  assert.doesNotMatch(renderEffectiveConfig(config) + JSON.stringify(describeBrokerSettings(config)), /open-sesame/)
  assert.throws(
    () => loadConfig({ flags: { listen: url } }),
    ({ message }: Error) => message.includes('https://(hidden)@keys.example'),
  )
  assert.throws(() => loadConfig({ flags: { listen: 'reader:open-sesame@keys.example' } }), /"\(hidden\)@keys.example"/)
})

test('secrets are redacted in a value without a scheme, and in place of their source', () => {
  const flags = {
    'remote.storage.url': 'id:open-sesame@bucket',
    'remote.storage.credentials': 'id:open-sesame',
    'super.users': 'User:ann@example.org',
  }
  const config = loadConfig({ flags })
  const shown = renderEffectiveConfig(config) + JSON.stringify(describeBrokerSettings(config))
  assert.doesNotMatch(shown, /open-sesame/)
  assert.match(shown, /User:ann@example.org/)
  assert.throws(
    () => loadConfig({ flags: { 'sasl.oauthbearer.jwks.endpoint.url': 'keys/a?token=open-sesame' } }),
    /token=\(hidden\)/,
  )
})

test('a bucket URL that lacks its scheme is not quoted with its password', async () => {
  const config = loadConfig({ flags: { 'remote.storage.url': 'reader:open-sesame@bucket' } })
  await assert.rejects(checkConfig(config), /must not contain credentials/)
})
