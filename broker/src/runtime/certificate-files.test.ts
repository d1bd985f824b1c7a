import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { rmSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { issueCertificate } from '../security/certificates/certificate.ts'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '../testing/certificates.ts'
import { CertificateFiles } from './certificate-files.ts'

const DAY_MS = 86_400_000
const authority = newCertificateAuthority()
const { certificate: cert, key } = newServerCertificate(authority)
const other = newServerCertificate(authority, 'other')
const ca = authority.certificate

async function open(t: TestContext, contents: { cert?: string; key?: string; ca?: string } = {}, hosts: string[] = []) {
  const directory = new CertificateDirectory()
  t.after(() => directory[Symbol.dispose]())
  directory.write({ cert, key, ca, ...contents })
  const clock = new ManualClock(Date.now())
  const lines: string[] = []
  const write = (_fields: object, message: string): void => void lines.push(message)
  const paths = Object.fromEntries(
    Object.entries(directory.settings).map(([setting, path]) => [setting.split('.')[1], { setting, path }]),
  ) as unknown as Parameters<typeof CertificateFiles.open>[0]['paths']
  const files = await CertificateFiles.open({ paths, hosts, clock, logger: { info: write, warn: write, error: write } })
  t.after(() => files.close())
  return { directory, clock, lines, files }
}

test('files that were replaced are used within ten seconds', async (t) => {
  const { files, directory, clock } = await open(t)
  let changes = 0
  files.onChange(() => changes++)
  await clock.advance(30_000)
  // No new reload starts while one is reading the files, and the manual clock does not advance meanwhile.
  await files.reload()
  assert.equal(changes, 0)
  directory.write({ cert: other.certificate, key: other.key })
  await clock.advance(10_000)
  await until(() => changes === 1, 'the change')
  assert.equal(files.current.cert, other.certificate)
  assert.deepEqual(files.problems(), [])
})

test('invalid files are ignored and reported until they are fixed', async (t) => {
  const { files, directory, lines } = await open(t)
  const before = files.current
  const expired = newServerCertificate(authority, 'late', -1)
  const bad: ReadonlyArray<readonly [object, RegExp]> = [
    [{ cert: other.certificate }, /tls\.key\.file .* is not the key of the first certificate in tls\.cert\.file/],
    [{ cert: expired.certificate, key: expired.key }, /tls\.cert\.file .* expired on/],
    [{ cert: '', key }, /tls\.cert\.file .* has no certificate/],
    [{ cert: cert + newCertificateAuthority('x').certificate }, /without the issuer of its first certificate/],
    [{ cert, ca: 'nothing' }, /tls\.ca\.file .* has no certificate/],
  ]
  for (const [contents, problem] of bad) {
    directory.write(contents)
    await files.reload()
    await files.reload()
    assert.match(
      files
        .problems()
        .map(({ text }) => text)
        .join(),
      problem,
    )
    assert.match(
      files
        .problems()
        .map(({ text }) => text)
        .join(),
      /^it keeps using its old TLS certificate/,
    )
    assert.equal(files.current, before)
  }
  assert.equal(lines.length, bad.length, 'each is logged once')
  directory.write({ ca })
  await files.reload()
  assert.deepEqual(files.problems(), [])
  rmSync(directory.settings['tls.key.file'])
  await files.reload()
  assert.match(
    files
      .problems()
      .map(({ text }) => text)
      .join(),
    /tls\.key\.file .* cannot be read: ENOENT/,
  )
})

test('a short-lived certificate is reported only in the last quarter of its lifetime', async (t) => {
  const validity = { notBefore: new Date(), notAfter: new Date(Date.now() + 7 * DAY_MS) }
  const week = issueCertificate(authority, { subject: { commonName: 'week' }, usages: ['server'], ...validity })
  const { files, clock } = await open(t, { cert: week.certificate, key: week.key })
  clock.suspend(5 * DAY_MS)
  assert.deepEqual(files.problems(), [])
  clock.suspend(0.5 * DAY_MS)
  assert.match(files.problems()[0]!.text, /expires in 1 day/)
})

test('a certificate that is about to expire is reported as a problem', async (t) => {
  const { files, clock } = await open(t)
  clock.suspend(59 * DAY_MS)
  assert.deepEqual(files.problems(), [])
  clock.suspend(2 * DAY_MS)
  assert.match(
    files
      .problems()
      .map(({ text }) => text)
      .join(),
    /expires in 28 days, on 20\d\d-\d\d-\d\d: replace the file/,
  )
  clock.suspend(30 * DAY_MS)
  assert.match(
    files
      .problems()
      .map(({ text }) => text)
      .join(),
    /expired on 20/,
  )
})

test('a certificate without the advertised hosts is reported as a problem', async (t) => {
  const { files } = await open(t, {}, ['localhost', '127.0.0.1', 'a.example', '10.0.0.1'])
  const hosts = files.problems().map(({ text }) => / is not valid for the advertised host (\S+),/.exec(text)?.[1])
  assert.deepEqual(hosts, ['a.example', '10.0.0.1'])
})

test('a broker starts with an expired certificate and reports it', async (t) => {
  const expired = newServerCertificate(authority, 'late', -1)
  const { lines, files, directory } = await open(t, { cert: expired.certificate, key: expired.key })
  assert.match(lines.join(), /expired on .* clients refuse it/)
  directory.write({ cert, key })
  await files.reload()
  assert.deepEqual(files.problems(), [])
})

test('common file layouts are accepted, and unusable files get a specific error', async (t) => {
  const windows = cert.replaceAll('\n', '\r\n')
  const chain = `\ufeffIssuer: somebody\r\n${windows}\r\nSubject: the authority\r\n${ca}`
  const { files } = await open(t, {
    cert: chain,
    key: `-----BEGIN EC PARAMETERS-----\nx\n-----END EC PARAMETERS-----\n${key}`,
  })
  assert.equal(files.current.cert, cert + ca)
  const locked = createPrivateKey(key).export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'x' })
  const damaged = key.replace(/\n..../, '\n!!!!')
  const refused: ReadonlyArray<readonly [object, RegExp]> = [
    [{ key: String(locked) }, /is protected by a passphrase/],
    [{ key: damaged }, /has a corrupt private key/],
    [{ key: cert }, /tls\.key\.file .* has no private key/],
    [{ cert: cert.replace(/\n......../, '\nAAAAAAAA') }, /has a corrupt certificate, number 1/],
  ]
  for (const [contents, message] of refused) {
    await assert.rejects(open(t, contents), { code: 'CERTIFICATE_UNUSABLE', message })
  }
})
