/**
 * The value of the setting `tls.revoked.certificates`: entries separated by commas.
 *
 * ```
 *  key:SHA256[:NOTE]          every certificate with this public key, including renewed ones
 *  serial:HEX[@ISSUER][:NOTE] the certificate with this serial number
 *  name:CN[@ISSUER]:SECONDS   every certificate with this common name whose validity began at or before this time
 * ```
 * CN and NOTE are percent-encoded. NOTE is for display only. Names and serial numbers are unique only within one CA, so
 * ISSUER limits an entry to one CA. An entry without ISSUER applies to all CAs.
 */
import { type CertificateIdentity, isSameIssuer, normalizeSerial } from '../runtime/certificate-identity.ts'

export const REVOKED_CERTIFICATES = 'tls.revoked.certificates'

/** Maximum length of the value. Older versions of Kafka's DescribeConfigs cannot carry a longer one. */
export const REVOKED_CHARS_MAX = 32_000

/** One entry of the list. An empty `issuer` matches any CA. */
export type Revocation =
  | { readonly kind: 'key'; readonly keyHash: string; readonly note: string }
  | { readonly kind: 'serial'; readonly serial: string; readonly issuer: string; readonly note: string }
  | { readonly kind: 'name'; readonly commonName: string; readonly issuer: string; readonly notBeforeS: number }

const ENTRY_PATTERN = /^(key|serial|name):([\w.~%!*'()-]+)(?:@((?:[\da-f]{12}){1,2}))?(?::([\w.~%!*'()-]+))?$/

/** Parses one entry of the list. Returns null if it is malformed. */
export function parseRevocation(entry: string): Revocation | null {
  const [, kind, value = '', issuer = '', lastField = ''] = ENTRY_PATTERN.exec(entry) ?? []
  const [name, note] = [percentDecoded(value), percentDecoded(lastField)]
  if (name === null || note === null) return null
  if (kind === 'key' && issuer === '' && /^[\da-f]{64}$/i.test(value))
    return { kind, keyHash: value.toLowerCase(), note }
  if (kind === 'serial' && /^[\da-f]{1,64}$/i.test(value)) return { kind, serial: normalizeSerial(value), issuer, note }
  if (kind === 'name' && /^\d{1,11}$/.test(lastField))
    return { kind, commonName: name, issuer, notBeforeS: Number(lastField) }
  return null
}

export function formatRevocation(revocation: Revocation): string {
  const id = revocationId(revocation)
  return revocation.kind === 'name' || revocation.note === '' ? id : `${id}:${encodeURIComponent(revocation.note)}`
}

/** The entry without its note. Entries with the same id revoke the same certificates. */
export function revocationId(revocation: Revocation): string {
  switch (revocation.kind) {
    case 'key':
      return `key:${revocation.keyHash}`
    case 'serial':
      return `serial:${revocation.serial}${issuerSuffix(revocation)}`
    case 'name':
      return `name:${encodeURIComponent(revocation.commonName)}${issuerSuffix(revocation)}:${revocation.notBeforeS}`
  }
}

/** Whether `text` is a list of entries, or a change in which every entry has the prefix `+` or `-`. */
export function isRevocationText(text: string): boolean {
  if (text.length > REVOKED_CHARS_MAX) return false
  const prefix = isRevocationChange(text) ? /^[+-]/ : /^/
  return entriesOf(text).every((entry) => prefix.test(entry) && parseRevocation(entry.replace(prefix, '')) !== null)
}

export function isRevocationChange(text: string): boolean {
  return text.startsWith('+') || text.startsWith('-')
}

/**
 * Returns the list that results from setting `text`, without duplicates. The controller applies additions and removals
 * to the committed list, so that concurrent changes do not overwrite each other.
 *
 * @param text a whole list or a change; see {@link isRevocationText}.
 */
export function applyRevocationText(currentList: string, text: string): string {
  const steps = isRevocationChange(text) ? [...entriesOf(currentList), ...entriesOf(text)] : entriesOf(text)
  const byId = new Map<string, Revocation>()
  for (const step of steps) {
    const revocation = parseRevocation(step.replace(/^[+-]/, ''))
    if (revocation === null) continue
    const id = revocationId(revocation)
    if (step.startsWith('-')) byId.delete(id)
    else if (!byId.has(id)) byId.set(id, revocation)
  }
  return Array.from(byId.values(), formatRevocation).join(',')
}

/** A parsed list. Immutable. */
export class RevocationList {
  readonly entries: readonly Revocation[]
  /** The entries, indexed by the key hash, serial number or common name that they match. */
  readonly #candidates: ReadonlyMap<string, readonly Revocation[]>

  constructor(text: string) {
    this.entries = entriesOf(applyRevocationText('', text)).flatMap((entry) => parseRevocation(entry) ?? [])
    this.#candidates = Map.groupBy(this.entries, lookupKeyOf)
  }

  revokes({ serial, keyHash, commonName, notBeforeS, issuer }: CertificateIdentity): boolean {
    if (this.entries.length === 0) return false
    const applies = (entry: Revocation): boolean => {
      if (entry.kind === 'key') return true
      return isSameIssuer(entry.issuer, issuer) && (entry.kind === 'serial' || notBeforeS <= entry.notBeforeS)
    }
    const keys = [`key:${keyHash}`, `serial:${serial}`, `name:${commonName}`]
    return keys.some((key) => this.#candidates.get(key)?.some(applies))
  }
}

/** A broker's effective revocations: those in its own configuration plus the cluster-wide ones. */
export class RevokedCertificates {
  readonly #configured: RevocationList
  readonly #currentText: () => string
  #text = ''
  #current = new RevocationList('')

  /**
   * @param configured the value at startup.
   * @param currentText returns the current value.
   */
  constructor(configured: string, currentText: () => string) {
    this.#configured = new RevocationList(configured)
    this.#currentText = currentText
  }

  /** Whether the certificate is revoked. This is cheap enough to be called for every frame. */
  has(certificate: CertificateIdentity): boolean {
    const text = this.#currentText()
    if (text !== this.#text) {
      this.#text = text
      this.#current = new RevocationList(text)
    }
    return this.#current.revokes(certificate) || this.#configured.revokes(certificate)
  }
}

function lookupKeyOf(revocation: Revocation): string {
  switch (revocation.kind) {
    case 'key':
      return `key:${revocation.keyHash}`
    case 'serial':
      return `serial:${revocation.serial}`
    case 'name':
      return `name:${revocation.commonName}`
  }
}

function issuerSuffix({ issuer }: { readonly issuer: string }): string {
  return issuer === '' ? '' : `@${issuer}`
}

function entriesOf(text: string): string[] {
  return text === '' ? [] : text.split(',')
}

function percentDecoded(text: string): string | null {
  try {
    return decodeURIComponent(text)
  } catch {
    return null
  }
}
