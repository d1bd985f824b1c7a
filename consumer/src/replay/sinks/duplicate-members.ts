/**
 * Finds duplicate member names in JSON objects. `JSON.parse` keeps only the last value of such a name, so the earlier
 * values would be lost.
 */
import { type JsonMember, jsonMembers } from '@stratalog/proto'
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { memberCount } from '@stratalog/proto/json-text'

const COLON = 0x3a
const QUOTE = 0x22
const SPACE = 0x20

/**
 * Returns all members whose name is duplicated, or whose value contains an object with a duplicate name. Returns null
 * if there are none; a fast check usually detects that case.
 *
 * @param bytes the JSON text of an object.
 * @param parsed the result of parsing `bytes`.
 */
export function duplicateMembers(
  bytes: Buffer,
  parsed: Readonly<Record<string, unknown>>,
): readonly JsonMember[] | null {
  if (memberCountMax(bytes) === parsedMemberCount(parsed)) return null
  const members = jsonMembers(bytes.toString('utf8'))
  const counts = new Map<string, number>()
  for (const { name } of members) counts.set(name, (counts.get(name) ?? 0) + 1)
  const repeated = members.filter(({ name, text }) => counts.get(name) !== 1 || containsDuplicateName(text))
  return repeated.length === 0 ? null : repeated
}

function containsDuplicateName(text: string): boolean {
  if (!text.includes('{')) return false
  return memberCount(text) !== parsedMemberCount(parseVerbatim(text))
}

/**
 * An upper bound on the number of members of all objects in a JSON text. It is not exact, because a colon inside a
 * string may be counted too.
 */
function memberCountMax(bytes: Buffer): number {
  let count = 0
  for (let index = 1; index < bytes.length; index++) {
    if (bytes[index] !== COLON) continue
    const before = bytes[index - 1]!
    if (before === QUOTE || before <= SPACE) count++
  }
  return count
}

/** The number of members of all objects in a parsed value. */
function parsedMemberCount(value: unknown): number {
  let count = 0
  const stack = [value]
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    let inner: readonly unknown[] = []
    if (Array.isArray(next)) inner = next
    else if (isJsonObject(next)) {
      inner = Object.values(next)
      count += inner.length
    }
    for (const each of inner) if (typeof each === 'object' && each !== null) stack.push(each)
  }
  return count
}
