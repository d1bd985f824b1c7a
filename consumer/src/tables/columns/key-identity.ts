/**
 * JSON objects and arrays are equal whatever their white space, and with `1.0` or `1` in them; a bare `1.0` may be text.
 * Objects are equal with and without their null fields, and flat ones also whatever their field order, decimal scale
 * and time precision. Only the text of `_key` is used, because stored rows do not have the key's schema.
 */
const STRING = String.raw`"(?:[^"\\]|\\["\\/a-z])*"`
const MEMBER = String.raw`${STRING}:(?:${STRING}|[\w.+-]+)`
const SCALAR = String.raw`${STRING}|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null`
const SPACE = String.raw`[ \t\r\n]`
const SIGN = String.raw`[,:\[\]{}]`

/** Queries apply the same rules in DuckDB, so the patterns must also be valid in RE2. */
export const KEY_SYNTAX: Readonly<
  Record<'loose' | 'json' | 'layout' | 'nulls' | 'object' | 'member' | 'trailingZeros', string> & { bytesMax: number }
> = {
  /** A quick test for keys that `layout` may change. */
  loose: String.raw`${SPACE}|\.0+\b`,
  json: String.raw`^[\[{](?:(?:${SCALAR})?(?:${SPACE}|${SIGN}))*$`,
  /** Its three groups are what stays. */
  layout: String.raw`(${STRING})|${SPACE}*(${SIGN})${SPACE}*|(\d)\.0+\b`,
  /** Its group is a string that stays. */
  nulls: `,${STRING}:null|${STRING}:null,?|(${STRING})`,
  object: String.raw`^\{${MEMBER}(?:,${MEMBER})*\}$`,
  member: MEMBER,
  /** Its three groups are the member without the zeros. */
  trailingZeros: String.raw`^(${STRING}:(?:-?\d+|"(?:[\d-]+T)?\d\d:\d\d:\d\d))(?:\.0+|(\.\d*[1-9])0+)(Z?"?)$`,
  bytesMax: 4096,
}

const LOOSE = new RegExp(KEY_SYNTAX.loose)
const JSON_KEY = new RegExp(KEY_SYNTAX.json)
const LAYOUT = new RegExp(KEY_SYNTAX.layout, 'g')
const NULLS = new RegExp(KEY_SYNTAX.nulls, 'g')
const OBJECT = new RegExp(KEY_SYNTAX.object)
const MEMBERS = new RegExp(MEMBER, 'g')
const TRAILING_ZEROS = new RegExp(KEY_SYNTAX.trailingZeros)
const [OPEN_BRACE, OPEN_BRACKET] = Buffer.from('{[')

/** Returns the same bytes for equal keys. */
export function keyIdentity(key: Buffer | string): Buffer {
  if (typeof key === 'string') return Buffer.from(keyTextIdentity(key))
  if (key[0] !== OPEN_BRACE && key[0] !== OPEN_BRACKET) return key
  const given = key.toString()
  const text = keyTextIdentity(given)
  return text === given ? key : Buffer.from(text)
}

/** Returns the same text for equal keys. */
export function keyTextIdentity(key: string): string {
  const mayBeJson = key[0] === '{' || key[0] === '['
  if (!mayBeJson || Buffer.byteLength(key) > KEY_SYNTAX.bytesMax) return key
  const compact = LOOSE.test(key) && JSON_KEY.test(key) ? key.replace(LAYOUT, '$1$2$3') : key
  if (key[0] !== '{') return compact
  const text = compact.includes(':null') ? compact.replace(NULLS, '$1') : compact
  if (!(text.includes(',') || text.includes('.')) || !OBJECT.test(text)) return text
  const members = text.match(MEMBERS)!.map((member) => member.replace(TRAILING_ZEROS, '$1$2$3'))
  return `{${members.sort().join()}}`
}

/** Returns the sorted field names as one text; null unless the key is a JSON object. */
export function keyFieldsOf(key: Buffer | string): string | null {
  const text = key.toString()
  try {
    return text.startsWith('{') ? Object.keys(JSON.parse(text)).sort().join(', ').slice(0, KEY_SYNTAX.bytesMax) : null
  } catch {
    return null
  }
}

/** Returns why keys of these types may be confused or kept apart wrongly; null if no new one has such a conflict. */
export function keyTypeConflict(known: readonly string[], added: readonly string[]): string | null {
  const types = [...new Set([...known, ...added])].map(parseKeyType).filter(({ name }) => name !== '')
  const knownIds = new Set(known.map((text) => parseKeyType(text).id))
  for (const [index, type] of types.entries()) {
    for (const other of knownIds.has(type.id) ? [] : types.slice(0, index)) {
      const mayMatch = hasFields(other, type.filled) && hasFields(type, other.filled)
      if (other.name === type.name && !mayMatch)
        return `the fields of the key ${type.name} have changed, so rows with an earlier key are no longer updated or deleted`
      if (other.name !== type.name && mayMatch && (hasFields(other, type.fields) || hasFields(type, other.fields)))
        return `keys of the record types ${other.name} and ${type.name} have the same fields, so their rows replace each other`
    }
  }
  return null
}

/** Whether a key's type has had other fields. Compaction compares bytes, so a tombstone has then left earlier records. */
export function hasKeyVersions(keyTypes: readonly string[]): boolean {
  const names = new Map(keyTypes.map(parseKeyType).map(({ id, name }) => [id, name]))
  return new Set(names.values()).size < names.size
}

interface KeyType {
  readonly id: string
  readonly name: string
  readonly fields: readonly string[]
  readonly filled: readonly string[]
}

/** See `Changes.keyTypes`. */
function parseKeyType(text: string): KeyType {
  const nameStart = text.lastIndexOf(' ') + 1
  const marked = text.slice(0, nameStart - 1).split(',')
  const fields = marked.map((field) => field.replace(/!$/, ''))
  const name = text.slice(nameStart)
  return {
    id: `${fields.toSorted()} ${name}`,
    name,
    fields,
    filled: fields.filter((field, index) => field !== marked[index]),
  }
}

function hasFields({ fields }: KeyType, names: readonly string[]): boolean {
  return names.every((name) => fields.includes(name))
}
