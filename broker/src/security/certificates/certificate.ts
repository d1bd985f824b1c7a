/**
 * Creates X.509 certificates (RFC 5280) for a private certificate authority (CA).
 *
 * New keys use the curve P-256. The CA's key may also be RSA, so that an existing CA can be used.
 */
import {
  createHash,
  createPrivateKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  randomInt,
  sign,
  X509Certificate,
} from 'node:crypto'
// A named import would collide with the `createRequire` that a bundler's banner declares.
import nodeModule from 'node:module'
import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import type * as Schema from '@peculiar/asn1-schema'
import type * as X509 from '@peculiar/asn1-x509'
import { StratalogError } from '@stratalog/proto'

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
const DNS_NAME_LENGTH_MAX = 253
const DNS_NAME_PATTERN = /^(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*$/i
const OID = { commonName: '2.5.4.3', organization: '2.5.4.10' } as const
/** The signature algorithm for each type of CA key: ecdsa-with-SHA256 or sha256WithRSAEncryption. */
const SIGNATURE_ALGORITHMS: Readonly<Record<string, Partial<X509.AlgorithmIdentifier>>> = {
  ec: { algorithm: '1.2.840.10045.4.3.2' },
  rsa: { algorithm: '1.2.840.113549.1.1.11', parameters: null },
}

/**
 * The library is loaded on first use, because most programs that import this file issue no certificates. A CommonJS
 * bundle has no `import.meta.url`.
 */
const lazyRequire = nodeModule.createRequire(import.meta.url ?? __filename)
const loadX509 = (): typeof X509 => lazyRequire('@peculiar/asn1-x509')
/** Resolved from `asn1-x509`, because a second installed copy of the encoder would not know its types. */
const loadSchema = (): typeof Schema =>
  nodeModule.createRequire(lazyRequire.resolve('@peculiar/asn1-x509'))('@peculiar/asn1-schema')

interface Issuer {
  readonly name: X509.Name
  readonly keyId: ArrayBuffer
  readonly key: KeyObject
}

/** Creates a CA that can sign broker and client certificates, but no intermediate CAs. Errors: INVALID_CONFIG. */
export function createCa(subject: SubjectName, validity: Validity): KeyedCertificate {
  const x509 = loadX509()
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const name = encodeName(subject)
  const keyId = keyIdOf(publicKey)
  return buildCertificate(publicKey, privateKey, { name, keyId, key: privateKey }, name, validity, [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }), true),
    extension(
      x509.id_ce_keyUsage,
      new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign),
      true,
    ),
  ])
}

/** Issues a certificate with a new key. Errors: INVALID_CONFIG for an invalid name, host or CA key. */
export function issueCertificate(authority: KeyedCertificate, request: CertificateRequest): KeyedCertificate {
  const x509 = loadX509()
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const { subject, hosts = [], usages } = request
  const issuer = readIssuer(authority)
  const purposes = usages.map((usage) => (usage === 'server' ? x509.id_kp_serverAuth : x509.id_kp_clientAuth))
  const keyIdentifier = new x509.KeyIdentifier(issuer.keyId)
  const names = new x509.SubjectAlternativeName(hosts.map((host) => new x509.GeneralName(alternativeName(host))))
  return buildCertificate(publicKey, privateKey, issuer, encodeName(subject), request, [
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature), true),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage(purposes)),
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier })),
    ...(hosts.length === 0 ? [] : [extension(x509.id_ce_subjectAltName, names)]),
  ])
}

function buildCertificate(
  publicKey: KeyObject,
  privateKey: KeyObject,
  issuer: Issuer,
  subject: X509.Name,
  { notBefore = new Date(Date.now() - HOUR_MS), notAfter }: Validity,
  extensions: readonly X509.Extension[],
): KeyedCertificate {
  const algorithm = SIGNATURE_ALGORITHMS[issuer.key.asymmetricKeyType ?? '']
  if (algorithm === undefined)
    throw invalidConfigError(`the CA key is ${issuer.key.asymmetricKeyType}`, 'Use EC or RSA.')
  const x509 = loadX509()
  const { AsnConvert } = loadSchema()
  const signatureAlgorithm = new x509.AlgorithmIdentifier(algorithm)
  const keyId = extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyIdOf(publicKey)))
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte makes the number positive and its encoding minimal.
    serialNumber: Uint8Array.of(randomInt(1, 0x80), ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: issuer.name,
    validity: new x509.Validity({ notBefore, notAfter }),
    subject,
    subjectPublicKeyInfo: keyInfoOf(publicKey),
    extensions: new x509.Extensions([keyId, ...extensions]),
  })
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), issuer.key)
  const signed = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm,
    signatureValue: new Uint8Array(signature).buffer,
  })
  return {
    certificate: new X509Certificate(Buffer.from(AsnConvert.serialize(signed))).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  }
}

function extension(extnID: string, value: object, critical = false): X509.Extension {
  const { AsnConvert, OctetString } = loadSchema()
  return new (loadX509().Extension)({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) })
}

function encodeName({ organization, commonName }: SubjectName): X509.Name {
  const x509 = loadX509()
  const part = (type: string, text: string): X509.RelativeDistinguishedName => {
    const value = new x509.AttributeValue({ utf8String: checkedName(text) })
    return new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type, value })])
  }
  const parts = organization === undefined ? [] : [part(OID.organization, organization)]
  return new x509.Name([...parts, part(OID.commonName, commonName)])
}

function checkedName(text: string): string {
  if (text !== '' && [...text].length <= NAME_LENGTH_MAX) return text
  throw invalidConfigError(
    `${JSON.stringify(text)} cannot be in a certificate`,
    `Give 1 to ${NAME_LENGTH_MAX} characters.`,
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
  const x509 = loadX509()
  const { AsnConvert } = loadSchema()
  const { subject, extensions } = AsnConvert.parse(parsed.raw, x509.Certificate).tbsCertificate
  // Chain validation and issuer ids need the exact name, but the library alters some characters of a UniversalString.
  if (!parsed.raw.includes(Buffer.from(AsnConvert.serialize(subject)))) {
    throw invalidConfigError('the name of the CA has an unsupported encoding', 'Use a CA whose name is in UTF-8.')
  }
  // A CA's key id must be read instead of computed, because other tools do not always derive it with SHA-1.
  const stored = extensions?.find(({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier)
  const keyId = stored
    ? AsnConvert.parse(stored.extnValue, x509.SubjectKeyIdentifier).buffer
    : keyIdOf(parsed.publicKey)
  return { name: subject, keyId, key: privateKey }
}

function keyInfoOf(key: KeyObject): X509.SubjectPublicKeyInfo {
  return loadSchema().AsnConvert.parse(key.export({ type: 'spki', format: 'der' }), loadX509().SubjectPublicKeyInfo)
}

/** SHA-1 of the key's bits (RFC 5280, 4.2.1.2). It is only an identifier and has no security role. */
function keyIdOf(key: KeyObject): ArrayBuffer {
  return new Uint8Array(
    createHash('sha1')
      .update(Buffer.from(keyInfoOf(key).subjectPublicKey))
      .digest(),
  ).buffer
}

/**
 * Converts a host to a subject alternative name, which a client compares with the host that it connects to.
 * @param host a DNS name, a wildcard name beginning with `*.`, or an IP address.
 */
function alternativeName(host: string): Partial<X509.GeneralName> {
  const version = isIP(host)
  if (version === 4) return { iPAddress: host }
  // The library misreads a dotted IPv4 suffix, which the URL parser converts to hexadecimal.
  if (version === 6 && !host.includes('%')) return { iPAddress: new URL(`http://[${host}]`).hostname.slice(1, -1) }
  const name = /^[ -~]*$/.test(host) ? host : domainToASCII(host)
  if (!DNS_NAME_PATTERN.test(name) || name.length > DNS_NAME_LENGTH_MAX) {
    throw invalidConfigError(
      `${JSON.stringify(host)} is not a valid host name`,
      'Give a DNS name such as broker-1.example.com or an IP address, without a port.',
    )
  }
  return { dNSName: name }
}

function invalidConfigError(message: string, hint: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, { hint })
}
