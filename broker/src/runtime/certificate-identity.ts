/** The properties by which a certificate can be revoked. */
import { createHash, type X509Certificate } from 'node:crypto'
import { issuerIdOf } from './certificate-issuer.ts'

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
