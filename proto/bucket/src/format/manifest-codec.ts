/**
 * Encodes and validates manifests and pages. A manifest ends with the SHA-256 of its preceding lines. A page's SHA-256
 * is in the entry that names it, so the current manifest is the root of a hash tree over all history.
 */
import { createHash } from 'node:crypto'
import { messageOf, StratalogError } from '@stratalog/proto'
import { objectCorrupt } from '../store/store-errors.ts'
import { parseKey } from './keys.ts'
import { type Entry, MANIFEST_FORMAT, MANIFEST_VERSION, type Manifest, type PageEntry } from './manifest.ts'
import { isStamp } from './stamp.ts'

type Fields = Readonly<Record<string, unknown>>
/** Throws unless `isValid`. */
type Check = (isValid: boolean, field: string) => void

const CHECKSUM_LINE = /\n"sha256":"([0-9a-f]{64})"\n\}\n$/
const SHA256 = /^[0-9a-f]{64}$/
const PARTITION_DIRECTORY = /^[^/]+\/topics\/[^/]+\/[0-9a-f]{32}\/\d+$/
const BLOCK_FIELD_COUNT = 5

export function sha256Of(bytes: Uint8Array | string): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** Returns JSON with one entry per line. */
export function encodeManifest({ entries, ...fields }: Manifest): Buffer {
  const header = JSON.stringify({ format: MANIFEST_FORMAT, version: MANIFEST_VERSION, ...fields }).slice(0, -1)
  return withChecksum(`${header},\n"entries":${encodeEntries(entries)},\n`)
}

/** @param content a JSON object up to a comma and a line break. */
export function withChecksum(content: string): Buffer {
  return Buffer.from(`${content}"sha256":"${sha256Of(content)}"\n}\n`)
}

/** Returns the fields other than format, version and checksum. Errors: OBJECT_CORRUPT; UNSUPPORTED_FORMAT. */
export function parseChecksummed(bytes: Buffer, url: string, expectedFormat: string, versionMax: number): Fields {
  const text = bytes.toString()
  const checksum = CHECKSUM_LINE.exec(text)
  if (checksum === null) throw objectCorrupt(url, 'it has no checksum, so it is truncated or not a manifest')
  if (sha256Of(text.slice(0, checksum.index + 1)) !== checksum[1])
    throw objectCorrupt(url, 'its SHA-256 does not match')
  const { format, version, sha256: _, ...fields } = parseObject(text, url)
  checkerFor(url)(format === expectedFormat && isCount(version), 'format')
  if (Number(version) <= versionMax) return fields
  const message = `${url} has format version ${version}; this release reads version ${versionMax}`
  throw new StratalogError('UNSUPPORTED_FORMAT', message, { hint: 'Use the release that wrote it, or a later one.' })
}

export function encodePage(entries: readonly Entry[]): Buffer {
  return Buffer.from(`{"entries":${encodeEntries(entries)}}\n`)
}

function encodeEntries(entries: readonly Entry[]): string {
  return `[${entries.map((entry) => `\n${JSON.stringify(entry)}`).join(',')}\n]`
}

/** Errors: OBJECT_CORRUPT; UNSUPPORTED_FORMAT for a later version. */
export function decodeManifest(bytes: Buffer, url: string): Manifest {
  const fields = parseChecksummed(bytes, url, MANIFEST_FORMAT, MANIFEST_VERSION)
  const check = checkerFor(url)
  for (const name of ['clusterId', 'topic', 'topicId']) check(typeof fields[name] === 'string', name)
  for (const name of [
    'partition',
    'writtenAtMs',
    'startOffset',
    'endOffset',
    'endEpoch',
    'visibleEnd',
    'bytes',
    'objectCount',
  ]) {
    check(isCount(fields[name]), name)
  }
  check(isStamp(String(fields['stamp'])), 'stamp')
  check(Number(fields['startOffset']) <= Number(fields['endOffset']), 'startOffset')
  const mark = (fields['mark'] ?? {}) as Fields
  const isAncestor = isStamp(String(mark['stamp'])) && String(mark['stamp']) <= String(fields['stamp'])
  check(isAncestor && isCount(mark['writtenAtMs']), 'mark')
  check(fields['origin'] === undefined || isBorrowing((fields['origin'] ?? {}) as Fields), 'origin')
  check(fields['mirror'] === undefined || isCount((fields['mirror'] as Fields | null)?.['rewrittenAtMs']), 'mirror')
  checkEntries(fields['entries'], { startOffset: 0, endOffset: Number(fields['endOffset']), level: null }, check)
  return fields as unknown as Manifest
}

/** Errors: OBJECT_CORRUPT. */
export function decodePage(bytes: Buffer, page: PageEntry, url: string): readonly Entry[] {
  if (sha256Of(bytes) !== page.sha256) throw objectCorrupt(url, 'its SHA-256 does not match')
  const { entries } = parseObject(bytes.toString(), url)
  checkEntries(entries, page, checkerFor(url))
  return entries as readonly Entry[]
}

/** @param parent bounds the entries' offsets and levels; its level is null for a manifest. */
function checkEntries(
  entries: unknown,
  parent: { readonly startOffset: number; readonly endOffset: number; readonly level: number | null },
  check: Check,
): void {
  check(Array.isArray(entries), 'entries')
  let previousEnd = parent.startOffset
  for (const [index, value] of (entries as readonly unknown[]).entries()) {
    const entry = (value ?? {}) as Fields
    const checkField: Check = (isValid, field) => check(isValid, `entries[${index}].${field}`)
    const { key, startOffset, endOffset, level = 0, sha256, maxTimestamp } = entry
    for (const name of ['startOffset', 'endOffset', 'bytes', 'recordCount', 'newestMs']) {
      checkField(isCount(entry[name]), name)
    }
    checkField(parseKey(String(key))?.startOffset === startOffset, 'key')
    checkField(Number(startOffset) >= previousEnd, 'startOffset')
    checkField(Number(endOffset) > Number(startOffset) && Number(endOffset) <= parent.endOffset, 'endOffset')
    checkField(SHA256.test(String(sha256)), 'sha256')
    checkField(typeof maxTimestamp === 'number', 'maxTimestamp')
    const isLevelValid = isCount(level) && (parent.level === null || level === parent.level - 1)
    checkField(isLevelValid && 'level' in entry === (level !== 0), 'level')
    if (level === 0) checkField(hasValidBlocks(entry), 'blocks')
    previousEnd = Number(endOffset)
  }
}

function isBorrowing({ directory, stamp, startOffset, endOffset }: Fields): boolean {
  const isDirectory = PARTITION_DIRECTORY.test(String(directory)) && !/(^|\/)\.\.?\//.test(String(directory))
  return isDirectory && isStamp(String(stamp)) && isCount(startOffset) && isCount(endOffset)
}

function hasValidBlocks({ blocks, startOffset, endOffset, bytes }: Fields): boolean {
  if (!Array.isArray(blocks) || blocks[0]?.[0] !== startOffset) return false
  let previousOffset = -1
  let totalBytes = 0
  for (const block of blocks as readonly unknown[]) {
    if (!Array.isArray(block) || block.length !== BLOCK_FIELD_COUNT) return false
    const [offset, blockBytes, maxTimestamp, leaderEpoch, crc] = block as readonly number[]
    if (![offset, blockBytes, leaderEpoch, crc].every(isCount) || typeof maxTimestamp !== 'number') return false
    if (offset! <= previousOffset || offset! >= Number(endOffset) || blockBytes === 0) return false
    previousOffset = offset!
    totalBytes += blockBytes!
  }
  return totalBytes === bytes
}

function parseObject(text: string, url: string): Fields {
  try {
    return (JSON.parse(text) ?? {}) as Fields
  } catch (error) {
    throw objectCorrupt(url, messageOf(error))
  }
}

function checkerFor(url: string): Check {
  return (isValid, field) => {
    if (!isValid) throw objectCorrupt(url, `${field} is invalid`)
  }
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0
}
