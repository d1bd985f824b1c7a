import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { loadConfig } from '../config/load-config.ts'
import { RevokedCertificates } from '../config/revoked-certificates.ts'
import { peerTlsNotices } from '../config/security-settings.ts'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { createLogger } from '../runtime/logger.ts'
import { createClusterAuthority, issueBrokerCertificate } from '../security/certificates/identities.ts'
import { CertificateDirectory } from '../testing/certificates.ts'
import { openPeerTls, type PeerTls } from './peer-network.ts'

const logger = createLogger({ level: 'silent', brokerId: 1 })
const authority = createClusterAuthority('c')

function filesOf(t: TestContext, brokerId: number): CertificateDirectory {
  const directory = new CertificateDirectory()
  t.after(() => directory[Symbol.dispose]())
  const { certificate: cert, key } = issueBrokerCertificate(authority, {
    brokerId,
    clusterId: 'c',
    hosts: ['localhost'],
  })
  directory.write({ cert, key, ca: authority.certificate })
  return directory
}

async function open(
  t: TestContext,
  flags: Readonly<Record<string, string>>,
  clusterId: string | null = 'c',
): Promise<PeerTls | null> {
  const config = loadConfig({ flags: { 'peer.tls': 'required', ...flags } })
  const tls = await openPeerTls(config, {
    revoked: new RevokedCertificates('', () => ''),
    clusterId: () => clusterId,
    clock: SYSTEM_CLOCK,
    logger,
  })
  t.after(() => tls?.files.close())
  return tls
}

test('brokers use the files of the client port unless they have their own', async (t) => {
  const { settings } = filesOf(t, 1)
  const shared = await open(t, settings)
  const own = Object.fromEntries(Object.entries(settings).map(([name, path]) => [`peer.${name}`, path]))
  const separate = await open(t, {
    ...own,
    'tls.cert.file': 'nowhere',
    'tls.key.file': 'nowhere',
    'tls.ca.file': 'nowhere',
  })
  assert.equal(shared?.files.current.cert, separate?.files.current.cert)
  assert.equal(await open(t, { 'peer.tls': 'off' }), null)
  await assert.rejects(
    open(t, { ...settings, 'tls.ca.file': '' }),
    /neither peer\.tls\.ca\.file nor tls\.ca\.file is set, and peer\.tls = required needs one of them/,
  )
})

test('a certificate that peers would reject fails startup, and is ignored on reload', async (t) => {
  const [own, other] = [filesOf(t, 1), filesOf(t, 2)]
  await assert.rejects(open(t, other.settings), /is not for this broker: .*broker-1\.c\.stratalog/)
  await assert.rejects(open(t, own.settings, null), /cluster\.id is not set/)
  assert.ok(await open(t, { ...other.settings, join: 'localhost:9500' }, null))
  const tls = await open(t, own.settings)
  const { cert } = tls!.files.current
  const { certificate, key } = issueBrokerCertificate(authority, { brokerId: 2, clusterId: 'c', hosts: [] })
  own.write({ cert: certificate, key })
  await tls!.files.reload()
  assert.equal(tls!.files.current.cert, cert)
  assert.match(
    tls!.files
      .problems()
      .map(({ text }) => text)
      .join(),
    /is not for this broker/,
  )
})

test('brokers that allow plaintext peer connections report it, unless they listen only on loopback', () => {
  const noticesOf = (flags: Readonly<Record<string, string>>) => peerTlsNotices(loadConfig({ flags }).settings)
  const files = { 'tls.cert.file': 'c', 'tls.key.file': 'k', 'tls.ca.file': 'a' }
  assert.deepEqual(noticesOf({}), [])
  assert.match(noticesOf({ 'peer.listen': '0.0.0.0:9500' }).join(), /^peer\.tls = off: /)
  assert.match(noticesOf({ ...files, 'peer.tls': 'accept' }).join(), /^peer\.tls = accept: /)
  assert.match(noticesOf({ ...files, 'peer.tls': 'dial' }).join(), /^peer\.tls = dial: /)
  assert.deepEqual(noticesOf({ ...files, 'peer.tls': 'required' }), [])
})
