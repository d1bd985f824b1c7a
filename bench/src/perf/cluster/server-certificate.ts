/** A certificate for servers on this machine, in files that are deleted when it is disposed of. */
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '@stratalog/broker/testing'
import type { ServerCertificate } from '../systems/system.ts'

export class BenchCertificate implements ServerCertificate, Disposable {
  readonly file: string
  readonly caFile: string
  readonly #directory = new CertificateDirectory()

  constructor() {
    const ca = newCertificateAuthority()
    const server = newServerCertificate(ca)
    this.#directory.write({ cert: `${server.key}\n${server.certificate}`, ca: ca.certificate })
    this.file = this.#directory.settings['tls.cert.file']
    this.caFile = this.#directory.settings['tls.ca.file']
  }

  [Symbol.dispose](): void {
    this.#directory[Symbol.dispose]()
  }
}
