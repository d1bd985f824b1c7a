/**
 * Conditional requests (RFC 9110, section 13) for keys. A key's entity tag is its version, followed by a suffix that
 * stands for the history of its partition and for its value, because versions repeat in another history, also after a
 * restore from snapshots. A tag without a suffix matches in any.
 */

import type { IncomingHttpHeaders } from 'node:http'
import { StratalogError, type StratalogErrorOptions } from '@stratalog/proto'
import { crc32c, type HistoryId } from '@stratalog/proto/records'
import { invalidField } from '../../service/invalid-field.ts'
import type { KeyCondition } from '../../service/keys/key-request.ts'

const CONDITION_HEADERS = ['if-match', 'if-none-match'] as const
const VERSION_TAG = /^"(0|[1-9]\d*)(-[0-9a-f]+)?"$/
/** An entity tag at the end of a list element. It may contain commas. */
const LISTED_TAG = /(?:W\/)?"[!#-~\x80-\xff]*"(?=[ \t]*(?:,|$))/g

const TOPIC_ID_DIGITS = 8

export function tagSuffixOf({ topicId = '', recoveryCount }: HistoryId, value: Uint8Array | null | undefined): string {
  const checksum = value ? crc32c(value) : 0
  return `-${topicId.slice(-TOPIC_ID_DIGITS)}${checksum.toString(16).padStart(8, '0')}${recoveryCount || ''}`
}

/** An absent key has no entity tag. */
export function etagHeader(version: number | string, suffix: string): Record<string, string> {
  return version === 'absent' ? {} : { etag: `"${version}${suffix}"` }
}

/** The suffix that a write's `if-match` requires, if any. */
export function requiredSuffixOf(headers: IncomingHttpHeaders): string | undefined {
  return VERSION_TAG.exec(headers['if-match'] ?? '')?.[2]
}

/** @param currentVersion a number or `absent`. */
export function preconditionError(
  currentVersion: string,
  tagSuffix: string,
  details: StratalogErrorOptions = {},
): StratalogError {
  const tag = `"${currentVersion}${tagSuffix}"`
  const state = currentVersion === 'absent' ? 'is absent' : `is at version ${currentVersion} (entity tag ${tag})`
  const metadata = { currentVersion, tagSuffix }
  return new StratalogError('VERSION_CONFLICT', `the key ${state}, which does not satisfy the condition`, {
    ...details,
    metadata,
  })
}

/** Errors: INVALID_REQUEST for a condition that the leader cannot evaluate atomically. */
export function writeConditionOf(headers: IncomingHttpHeaders): KeyCondition | null {
  const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = headers
  if (ifNoneMatch !== undefined) {
    if (ifMatch !== undefined)
      throw invalidField('if-none-match', 'a write cannot have both if-match and if-none-match')
    if (ifNoneMatch !== '*') throw invalidField('if-none-match', 'if-none-match of a write must be *')
    return 'absent'
  }
  if (ifMatch === undefined) return null
  if (ifMatch === '*') return 'present'
  const version = Number(VERSION_TAG.exec(ifMatch)?.[1])
  if (Number.isSafeInteger(version)) return version
  throw invalidField(
    'if-match',
    'if-match of a write must be *, an entity tag, or one version in double quotes, such as "17", without W/',
  )
}

/** Evaluates the conditions of a read of a present key. Errors: VERSION_CONFLICT, INVALID_REQUEST. */
export function isNotModified(headers: IncomingHttpHeaders, version: number, suffix: string): boolean {
  const [ifMatch, ifNoneMatch] = CONDITION_HEADERS.map((name) => parseTags(name, headers[name]))
  const matches = (tag: string): boolean => tag === '*' || tag === `"${version}"` || tag === `"${version}${suffix}"`
  if (ifMatch && !ifMatch.some(matches)) throw preconditionError(String(version), suffix)
  return ifNoneMatch?.some((tag) => matches(tag.replace(/^W\//, ''))) ?? false
}

/** Errors: INVALID_REQUEST. */
export function assertUnconditional(headers: IncomingHttpHeaders): void {
  const name = CONDITION_HEADERS.find((each) => headers[each] !== undefined)
  if (name !== undefined) throw invalidField(name, `${name} is supported only at /v1/topics/TOPIC/key`)
}

function parseTags(name: string, text: string | undefined): readonly string[] | null {
  if (text === undefined) return null
  if (text === '*') return [text]
  if (/^[ \t,]*$/.test(text.replace(LISTED_TAG, ''))) return text.match(LISTED_TAG) ?? []
  throw invalidField(name, `${name} must be * or a list of entity tags in double quotes, such as "17"`)
}
