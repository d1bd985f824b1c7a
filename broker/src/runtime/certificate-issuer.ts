/**
 * Identifies the CA that issued a certificate, from the certificate alone.
 *
 * An issuer id is a hash of the CA's name, followed by a hash of the CA's key identifier if the certificate contains
 * one. The name alone is not enough, because clusters with the same cluster id have CAs with the same name.
 */
import { createHash, type X509Certificate } from 'node:crypto'
import { type DerElement, objectId, readElements } from './der.ts'

const HASH_CHARS = 12
const SUBJECT_KEY_ID = objectId('2.5.29.14')
const AUTHORITY_KEY_ID = objectId('2.5.29.35')
/** Context-specific tags of RFC 5280, 4.1 and 4.2.1.1. */
const TAG = { version: 0xa0, extensions: 0xa3, keyIdentifier: 0x80 } as const
/** Positions in TBSCertificate, not counting the optional version. */
const FIELD = { issuer: 2, subject: 4 } as const

/** The id of the CA that issued `certificate`. Empty if the certificate is not valid DER, which OpenSSL tolerates. */
export function issuerIdOf(certificate: X509Certificate): string {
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
