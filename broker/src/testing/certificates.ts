/** Test certificates, generated on each run, and the files from which a broker loads them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCa, issueCertificate, type KeyedCertificate } from '../security/certificates/certificate.ts'

const DAY_MS = 86_400_000

/** Creates a certificate authority (CA) that is valid for a year. */
export function newCertificateAuthority(name = 'Test authority'): KeyedCertificate {
  return createCa({ commonName: name }, { notAfter: new Date(Date.now() + 365 * DAY_MS) })
}

/** Issues a certificate for `localhost` and 127.0.0.1 that expires in `days`. */
export function newServerCertificate(ca: KeyedCertificate, name = 'broker', days = 90): KeyedCertificate {
  return issueCertificate(ca, {
    subject: { commonName: name },
    hosts: ['localhost', '127.0.0.1'],
    usages: ['server', 'client'],
    notBefore: new Date(Date.now() - 30 * DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
  })
}

export function newClientCertificate(ca: KeyedCertificate, name: string): KeyedCertificate {
  const notAfter = new Date(Date.now() + DAY_MS)
  return issueCertificate(ca, {
    subject: { commonName: name, organization: 'test' },
    usages: ['client'],
    notAfter,
  })
}

/** A temporary directory for the certificate, key and CA files (`tls.*.file`). It is removed on disposal. */
export class CertificateDirectory implements Disposable {
  readonly path: string = mkdtempSync(join(tmpdir(), 'stratalog-tls-'))

  /** Writes or replaces the files whose content is given. */
  write({ cert, key, ca }: { readonly cert?: string; readonly key?: string; readonly ca?: string }): void {
    const contents = Object.entries({ cert, key, ca })
    for (const [name, text] of contents) {
      if (text !== undefined) writeFileSync(join(this.path, `${name}.pem`), text, { mode: 0o600 })
    }
  }

  get settings(): Record<'tls.cert.file' | 'tls.key.file' | 'tls.ca.file', string> {
    const fileOf = (name: string): string => join(this.path, `${name}.pem`)
    return { 'tls.cert.file': fileOf('cert'), 'tls.key.file': fileOf('key'), 'tls.ca.file': fileOf('ca') }
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true })
  }
}
