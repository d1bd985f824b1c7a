/** Reads the JWKS from a local HTTPS server with its own certificate. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { basename, dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { loadConfig } from '../config/load-config.ts'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '../testing/certificates.ts'
import { readTokenKeySource } from './token-key-source.ts'

const authority = newCertificateAuthority()
const { certificate: cert, key } = newServerCertificate(authority)
const KEYS = '{"keys":[]}'

async function serve(t: TestContext, answer: RequestListener) {
  const requested: string[] = []
  const server = createServer({ cert, key }, (request, response) => {
    requested.push(request.url ?? '')
    answer(request, response)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  return { requested, address: `https://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

test('keys come from a server whose certificate is trusted', async (t) => {
  const { address, requested } = await serve(t, (_, response) => response.end(KEYS))
  assert.equal(await readTokenKeySource(`${address}/keys?x=1`, authority.certificate), KEYS)
  await assert.rejects(readTokenKeySource(address), /certificate/)
  await assert.rejects(readTokenKeySource(address, newCertificateAuthority('Another').certificate), /certificate/)
  assert.deepEqual(requested, ['/keys?x=1'])
})

test('redirects are not followed', async (t) => {
  const elsewhere = await serve(t, (_, response) => response.end(KEYS))
  for (const status of [301, 302, 303, 307, 308]) {
    const { address, requested } = await serve(t, (_, response) => {
      response.writeHead(status, { location: `${elsewhere.address}/stolen` }).end(KEYS)
    })
    await assert.rejects(readTokenKeySource(address, authority.certificate), /redirects are not followed/)
    assert.equal(requested.length, 1)
  }
  assert.deepEqual(elsewhere.requested, [])
})

test('an unusable response fails quickly', async (t) => {
  const endless = await serve(t, (_, response) => {
    const timer = setInterval(() => response.write(Buffer.alloc(300_000)), 1)
    response.on('close', () => clearInterval(timer))
  })
  await assert.rejects(readTokenKeySource(endless.address, authority.certificate), /more than 1048576 bytes/)
  const broken = await serve(t, (request) => request.socket.destroy())
  await assert.rejects(readTokenKeySource(broken.address, authority.certificate))
})

test('the JWKS endpoint must be an https URL or a file, and keys are loaded from a file', async () => {
  const settingOf = (value: string) => loadConfig({ flags: { 'sasl.oauthbearer.jwks.endpoint.url': value } })
  for (const wrong of [
    'http://127.0.0.1/keys',
    'HTTPS://x',
    'ftp://127.0.0.1/x',
    'data:,x',
    'https:///x',
    'keys.json',
  ]) {
    assert.throws(() => settingOf(wrong), /an https URL, or a file path/, wrong)
  }
  using directory = new CertificateDirectory()
  directory.write({ ca: KEYS })
  const path = directory.settings['tls.ca.file']
  const file = join(dirname(path), 'broker.toml')
  writeFileSync(file, `sasl.oauthbearer.jwks.endpoint.url = "${basename(path)}"`)
  assert.ok(loadConfig({ file }).effective.some(({ name, value }) => name.endsWith('endpoint.url') && value === path))
  for (const location of [path, `file://${path}`]) {
    settingOf(location)
    assert.equal(await readTokenKeySource(location), KEYS)
  }
})
