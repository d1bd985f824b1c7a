/**
 * Creates X.509 certificates (RFC 5280) for a private certificate authority (CA).
 *
 * New keys use the curve P-256. The CA's key may also be RSA, so that an existing CA can be used.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto'
import { StratalogError } from '@stratalog/proto'
import {
  bitString,
  element,
  explicit,
  implicitlyTagged,
  objectId,
  readElements,
  sequence,
  TAG,
  time,
  unsignedInteger,
} from '../../runtime/der.ts'
import { alternativeName } from './alternative-name.ts'

/** A certificate and its private key, both in PEM. The key is PKCS#8 without a password. */
export interface KeyedCertificate {
  readonly certificate: string
  readonly key: string
}

export interface SubjectName {
  /** `commonName` and `organization` each have at most 64 characters. */
  readonly commonName: string
  readonly organization?: string
}

export interface Validity {
  /** Default: one hour ago, to tolerate clock skew. */
  readonly notBefore?: Date
  readonly notAfter: Date
}

export interface CertificateRequest extends Validity {
  readonly subject: SubjectName
  /** DNS names and IP addresses of the subject. */
  readonly hosts?: readonly string[]
  /** Whether the certificate authenticates a TLS server, a client or both. */
  readonly usages: readonly ('server' | 'client')[]
}

const HOUR_MS = 3_600_000
const NAME_LENGTH_MAX = 64
const OID = {
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyId: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
} as const
/** The signature algorithm for each type of CA key: ecdsa-with-SHA256 or sha256WithRSAEncryption. */
const SIGNATURE_ALGORITHMS: Readonly<Record<string, Buffer>> = {
  ec: sequence(objectId('1.2.840.10045.4.3.2')),
  rsa: sequence(objectId('1.2.840.113549.1.1.11'), element(TAG.null)),
}
const TRUE = element(TAG.boolean, Buffer.of(0xff))
/** The KeyUsage bits: digitalSignature for a leaf certificate; keyCertSign and cRLSign for a CA. */
const LEAF_KEY_USAGE = bitString(Buffer.of(0b1000_0000), 7)
const CA_KEY_USAGE = bitString(Buffer.of(0b0000_0110), 1)

interface Issuer {
  /** The issuer's name in DER. */
  readonly name: Buffer
  readonly keyId: Buffer
  readonly key: KeyObject
}

/** Creates a CA that can sign broker and client certificates, but no intermediate CAs. Errors: INVALID_CONFIG. */
export function createCa(subject: SubjectName, validity: Validity): KeyedCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const name = encodeName(subject)
  const keyId = keyIdOf(publicKey)
  return buildCertificate(publicKey, privateKey, { name, keyId, key: privateKey }, name, validity, [
    extension(OID.basicConstraints, sequence(TRUE, unsignedInteger(Buffer.of(0))), true),
    extension(OID.keyUsage, CA_KEY_USAGE, true),
  ])
}

/** Issues a certificate with a new key. Errors: INVALID_CONFIG for an invalid name, host or CA key. */
export function issueCertificate(authority: KeyedCertificate, request: CertificateRequest): KeyedCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const { subject, hosts = [], usages } = request
  const issuer = readIssuer(authority)
  return buildCertificate(publicKey, privateKey, issuer, encodeName(subject), request, [
    extension(OID.keyUsage, LEAF_KEY_USAGE, true),
    extension(OID.extendedKeyUsage, sequence(...usages.map((usage) => objectId(OID[usage])))),
    extension(OID.authorityKeyId, sequence(implicitlyTagged(0, issuer.keyId))),
    ...(hosts.length === 0 ? [] : [extension(OID.alternativeNames, sequence(...hosts.map(alternativeName)))]),
  ])
}

function buildCertificate(
  publicKey: KeyObject,
  privateKey: KeyObject,
  issuer: Issuer,
  subject: Buffer,
  { notBefore = new Date(Date.now() - HOUR_MS), notAfter }: Validity,
  extensions: readonly Buffer[],
): KeyedCertificate {
  const algorithm = SIGNATURE_ALGORITHMS[issuer.key.asymmetricKeyType ?? '']
  if (algorithm === undefined)
    throw invalidConfigError(`the CA key is ${issuer.key.asymmetricKeyType}`, 'Use EC or RSA.')
  const keyId = extension(OID.subjectKeyId, element(TAG.octetString, keyIdOf(publicKey)))
  const content = sequence(
    explicit(0, unsignedInteger(Buffer.of(2))),
    unsignedInteger(randomBytes(16)),
    algorithm,
    issuer.name,
    sequence(time(notBefore), time(notAfter)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(keyId, ...extensions)),
  )
  const certificate = sequence(content, algorithm, bitString(sign('sha256', content, issuer.key)))
  const lines = certificate.toString('base64').replaceAll(/.{64}(?!$)/g, '$&\n')
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  }
}

function extension(id: string, value: Uint8Array, isCritical = false): Buffer {
  return sequence(objectId(id), ...(isCritical ? [TRUE] : []), element(TAG.octetString, value))
}

function encodeName({ organization, commonName }: SubjectName): Buffer {
  const parts = [
    ...(organization === undefined ? [] : [[OID.organization, organization]]),
    [OID.commonName, commonName],
  ]
  return sequence(
    ...parts.map(([id = '', text = '']) => {
      if (text === '' || [...text].length > NAME_LENGTH_MAX) {
        throw invalidConfigError(
          `${JSON.stringify(text)} cannot be in a certificate`,
          `Give 1 to ${NAME_LENGTH_MAX} characters.`,
        )
      }
      return element(TAG.set, sequence(objectId(id), element(TAG.utf8String, Buffer.from(text))))
    }),
  )
}

function readIssuer({ certificate, key }: KeyedCertificate): Issuer {
  const parsed = new X509Certificate(certificate)
  const privateKey = createPrivateKey(key)
  if (!parsed.ca)
    throw invalidConfigError('the certificate is not a CA certificate', 'Provide the certificate of the CA.')
  if (!parsed.checkPrivateKey(privateKey)) {
    throw invalidConfigError('the CA key does not match its certificate', 'Provide a matching key and certificate.')
  }
  const [content] = readElements(readElements(parsed.raw)[0]!.content)
  // The fields are version, serial number, algorithm, issuer, validity, subject and key. Extensions come last.
  const fields = readElements(content!.content)
  return {
    name: fields[5]!.bytes,
    keyId: keyIdIn(fields.at(-1)!.content) ?? keyIdOf(parsed.publicKey),
    key: privateKey,
  }
}

/**
 * Returns the subject key id in a certificate's extensions; null if there is none. A CA's key id must be read instead
 * of computed, because other tools do not always derive it with SHA-1.
 */
function keyIdIn(extensions: Buffer): Buffer | null {
  const id = objectId(OID.subjectKeyId)
  const fields = readElements(readElements(extensions)[0]!.content).map(({ content }) => readElements(content))
  const value = fields.find(([first]) => first?.bytes.equals(id))?.at(-1)
  return value === undefined ? null : readElements(value.content)[0]!.content
}

/** SHA-1 of the key's bits (RFC 5280, 4.2.1.2). It is only an identifier and has no security role. */
function keyIdOf(key: KeyObject): Buffer {
  const publicKey = key.type === 'public' ? key : createPublicKey(key)
  const [, bits] = readElements(readElements(publicKey.export({ type: 'spki', format: 'der' }))[0]!.content)
  return createHash('sha1').update(bits!.content.subarray(1)).digest()
}

function invalidConfigError(message: string, hint: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, { hint })
}
