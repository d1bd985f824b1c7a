import assert from 'node:assert/strict'
import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { missingTool } from '@stratalog/test-support'
import { authorityIdOf, identityOf } from '../../runtime/certificate-identity.ts'
import { issueCertificate } from './certificate.ts'
import { createClusterAuthority, issueBrokerCertificate, issueClientCertificate } from './identities.ts'

const authority = createClusterAuthority('Orders_1')
const broker = issueBrokerCertificate(authority, {
  brokerId: 7,
  clusterId: 'Orders_1',
  hosts: ['a.example', '10.0.0.7', '2001:db8::7', '::ffff:10.0.0.7', 'bücher.example'],
})

test('a broker certificate is valid for its id and hosts only', () => {
  const certificate = new X509Certificate(broker.certificate)
  const options = { subject: 'never', wildcards: false } as const
  for (const name of ['broker-7.Orders_1.stratalog', 'a.example', 'xn--bcher-kva.example']) {
    assert.ok(certificate.checkHost(name, options), name)
  }
  for (const name of ['broker-8.Orders_1.stratalog', 'broker-7', 'b.example', '10.0.0.7']) {
    assert.equal(certificate.checkHost(name, options), undefined, name)
  }
  for (const address of ['10.0.0.7', '2001:db8:0:0::7', '::ffff:a00:7']) {
    assert.ok(certificate.checkIP(address), address)
  }
  assert.ok(certificate.checkIssued(new X509Certificate(authority.certificate)))
  assert.ok(certificate.checkPrivateKey(createPrivateKey(broker.key)))
})

test('the subject of a client certificate is only the client name, as its CN', () => {
  const certificate = new X509Certificate(issueClientCertificate(authority, { name: 'Zoë, O=x', days: 2 }).certificate)
  assert.equal(certificate.subject, 'CN=Zoë\\, O=x')
  assert.equal(certificate.subjectAltName, undefined)
  const leftMs = certificate.validToDate.getTime() - Date.now()
  assert.ok(leftMs > 47 * 3_600_000 && leftMs <= 48 * 3_600_000)
})

test('names that are invalid in a certificate are rejected', () => {
  const issue = (hosts: string[], commonName = 'x') =>
    issueCertificate(authority, { subject: { commonName }, hosts, usages: ['server'], notAfter: new Date() })
  for (const host of ['', 'a.example:9400', 'a b', 'a..b', 'fe80::1%eth0', `${'a.'.repeat(127)}a`]) {
    assert.throws(() => issue([host]), { code: 'INVALID_CONFIG', message: /is not a valid host name/ }, host)
  }
  assert.throws(() => issue([], 'x'.repeat(65)), { code: 'INVALID_CONFIG', message: /cannot be in a certificate/ })
  assert.throws(() => issue([], ''), { code: 'INVALID_CONFIG' })
})

test('broker and client accept each other in a TLS handshake', async () => {
  const client = issueClientCertificate(authority, { name: 'alice' })
  const ca = authority.certificate
  const server = createServer({ ca, cert: broker.certificate, key: broker.key, requestCert: true })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const accepted = once(server, 'secureConnection')
  const socket = connect({
    host: '127.0.0.1',
    port,
    servername: 'broker-7.Orders_1.stratalog',
    ca,
    cert: client.certificate,
    key: client.key,
  })
  await once(socket, 'secureConnect')
  const [peer] = (await accepted) as [TLSSocket]
  assert.equal(peer.authorized, true)
  assert.equal(peer.getPeerX509Certificate()?.subject, 'CN=alice')
  socket.destroy()
  server.close()
})

const whyNoOpenssl = spawnSync('openssl', ['version']).error === undefined ? false : missingTool('openssl')

test('OpenSSL accepts the certificates in strict mode, including those issued by its own RSA CA', {
  skip: whyNoOpenssl,
}, () => {
  const directory = mkdtempSync(join(tmpdir(), 'stratalog-certificates-'))
  const openssl = (...args: string[]): SpawnSyncReturns<string> =>
    spawnSync('openssl', args, { cwd: directory, encoding: 'utf8' })
  const verify = (purpose: string, file: string): SpawnSyncReturns<string> =>
    openssl('verify', '-x509_strict', '-check_ss_sig', '-purpose', purpose, '-CAfile', 'ca.pem', file)
  try {
    const subject = ['-subj', '/O=Example/CN=Company authority', '-addext', 'keyUsage=critical,keyCertSign']
    openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', 'ca.key', '-out', 'ca.pem', ...subject)
    const read = (file: string): string => readFileSync(join(directory, file), 'utf8')
    for (const issuer of [{ certificate: read('ca.pem'), key: read('ca.key') }, authority]) {
      writeFileSync(join(directory, 'ca.pem'), issuer.certificate)
      const identity = { brokerId: 1, clusterId: 'x', hosts: ['a.example'], days: 9_500 }
      writeFileSync(join(directory, 'broker.pem'), issueBrokerCertificate(issuer, identity).certificate)
      writeFileSync(join(directory, 'client.pem'), issueClientCertificate(issuer, { name: 'alice' }).certificate)
      for (const [purpose, file] of [
        ['sslserver', 'broker.pem'],
        ['sslclient', 'broker.pem'],
        ['sslclient', 'client.pem'],
      ]) {
        const { status, stderr } = verify(purpose!, file!)
        assert.equal(status, 0, `${file} as ${purpose}: ${stderr}`)
      }
      assert.notEqual(verify('sslserver', 'client.pem').status, 0)
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
})

/** The CA with the 8 bytes of its organization replaced. Issuing does not verify the CA's own signature. */
function authorityNamed(tag: number, hex: string): typeof authority {
  const raw = new X509Certificate(authority.certificate).raw.toString('hex')
  const name = Buffer.of(tag, 8, ...Buffer.from(hex, 'hex')).toString('hex')
  const changed = raw.replaceAll(`0c08${Buffer.from('Orders_1').toString('hex')}`, name)
  assert.notEqual(changed, raw)
  return { ...authority, certificate: new X509Certificate(Buffer.from(changed, 'hex')).toString() }
}

test('the issuer id of a certificate is the id of its CA, whatever the string type of the name', () => {
  const types = { utf8: 0x0c, teletex: 0x14, universal: 0x1c, bmp: 0x1e }
  for (const ca of [
    authorityNamed(types.utf8, '5a6fc3abf09f9880'),
    authorityNamed(types.teletex, '5a6feb205a6feb80'),
    authorityNamed(types.universal, '0000005a000020ac'),
    authorityNamed(types.bmp, '005a006f00eb20ac'),
  ]) {
    const issued = new X509Certificate(issueClientCertificate(ca, { name: 'alice' }).certificate)
    assert.equal(identityOf(issued).issuer, authorityIdOf(new X509Certificate(ca.certificate)))
  }
  const unsupported = authorityNamed(types.universal, '0000005a0001f600')
  assert.throws(() => issueClientCertificate(unsupported, { name: 'alice' }), { message: /unsupported encoding/ })
})

test('signing fails with a mismatched CA key or a certificate that is not a CA', () => {
  const other = createClusterAuthority('other')
  const issue = (certificate: string, key: string) => () =>
    issueClientCertificate({ certificate, key }, { name: 'alice' })
  assert.throws(issue(authority.certificate, other.key), { code: 'INVALID_CONFIG', message: /does not match its/ })
  assert.throws(issue(broker.certificate, broker.key), { code: 'INVALID_CONFIG', message: /not a CA certificate/ })
})
