/**
 * Loads the certificate, key and CAs of a TLS endpoint from files that may be replaced at runtime.
 *
 * The files are reloaded every ten seconds, and by {@link CertificateFiles.reload}. If the new files are inconsistent
 * or not currently valid, the endpoint keeps the old ones and {@link CertificateFiles.problems} reports why.
 */

import type { X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { isIP } from 'node:net'
import { messageOf } from '@stratalog/proto'
import type { Clock } from './clock.ts'
import type { EventLog } from './event-log.ts'
import { Listeners } from './listeners.ts'
import { type ReportedProblem, reported } from './reported-problem.ts'
import { StartupError } from './startup-error.ts'
import { type CheckedCertificate, checkCertificate, type NamedFile, type TlsFileContents } from './tls-certificate.ts'

/** The file paths, with the names of their settings for error messages. */
export interface CertificatePaths {
  readonly cert: FileSetting
  readonly key: FileSetting
  /** Null if the endpoint has no CA file. */
  readonly ca: FileSetting | null
}

export interface FileSetting {
  readonly setting: string
  readonly path: string
}

export interface CertificateFilesOptions {
  readonly paths: CertificatePaths
  /** The advertised DNS names and addresses. Clients reject a certificate that lacks them. */
  readonly hosts?: readonly string[]
  /**
   * An additional check of the certificate. Returns null if it passes. Otherwise returns the text that follows the
   * file's setting and path in the error message.
   */
  readonly defectOf?: (certificate: X509Certificate) => string | null
  readonly clock: Pick<Clock, 'nowMs' | 'every'>
  readonly logger: EventLog
}

/** The expiry of a certificate, and the setting that names its file. */
export interface CertificateExpiry {
  readonly setting: string
  /** The expiry time, in ms since 1970. */
  readonly expiresAtMs: number
  /** The whole period of its validity. */
  readonly lifetimeMs?: number
}

const POLL_INTERVAL_MS = 10_000
const DAY_MS = 86_400_000
/** How long before its expiry a certificate is reported as a problem. */
const WARNING_DAYS = 30
/** A short-lived one is reported only in this last share of its lifetime. Issuers renew it when a third is left. */
const WARNING_SHARE = 1 / 4

export class CertificateFiles {
  readonly #options: CertificateFilesOptions
  readonly #changeListeners = new Listeners()
  /** Stops polling the files. */
  readonly close: () => void
  #contents: TlsFileContents
  #current: CheckedCertificate
  /** Why the last reload failed; null if it succeeded. */
  #reloadError: string | null = null
  #isLoading = false
  #lastLoad: Promise<void> = Promise.resolve()

  private constructor(options: CertificateFilesOptions, contents: TlsFileContents, current: CheckedCertificate) {
    this.#options = options
    this.#contents = contents
    this.#current = current
    this.close = options.clock.every(POLL_INTERVAL_MS, () => {
      if (!this.#isLoading) void this.reload()
    })
  }

  /**
   * Loads the files and starts polling them. An expired certificate does not fail the call, but is reported in
   * {@link problems}.
   *
   * Errors: StartupError CERTIFICATE_UNUSABLE.
   */
  static async open(options: CertificateFilesOptions): Promise<CertificateFiles> {
    const { paths, logger } = options
    const contents = await readFiles(paths)
    const current = check(contents, options)
    const { mode } = await stat(paths.key.path)
    const files = new CertificateFiles(options, contents, current)
    for (const { text } of files.problems()) logger.warn({}, text)
    if ((mode & 0o007) !== 0) {
      const { setting, path } = paths.key
      logger.warn({ path }, `the private key is world-readable: restrict the permissions of ${setting}`)
    }
    return files
  }

  get current(): CheckedCertificate {
    return this.#current
  }

  /** Whether the certificate in use is within its validity period. */
  get isValid(): boolean {
    return isValidAt(this.#options.clock.nowMs(), this.#current)
  }

  /** The expiry of the certificate in use. */
  get expiry(): CertificateExpiry {
    const { validFromMs, expiresAtMs } = this.#current
    return { setting: this.#options.paths.cert.setting, expiresAtMs, lifetimeMs: expiresAtMs - validFromMs }
  }

  /** @returns a function that removes the listener. */
  onChange(listener: () => void): () => void {
    return this.#changeListeners.add(listener)
  }

  /** Reloads the files and uses them if they are valid. Resolves once they are accepted or rejected; never rejects. */
  reload(): Promise<void> {
    this.#lastLoad = this.#lastLoad.then(() => this.#load())
    return this.#lastLoad
  }

  problems(): readonly ReportedProblem[] {
    const { paths, hosts = [], clock } = this.#options
    const { setting, path } = paths.cert
    const name = `certificate of ${setting} (${path})`
    const { validFromMs, expiresAtMs } = this.#current
    const leftMs = expiresAtMs - clock.nowMs()
    const daysLeft = Math.floor(leftMs / DAY_MS)
    const expiry = new Date(expiresAtMs).toISOString().slice(0, 10)
    const outdated = [
      ...(this.#reloadError === null ? [] : [`it keeps using its old TLS certificate: ${this.#reloadError}`]),
      ...(daysLeft >= 0 && daysLeft < WARNING_DAYS && leftMs < WARNING_SHARE * (expiresAtMs - validFromMs)
        ? [`its ${name} expires in ${daysLeft} days, on ${expiry}: replace the file`]
        : []),
    ]
    const rejected = [
      ...(daysLeft < 0 ? [`its ${name} expired on ${expiry}, and clients refuse it: replace the file`] : []),
      ...hosts
        .filter((host) => !coversHost(this.#current.leaf, host))
        .map((host) => `its ${name} is not valid for the advertised host ${host}, so clients will reject it`),
    ]
    return [...reported('certificate-outdated', ...outdated), ...reported('certificate-rejected', ...rejected)]
  }

  async #load(): Promise<void> {
    const { paths, clock, logger } = this.#options
    this.#isLoading = true
    try {
      const contents = await readFiles(paths)
      if (!areEqual(contents, this.#contents)) {
        const loaded = check(contents, this.#options)
        const nowMs = clock.nowMs()
        if (isValidAt(nowMs, this.#current)) checkValidityPeriod(loaded, contents.cert, nowMs)
        this.#contents = contents
        this.#current = loaded
        logger.info({ expiresAt: new Date(loaded.expiresAtMs).toISOString() }, 'a new TLS certificate is in use')
        this.#changeListeners.notify()
      }
      this.#reloadError = null
    } catch (error) {
      const reloadError = messageOf(error)
      if (reloadError !== this.#reloadError)
        logger.error({ err: error }, 'keeping the old TLS certificate because the new files are invalid')
      this.#reloadError = reloadError
    } finally {
      this.#isLoading = false
    }
  }
}

function check(contents: TlsFileContents, { defectOf }: CertificateFilesOptions): CheckedCertificate {
  const checked = checkCertificate(contents)
  const defect = defectOf?.(checked.leaf) ?? null
  if (defect !== null) throw new StartupError('CERTIFICATE_UNUSABLE', `${contents.cert.name} ${defect}`)
  return checked
}

function coversHost(certificate: X509Certificate, host: string): boolean {
  const match = isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)
  return match !== undefined
}

function isValidAt(nowMs: number, { validFromMs, expiresAtMs }: CheckedCertificate): boolean {
  return nowMs >= validFromMs && nowMs < expiresAtMs
}

function checkValidityPeriod(certificate: CheckedCertificate, { name }: NamedFile, nowMs: number): void {
  if (isValidAt(nowMs, certificate)) return
  const { validFromMs, expiresAtMs } = certificate
  const problem =
    nowMs < validFromMs
      ? `is not valid before ${new Date(validFromMs).toISOString()}`
      : `expired on ${new Date(expiresAtMs).toISOString()}`
  throw new StartupError('CERTIFICATE_UNUSABLE', `${name} ${problem}`)
}

/** Reads the files in order, so that the error is always about the first unreadable one. */
async function readFiles({ cert, key, ca }: CertificatePaths): Promise<TlsFileContents> {
  return { cert: await read(cert), key: await read(key), ca: ca === null ? null : await read(ca) }
}

async function read({ setting, path }: FileSetting): Promise<NamedFile> {
  const name = `${setting} (${path})`
  try {
    return { name, bytes: await readFile(path) }
  } catch (cause) {
    throw new StartupError('CERTIFICATE_UNUSABLE', `${name} cannot be read: ${messageOf(cause)}`, { cause })
  }
}

function areEqual(left: TlsFileContents, right: TlsFileContents): boolean {
  const isSame = (one: NamedFile | null, other: NamedFile | null): boolean =>
    Buffer.compare(one?.bytes ?? Buffer.alloc(0), other?.bytes ?? Buffer.alloc(0)) === 0
  return isSame(left.cert, right.cert) && isSame(left.key, right.key) && isSame(left.ca, right.ca)
}
