/**
 * Maps a client certificate to a principal as Kafka does: the subject in RFC 2253 form, transformed by
 * `ssl.principal.mapping.rules`.
 *
 * The subject is parsed from the DER bytes, because in text form a comma within a component is indistinguishable from a
 * separator.
 */
import { isUtf8 } from 'node:buffer'
import { type NameRule, parseNameRules } from '../config/name-rules.ts'
import { readElements } from '../runtime/der.ts'
import type { Principal } from './principal.ts'

export class CertificateNames {
  readonly #rules: readonly NameRule[]

  /** Errors: RangeError for invalid rules. */
  constructor(rules: string) {
    this.#rules = parseNameRules(rules)
  }

  /**
   * Returns the principal that a client certificate authenticates.
   * @param certificate in DER encoding.
   * @returns null if no rule matches or the result is empty.
   */
  principalOf(certificate: Buffer): Principal | null {
    const subject = subjectName(certificate)
    for (const rule of this.#rules) {
      const name = rule(subject)
      if (name !== null) return name === '' ? null : { kind: 'User', name }
    }
    return null
  }
}

/** The RFC 2253 keywords by attribute OID. Any other attribute is written as its OID and its value in hexadecimal. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])
/** UTF8String, PrintableString, T61String, IA5String, GeneralString. */
const TEXT_TAGS: readonly number[] = [0x0c, 0x13, 0x14, 0x16, 0x1b]
const SEQUENCE_TAG = 0x30
const VERSION_TAG = 0xa0

/** Formats a certificate's subject, last component first, such as `CN=alice,OU=apps,O=example`. Errors: RangeError. */
export function subjectName(certificate: Buffer): string {
  const [outer] = readElements(certificate)
  const [content] = readElements(outer?.content ?? Buffer.alloc(0))
  const fields = readElements(content?.content ?? Buffer.alloc(0))
  // The fields are version (optional), serial number, algorithm, issuer, validity and subject.
  const subject = fields[fields[0]?.tag === VERSION_TAG ? 5 : 4]
  if (subject?.tag !== SEQUENCE_TAG) throw new RangeError('the certificate has no subject')
  return readElements(subject.content)
    .map(({ content: part }) => readElements(part).map(attributeText).join('+'))
    .reverse()
    .join(',')
}

function attributeText({ content }: { readonly content: Buffer }): string {
  const [type, value] = readElements(content)
  if (type === undefined || value === undefined) throw new RangeError('a part of the subject has no value')
  const id = objectIdText(type.content)
  const keyword = KEYWORDS.get(id)
  // Invalid UTF-8 is not decoded, because lossy decoding could make two names equal.
  const text =
    keyword !== undefined && TEXT_TAGS.includes(value.tag) && isUtf8(value.content) ? value.content.toString() : null
  return `${keyword ?? id}=${text === null ? `#${value.bytes.toString('hex')}` : escaped(text)}`
}

function escaped(text: string): string {
  return text
    .replaceAll(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replaceAll(/^[ \r]+|[ \r]+$/g, (spaces) => spaces.replaceAll(/./gs, '\\$&'))
}

function objectIdText(content: Buffer): string {
  const numbers: number[] = []
  let number = 0
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    numbers.push(number)
    number = 0
  }
  const [first = 0, ...rest] = numbers
  const root = Math.min(2, Math.floor(first / 40))
  return [root, first - root * 40, ...rest].join('.')
}
