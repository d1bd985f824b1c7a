/** Reads the certificates of a Java trust store, which Node cannot. Sources: RFC 7292, RFC 8018. */
import { createDecipheriv, pbkdf2Sync, X509Certificate } from 'node:crypto'

const JKS_MAGIC = 'feedfeed'
/** In a JKS file, this precedes the length of each certificate. */
const JKS_CERTIFICATE = Buffer.from('\0\x05X.509', 'latin1')
const CONSTRUCTED = 0x20
/** Object identifiers, as their DER contents. */
const X509_CERTIFICATE = '2a864886f70d01091601'
const PBES2 = '2a864886f70d01050d'
const DATA = '2a864886f70d010701'

interface Der {
  readonly tag: number
  readonly bytes: Buffer
}

/** Returns PEM texts; none if the store uses another encryption than today's `keytool`. Throws for a wrong password. */
export function certificatesOf(store: Buffer, password: string): string[] {
  if (store.includes('CERTIFICATE-----')) return [store.toString()]
  const found = store.toString('hex', 0, 4) === JKS_MAGIC ? jksCertificates(store) : pkcs12Certificates(store, password)
  return Array.from(found, (bytes) => new X509Certificate(bytes).toString())
}

function* jksCertificates(store: Buffer): Generator<Buffer> {
  for (let at = store.indexOf(JKS_CERTIFICATE); at >= 0; at = store.indexOf(JKS_CERTIFICATE, at)) {
    const start = at + JKS_CERTIFICATE.length + 4
    at = start + store.readUInt32BE(start - 4)
    yield store.subarray(start, at)
  }
}

function* pkcs12Certificates(bytes: Buffer, password: string): Generator<Buffer> {
  const items = itemsOf(bytes)
  const [type, second, third] = items
  const id = type?.bytes.toString('hex')
  if (id === X509_CERTIFICATE) yield itemAt(second!, 0).bytes
  else if (id === DATA && third !== undefined) yield* pkcs12Certificates(decrypt(second!, third, password), password)
  else if (id === DATA) yield* pkcs12Certificates(itemAt(second!, 0).bytes, password)
  else for (const item of items) if (item.tag & CONSTRUCTED) yield* pkcs12Certificates(item.bytes, password)
}

/** Supports PBKDF2 with SHA-256, and AES-256. */
function decrypt(algorithm: Der, content: Der, password: string): Buffer {
  if (itemAt(algorithm, 0).bytes.toString('hex') !== PBES2) return Buffer.alloc(0)
  const [salt, iterations] = itemsOf(itemAt(algorithm, 1, 0, 1).bytes)
  const key = pbkdf2Sync(password, salt!.bytes, iterations!.bytes.readUIntBE(0, iterations!.bytes.length), 32, 'sha256')
  const decipher = createDecipheriv('aes-256-cbc', key, itemAt(algorithm, 1, 1, 1).bytes)
  return Buffer.concat([decipher.update(content.bytes), decipher.final()])
}

function itemAt(root: Der, ...path: number[]): Der {
  return path.reduce((item, index) => itemsOf(item.bytes)[index]!, root)
}

function itemsOf(bytes: Buffer): Der[] {
  const items: Der[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1)
    const start = at + 2 + (first > 0x7f ? first & 0x7f : 0)
    const end = start + (first > 0x7f ? bytes.readUIntBE(at + 2, first & 0x7f) : first)
    items.push({ tag: bytes[at]!, bytes: bytes.subarray(start, end) })
    at = end
  }
  return items
}
