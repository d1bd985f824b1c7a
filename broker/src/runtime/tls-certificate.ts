/** Validates the PEM files of a TLS endpoint before use, because OpenSSL's errors name neither the file nor the fix. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { decodeText, messageOf } from '@stratalog/proto'
import { StartupError } from './startup-error.ts'

/** The PEM texts of a TLS endpoint, with the same field names as the options of `node:tls`. */
export interface TlsCertificate {
  /** The endpoint's own certificate, followed by those of intermediate CAs. */
  readonly cert: string
  readonly key: string
  /** The trusted CAs; undefined for Node's default trust store. */
  readonly ca: string | undefined
}

export interface CheckedCertificate extends TlsCertificate {
  /** The endpoint's own certificate, which is the first in the chain. */
  readonly leaf: X509Certificate
  /** The earliest expiry in the endpoint's certificate chain, ms since 1970. */
  readonly expiresAtMs: number
  readonly validFromMs: number
}

/** A file's content, and its name in error messages, such as `tls.cert.file (/etc/broker.pem)`. */
export interface NamedFile {
  readonly name: string
  readonly bytes: Uint8Array
}

export interface TlsFileContents {
  readonly cert: NamedFile
  readonly key: NamedFile
  readonly ca: NamedFile | null
}

/** OpenSSL's X509_CERT_AUX in DER, with the uses serverAuth and clientAuth. */
const TRUSTED_USES = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex')
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
const PRIVATE_KEY = /-----BEGIN ([A-Z]+ )*PRIVATE KEY-----[\s\S]+?-----END ([A-Z]+ )*PRIVATE KEY-----/

/**
 * Parses the files and checks that they belong together. The validity period is not checked.
 *
 * Errors: StartupError CERTIFICATE_UNUSABLE, which names the file.
 */
export function checkCertificate({ cert, key, ca }: TlsFileContents): CheckedCertificate {
  const chain = readCertificates(cert)
  const [leaf, ...authorities] = chain as [X509Certificate, ...X509Certificate[]]
  const privateKey = readKey(key)
  if (!leaf.checkPrivateKey(privateKey)) {
    throw unusable(key, `is not the key of the first certificate in ${cert.name}: use a matching certificate and key`)
  }
  if (authorities.length > 0 && !authorities.some((authority) => isIssuedBy(leaf, authority))) {
    throw unusable(cert, 'has a certificate chain without the issuer of its first certificate: put the issuer second')
  }
  const checked: CheckedCertificate = {
    leaf,
    cert: pemOf(chain),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
    ca: ca === null ? undefined : pemOf(readCertificates(ca)),
    expiresAtMs: Math.min(...chain.map(({ validToDate }) => validToDate.getTime())),
    validFromMs: Math.max(...chain.map(({ validFromDate }) => validFromDate.getTime())),
  }
  try {
    createSecureContext({ cert: checked.cert, key: checked.key, ca: checked.ca })
  } catch (error) {
    throw unusable(cert, `cannot be used for TLS: ${messageOf(error)}`, error)
  }
  return checked
}

/**
 * Marks each intermediate CA as trusted, because OpenSSL otherwise requires the root above it as well. Node's option
 * `allowPartialTrustChain` has no effect on servers.
 */
export function trustAnchors(ca: string | undefined): string | undefined {
  return ca?.replace(CERTIFICATE, (block) => {
    const { raw, issuer, subject } = new X509Certificate(block)
    if (issuer === subject) return block
    const lines = Buffer.concat([raw, TRUSTED_USES])
      .toString('base64')
      .replace(/.{1,64}/g, '$&\n')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  })
}

/** Splits a PEM text into its certificates. */
export function certificateBlocks(pem: string): string[] {
  return pem.match(CERTIFICATE) ?? []
}

function readCertificates(file: NamedFile): X509Certificate[] {
  const blocks = certificateBlocks(textOf(file))
  if (blocks.length === 0) throw unusable(file, 'has no certificate in PEM form (-----BEGIN CERTIFICATE-----)')
  return blocks.map((block, index) => {
    try {
      return new X509Certificate(block)
    } catch (error) {
      throw unusable(file, `has a corrupt certificate, number ${index + 1}`, error)
    }
  })
}

function readKey(file: NamedFile): KeyObject {
  const block = PRIVATE_KEY.exec(textOf(file))
  if (block === null) throw unusable(file, 'has no private key in PEM form (-----BEGIN PRIVATE KEY-----)')
  try {
    return createPrivateKey(block[0])
  } catch (error) {
    const problem = block[0].includes('ENCRYPTED')
      ? 'is protected by a passphrase: write the key without one (openssl pkey -in FILE -out NEW)'
      : 'has a corrupt private key'
    throw unusable(file, problem, error)
  }
}

function textOf(file: NamedFile): string {
  try {
    return decodeText(file.bytes)
  } catch {
    // A binary file (PKCS#12, JKS or DER) is treated as having no PEM blocks, which the caller reports.
    return ''
  }
}

function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey)
}

function pemOf(certificates: readonly X509Certificate[]): string {
  return certificates.map(String).join('')
}

function unusable({ name }: NamedFile, problem: string, cause?: unknown): StartupError {
  return new StartupError('CERTIFICATE_UNUSABLE', `${name} ${problem}`, { details: { file: name }, cause })
}
