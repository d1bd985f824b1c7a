/**
 * The properties by which a certificate can be revoked, including the CA that issued it.
 *
 * An issuer id is a hash of the CA's name, followed by a hash of the CA's key identifier if the certificate contains
 * one. The name alone is not enough, because clusters with the same cluster id have CAs with the same name.
 */
import { createHash, type X509Certificate } from 'node:crypto'
import { type DerElement, readElements } from './der.ts'

const HASH_CHARS = 12
/** The object identifiers 2.5.29.14 and 2.5.29.35 in DER. */
const SUBJECT_KEY_ID = Buffer.from('0603551d0e', 'hex')
const AUTHORITY_KEY_ID = Buffer.from('0603551d23', 'hex')
/** Context-specific tags of RFC 5280, 4.1 and 4.2.1.1. */
const TAG = { version: 0xa0, extensions: 0xa3, keyIdentifier: 0x80 } as const
/** Positions in TBSCertificate, not counting the optional version. */
const FIELD = { issuer: 2, subject: 4 } as const

/**
 * Identifies a certificate for revocation. The fingerprint of the whole certificate is not used, because the
 * certificate's holder can change the fingerprint by re-encoding an ECDSA signature.
 */
export interface CertificateIdentity {
  /** The serial number, in the format of {@link normalizeSerial}. */
  readonly serial: string
  /** SHA-256 of the DER-encoded SubjectPublicKeyInfo, in lower-case hexadecimal. */
  readonly keyHash: string
  /** The last common name of the subject; empty if there is none. */
  readonly commonName: string
  /** Start of the validity period, in seconds since 1970. */
  readonly notBeforeS: number
  /** The id of the issuing CA; see {@link issuerIdOf}. */
  readonly issuer: string
}

export function identityOf(certificate: X509Certificate): CertificateIdentity {
  const key = certificate.publicKey.export({ type: 'spki', format: 'der' })
  // Node returns undefined for an empty subject.
  const names = (certificate.subject ?? '').split('\n').filter((part) => part.startsWith('CN='))
  return {
    serial: normalizeSerial(certificate.serialNumber),
    keyHash: createHash('sha256').update(key).digest('hex'),
    commonName: names.at(-1)?.slice('CN='.length) ?? '',
    notBeforeS: Math.floor(Date.parse(certificate.validFrom) / 1000),
    issuer: issuerIdOf(certificate),
  }
}

/** Converts a serial number to lower-case hexadecimal without a sign, `0x`, colons or leading zeros. */
export function normalizeSerial(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(':', '')
    .replace(/^-?(0x)?0*(?=.)/, '')
}

/** The id of the CA that issued `certificate`. Empty if the certificate is not valid DER, which OpenSSL tolerates. */
function issuerIdOf(certificate: X509Certificate): string {
  return idOf(certificate, (fields) => {
    const parts = readElements(extensionOf(fields, AUTHORITY_KEY_ID)?.content ?? Buffer.alloc(0))
    return [fields[FIELD.issuer]?.bytes, parts.find(({ tag }) => tag === TAG.keyIdentifier)?.content]
  })
}

/** The id of a CA, computed from its own certificate. It equals the issuer id of the certificates that it issues. */
export function authorityIdOf(authority: X509Certificate): string {
  return idOf(authority, (fields) => [fields[FIELD.subject]?.bytes, extensionOf(fields, SUBJECT_KEY_ID)?.content])
}

/**
 * Compares two issuer ids. Only the hashes that both ids have are compared, so that a certificate without a key
 * identifier does not escape a revocation.
 */
export function isSameIssuer(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one)
}

function idOf({ raw }: X509Certificate, partsOf: (fields: readonly DerElement[]) => (Buffer | undefined)[]): string {
  try {
    const [content] = readElements(readElements(raw)[0]!.content)
    const fields = readElements(content!.content).filter(({ tag }) => tag !== TAG.version)
    return partsOf(fields)
      .map((part) => (part === undefined ? '' : createHash('sha256').update(part).digest('hex').slice(0, HASH_CHARS)))
      .join('')
  } catch {
    return ''
  }
}

function extensionOf(fields: readonly DerElement[], id: Buffer): DerElement | undefined {
  const list = fields.find(({ tag }) => tag === TAG.extensions)
  if (list === undefined) return undefined
  const extensions = readElements(readElements(list.content)[0]!.content).map(({ content }) => readElements(content))
  const value = extensions.find(([first]) => first?.bytes.equals(id))?.at(-1)
  return value && readElements(value.content)[0]
}
