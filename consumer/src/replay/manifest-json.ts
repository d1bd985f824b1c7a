/** Validates a manifest (the plan of a replay) that was saved as JSON. */

import { StratalogError } from '@stratalog/proto'
import {
  REPLAY_MANIFEST_FORMAT,
  REPLAY_MANIFEST_VERSION,
  type ReplayManifest,
  type ReplayPartition,
  type ReplaySplit,
  splitId,
} from './manifest.ts'
import { manifestId } from './manifest-id.ts'

const TOPIC_NAME = /^[a-zA-Z0-9._-]{1,249}$/
const TOPIC_ID = /^[0-9a-f]{32}$/
const MANIFEST_KEY = /^[\w-]+\/topics\/(?!\.{1,2}\/)[\w.-]+\/([0-9a-f]{32}\/\d+)\/manifests\/\d{10}-\d{10}\.json$/
const TIME_MS_MAX = 8_640_000_000_000_000
const INT32_MAX = 0x7fff_ffff

type Fields = Readonly<Record<string, unknown>>

/**
 * Validates a manifest. Errors: INVALID_REQUEST naming the field, if a field is missing, the version is too new, the
 * splits do not cover the ranges, or the id does not match the content.
 */
export function parseManifest(json: unknown): ReplayManifest {
  const manifest = fieldsOf(json, 'manifest')
  if (manifest['format'] !== REPLAY_MANIFEST_FORMAT)
    throw invalidManifest('format', manifest['format'], REPLAY_MANIFEST_FORMAT)
  if (manifest['version'] !== REPLAY_MANIFEST_VERSION) {
    throw invalidManifest('version', manifest['version'], `${REPLAY_MANIFEST_VERSION}, the one that this release reads`)
  }
  if (manifest['clusterId'] !== null) checkString(manifest['clusterId'], 'clusterId')
  integerOf(manifest['createdAtMs'], 'createdAtMs')
  checkString(manifest['from'], 'from')
  checkString(manifest['to'], 'to')
  const ranges = new Map<string, { readonly range: ReplayPartition; readonly topicId: string }>()
  for (const [index, topic] of listOf(manifest['topics'], 'topics').entries()) {
    checkTopic(topic, `topics[${index}]`, ranges)
  }
  checkSplits(listOf(manifest['splits'], 'splits'), ranges)
  const checked = json as ReplayManifest
  const id = manifestId(checked)
  if (checked.id !== id) throw invalidManifest('id', checked.id, `${id}, which follows from its ranges and splits`)
  return checked
}

function checkTopic(
  value: unknown,
  field: string,
  ranges: Map<string, { readonly range: ReplayPartition; readonly topicId: string }>,
): void {
  const { topic, topicId, partitions, archive } = fieldsOf(value, field)
  checkTopicNameAndId(topic, topicId, field)
  if (archive !== undefined) checkArchive(archive, `${field}.archive`)
  for (const [index, entry] of listOf(partitions, `${field}.partitions`).entries()) {
    const name = `${field}.partitions[${index}]`
    const range = fieldsOf(entry, name)
    const partition = integerOf(range['partition'], `${name}.partition`, INT32_MAX)
    const startOffset = integerOf(range['startOffset'], `${name}.startOffset`)
    const endOffset = integerOf(range['endOffset'], `${name}.endOffset`)
    if (endOffset < startOffset)
      throw invalidManifest(`${name}.endOffset`, endOffset, `${startOffset} (startOffset) or more`)
    if (range['stableEnd'] !== undefined) integerOf(range['stableEnd'], `${name}.stableEnd`)
    integerOf(range['bytes'], `${name}.bytes`)
    for (const [at, epoch] of listOf(range['leaderEpochs'], `${name}.leaderEpochs`).entries()) {
      const fields = fieldsOf(epoch, `${name}.leaderEpochs[${at}]`)
      integerOf(fields['leaderEpoch'], `${name}.leaderEpochs[${at}].leaderEpoch`, INT32_MAX)
      integerOf(fields['startOffset'], `${name}.leaderEpochs[${at}].startOffset`)
    }
    const key = `${topic}/${partition}`
    if (ranges.has(key)) throw invalidManifest(`${name}.partition`, partition, 'named once')
    ranges.set(key, { range: entry as ReplayPartition, topicId: topicId as string })
  }
}

function checkArchive(value: unknown, field: string): void {
  const { kind, writtenAtMs } = fieldsOf(value, field)
  if (kind !== 'tiered' && kind !== 'backup') throw invalidManifest(`${field}.kind`, kind, 'tiered or backup')
  if (writtenAtMs !== null) integerOf(writtenAtMs, `${field}.writtenAtMs`, TIME_MS_MAX)
}

/** Checks that each partition's splits (sub-ranges for parallel readers) cover its whole range. */
function checkSplits(
  splits: readonly unknown[],
  ranges: ReadonlyMap<string, { readonly range: ReplayPartition; readonly topicId: string }>,
): void {
  const coveredEnds = new Map<string, number>()
  for (const [index, value] of splits.entries()) {
    const field = `splits[${index}]`
    const split = checkedSplit(value, field)
    const key = `${split.topic}/${split.partition}`
    const found = ranges.get(key)
    if (found === undefined) throw invalidManifest(field, split.id, 'of a partition in topics')
    if (split.topicId !== found.topicId) throw invalidManifest(`${field}.topicId`, split.topicId, found.topicId)
    const expected = coveredEnds.get(key) ?? found.range.startOffset
    if (split.startOffset !== expected) {
      throw invalidManifest(`${field}.startOffset`, split.startOffset, `${expected}, where the split before it ends`)
    }
    coveredEnds.set(key, split.endOffset)
  }
  for (const [key, { range }] of ranges) {
    const end = coveredEnds.get(key) ?? range.startOffset
    if (end !== range.endOffset)
      throw invalidManifest('splits', `${end} as the end of ${key}`, `${range.endOffset}, its range's end`)
  }
}

function checkedSplit(value: unknown, field: string): ReplaySplit {
  const split = fieldsOf(value, field)
  const { topic, topicId } = split
  checkTopicNameAndId(topic, topicId, field)
  const partition = integerOf(split['partition'], `${field}.partition`, INT32_MAX)
  const startOffset = integerOf(split['startOffset'], `${field}.startOffset`)
  const endOffset = integerOf(split['endOffset'], `${field}.endOffset`)
  if (endOffset <= startOffset)
    throw invalidManifest(`${field}.endOffset`, endOffset, `more than ${startOffset} (startOffset)`)
  const id = splitId(topic, partition, startOffset, endOffset)
  if (split['id'] !== id) throw invalidManifest(`${field}.id`, split['id'], id)
  integerOf(split['bytes'], `${field}.bytes`)
  if (split['leaderEpoch'] !== null) integerOf(split['leaderEpoch'], `${field}.leaderEpoch`, INT32_MAX)
  if (split['leaderEpochMax'] !== undefined) integerOf(split['leaderEpochMax'], `${field}.leaderEpochMax`, INT32_MAX)
  const { manifestKey, period = {} } = split
  for (const [name, timeMs] of Object.entries(fieldsOf(period, `${field}.period`)))
    integerOf(timeMs, `${field}.period.${name}`)
  const keyMatch = typeof manifestKey === 'string' ? MANIFEST_KEY.exec(manifestKey) : null
  if (manifestKey !== undefined && keyMatch?.[1] !== `${topicId}/${partition}`) {
    throw invalidManifest(`${field}.manifestKey`, manifestKey, "the key of a manifest of the split's partition")
  }
  for (const [index, host] of listOf(split['hosts'], `${field}.hosts`).entries()) {
    const fields = fieldsOf(host, `${field}.hosts[${index}]`)
    integerOf(fields['brokerId'], `${field}.hosts[${index}].brokerId`, INT32_MAX)
    checkString(fields['host'], `${field}.hosts[${index}].host`)
    integerOf(fields['port'], `${field}.hosts[${index}].port`, 65_535)
  }
  return value as ReplaySplit
}

function checkTopicNameAndId(topic: unknown, topicId: unknown, field: string): asserts topic is string {
  if (typeof topic !== 'string' || !TOPIC_NAME.test(topic))
    throw invalidManifest(`${field}.topic`, topic, 'the name of a topic')
  if (typeof topicId === 'string' && TOPIC_ID.test(topicId)) return
  throw invalidManifest(`${field}.topicId`, topicId, '32 hexadecimal digits')
}

function fieldsOf(value: unknown, field: string): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields
  throw invalidManifest(field, value, 'an object')
}

function listOf(value: unknown, field: string): readonly unknown[] {
  if (Array.isArray(value)) return value
  throw invalidManifest(field, value, 'a list')
}

function integerOf(value: unknown, field: string, max = Number.MAX_SAFE_INTEGER): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= max) return value as number
  throw invalidManifest(field, value, `an integer of 0..${max}`)
}

function checkString(value: unknown, field: string): void {
  if (typeof value !== 'string') throw invalidManifest(field, value, 'a string')
}

function invalidManifest(field: string, value: unknown, expected: string): StratalogError {
  const found = JSON.stringify(value)?.slice(0, 100) ?? 'missing'
  return new StratalogError('INVALID_REQUEST', `not a replay manifest: ${field} is ${found}; it must be ${expected}`, {
    metadata: { field },
    hint: 'Use an unmodified manifest from planReplay.',
  })
}
