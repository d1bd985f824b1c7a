/** The syntax of properties files, and the settings of TLS and SASL. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { registryAccessOf, securityOf } from './client-properties.ts'
import { readProperties } from './properties-file.ts'

test('comments, continued lines and escapes are read as in Java', (t) => {
  const file = join(temporaryDirectory(t), 'client.properties')
  const lines = [
    '# sasl.mechanism=GSSAPI',
    'security.protocol : SASL_PLAINTEXT',
    'sasl.mechanism PLAIN\r',
    'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\',
    `    username='\\u00e9' \\`,
    '    password="a=\\\\"b";',
  ]
  writeFileSync(file, lines.join('\n'))
  assert.deepEqual(securityOf(readProperties(file)), {
    tls: null,
    sasl: { mechanism: 'PLAIN', user: 'é', password: 'a="b' },
  })
})

test("librdkafka's names are read without escapes, also after a byte order mark", (t) => {
  const file = join(temporaryDirectory(t), 'kcat.conf')
  writeFileSync(
    file,
    '\ufeffsecurity.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=corp\\tom\nsasl.password=x',
  )
  assert.deepEqual(securityOf(readProperties(file)).sasl, { mechanism: 'PLAIN', user: 'corp\\tom', password: 'x' })
})

test('config providers replace their placeholders', (t) => {
  const directory = temporaryDirectory(t)
  const [file, secrets] = [join(directory, 'client.properties'), join(directory, 'secrets')]
  writeFileSync(secrets, 'password=sesame')
  const resolve = (placeholder: string, type = 'org.apache.kafka.common.config.provider.FileConfigProvider') => {
    writeFileSync(file, `config.providers.own.class=${type}\nsasl.password=<\${${placeholder}}>`)
    return readProperties(file).get('sasl.password')
  }
  assert.equal(resolve(`own:${secrets}:password`), '<sesame>')
  assert.equal(resolve(`directory:${directory}:secrets`), '<password=sesame>')
  assert.equal(resolve('env:PATH'), `<${process.env['PATH']}>`)
  assert.match(resolve('no:provider')!, /no:provider/)
  assert.throws(() => resolve(`file:${secrets}:other`), /has no other/)
  assert.throws(() => resolve('own:a:b', 'com.example.VaultProvider'), /needs the config provider com.example/)
})

test('comments in a JAAS entry, a trailing backslash for kcat and unused placeholders have no effect', (t) => {
  const file = join(temporaryDirectory(t), 'client.properties')
  for (const lines of [
    ['sasl.jaas.config=Module required /* password="old" */ username="a" password="/*b*/\\\\\\\\";'],
    ['sasl.password=/*b*/\\', 'sasl.username=a', 'client.id=$' + '{env:NO_SUCH_VARIABLE}'],
  ]) {
    writeFileSync(file, [...lines, 'security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=PLAIN'].join('\n'))
    assert.deepEqual(securityOf(readProperties(file)).sasl, { mechanism: 'PLAIN', user: 'a', password: '/*b*/\\' })
  }
})

test("cipher suites have Java's names or those of OpenSSL", () => {
  const tlsOf = (suites: string) =>
    securityOf(new Map(Object.entries({ 'security.protocol': 'SSL', 'ssl.cipher.suites': suites })))
  for (const suites of [
    'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
    'TLS_AES_256_GCM_SHA384, TLS_RSA_WITH_AES_256_CBC_SHA',
  ])
    assert.ok(tlsOf(suites).tls)
  assert.ok(tlsOf('ECDHE-RSA-AES256-GCM-SHA384:!aNULL').tls)
  assert.throws(() => tlsOf('NO-SUCH-SUITE'), { code: 'USAGE', message: /cipher/ })
})

test('the registry gets its own credentials, or those of SASL', () => {
  const authOf = (properties: object) => registryAccessOf(new Map(Object.entries(properties)), 'http://r').options.auth
  const login = { user: 'a', password: 'b:c' }
  assert.deepEqual(authOf({ 'schema.registry.basic.auth.user.info': 'a:b:c', 'bearer.auth.token': '' }), login)
  const inherited = { 'basic.auth.credentials.source': 'SASL_INHERIT', 'sasl.username': 'a', 'sasl.password': 'b:c' }
  assert.deepEqual(authOf(inherited), login)
  assert.deepEqual(authOf({ 'bearer.auth.token': 't' }), { token: 't' })
  assert.throws(() => authOf({ 'schema.registry.ssl.provider': 'x' }), /property schema.registry.ssl.provider/)
})

test('what cannot be used is refused', (t) => {
  const garbage = join(temporaryDirectory(t), 'trust.jks')
  writeFileSync(garbage, 'no store')
  for (const [properties, message] of [
    [{ 'security.protocol': 'TLS' }, /security.protocol is TLS/],
    [{ 'ssl.truststore.locaton': garbage }, /does not support the property ssl.truststore.locaton/],
    [{ 'sasl.client.callback.handler.class': 'Handler' }, /does not support the property sasl.client/],
    [{ 'security.protocol': 'SASL_SSL' }, /sasl.mechanism is GSSAPI/],
    [{ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' }, /no username/],
    [{ 'security.protocol': 'SSL', 'ssl.keystore.key': 'no key' }, /key store cannot be read/],
    [{ 'security.protocol': 'SSL', 'ssl.truststore.location': garbage }, /trust store/],
  ] as const)
    assert.throws(() => securityOf(new Map(Object.entries(properties))), { code: 'USAGE', message })
})
