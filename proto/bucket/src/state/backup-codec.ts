/**
 * Encodes and decodes a backup manifest. The second-to-last line is the SHA-256 of all preceding lines, which detects
 * corruption and edits: `head -n -2 backup.json | sha256sum`.
 */
import { messageOf, StratalogError } from '@stratalog/proto'
import { sha256Of } from '../format/manifest-codec.ts'
import { objectCorrupt } from '../store/store-errors.ts'
import {
  BACKUP_FORMAT,
  BACKUP_VERSION,
  type BackupManifest,
  type BackupPartition,
  type BackupTopic,
  delayedJobsPath,
  partitionDirectory,
  recordFileName,
  schemasFileName,
  usersFileName,
  withoutContentHash,
} from './backup-manifest.ts'
import { newGroup, type Omission } from './saved-state.ts'

type Fields = Readonly<Record<string, unknown>>

const TOPIC_NAME = /^(?!\.{1,2}$)[a-zA-Z0-9._-]{1,249}$/
const TOPIC_ID = /^[0-9a-f]{32}$/
const SHA256 = /^[0-9a-f]{64}$/
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/
/** Matches the subdirectory in the path of a file that belongs to a partition's compacted copy. */
const COMPACTED_DIRECTORY = /\/compacted-[0-9a-f]{8}(?=\/[^/]+$)/

/** Matches the topic name in the path of a topic's file. */
const TOPIC_IN_PATH = /(?<=^topics\/)[^/]+/

const CHECKSUM_PREFIX = ' "sha256": "'
const CHECKSUM_SUFFIX = '"\n}\n'

const OLD_FORMAT_OMISSION: Omission = {
  code: 'OLD_BACKUP',
  topicId: null,
  message:
    'release 0.2.0 saved no delayed jobs, schedules, group settings, dynamic settings or inherited topic settings; ' +
    'restored topics without a retention of their own keep all records',
  hint: 'set the retention of such topics; the next complete run of `stratalog backup` saves all of this',
}

export function encodeBackupManifest(manifest: BackupManifest): string {
  const content = `${JSON.stringify(manifest, null, 1).slice(0, -2)},\n`
  return `${content}${CHECKSUM_PREFIX}${sha256Of(content)}${CHECKSUM_SUFFIX}`
}

/**
 * Parses and validates a manifest. Errors: OBJECT_CORRUPT; UNSUPPORTED_FORMAT for a later version.
 * @param url the file's location, for error messages.
 */
export function decodeBackupManifest(text: string, url: string): BackupManifest {
  const checksumStart = text.lastIndexOf(`\n${CHECKSUM_PREFIX}`) + 1
  if (checksumStart === 0 || !text.endsWith(CHECKSUM_SUFFIX)) {
    throw objectCorrupt(url, 'it has no checksum, so it is truncated or not a manifest')
  }
  // Valid JSON that ends with a brace is an object.
  const { sha256, ...fields } = parseJson(text, url) as Fields
  const { format, version } = fields
  if (format === BACKUP_FORMAT && Number(version) > BACKUP_VERSION) {
    const message = `${url} has format version ${version}; this release reads up to version ${BACKUP_VERSION}`
    throw new StratalogError('UNSUPPORTED_FORMAT', message, { hint: 'Use the release that wrote it, or a later one.' })
  }
  const actualSha256 = sha256Of(text.slice(0, checksumStart))
  if (text.slice(checksumStart) !== `${CHECKSUM_PREFIX}${actualSha256}${CHECKSUM_SUFFIX}`) {
    throw objectCorrupt(url, `its SHA-256 is ${actualSha256}, not ${sha256}`)
  }
  checkManifest(new FieldCheck(url, version === BACKUP_VERSION), fields)
  const manifest = fields as unknown as BackupManifest
  return version === BACKUP_VERSION ? manifest : upgradeManifest(manifest)
}

function parseJson(text: string, url: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw objectCorrupt(url, messageOf(error))
  }
}

/** Adds the fields that version 1, which release 0.2.0 wrote, lacks. The record files are not changed. */
function upgradeManifest(old: BackupManifest): BackupManifest {
  return {
    ...old,
    version: BACKUP_VERSION,
    foundingId: null,
    topics: old.topics.map((topic) => upgradeTopic(topic, old.asOf !== old.createdAt)),
    groups: old.groups.map(({ groupId, offsets }) => ({ ...newGroup(groupId), offsets })),
    settings: null,
    omissions: [OLD_FORMAT_OMISSION],
  }
}

function upgradeTopic(topic: BackupTopic, hasSeveralRuns: boolean): BackupTopic {
  // Release 0.2.0 missed tombstones that compaction removed between two backup runs, so deleted keys may remain.
  const isCompacted = topic.configs['cleanup.policy']?.includes('compact') ?? false
  const partitions = topic.partitions.map((partition) => {
    return {
      ...partition,
      compacted: null,
      hasStaleKeys: hasSeveralRuns && isCompacted && partition.files.length > 0,
      hasLostFiles: false,
    }
  })
  // The inherited retention is unknown, and the target cluster's could delete the restored records.
  const unlimited = Object.entries({ 'retention.ms': '-1', 'retention.bytes': '-1' })
  const inheritedConfigs = Object.fromEntries(unlimited.filter(([key]) => !Object.hasOwn(topic.configs, key)))
  return { ...topic, inheritedConfigs, delayedJobs: null, partitions }
}

/** Checks paths too, so that none points outside the backup. */
function checkManifest(check: FieldCheck, manifest: Fields): void {
  const { version } = manifest
  check.assert(manifest['format'] === BACKUP_FORMAT, 'format', manifest['format'])
  check.assert(version === 1 || version === BACKUP_VERSION, 'version', version)
  for (const name of ['release', 'clusterId']) check.text(manifest[name], name)
  check.matches(TIME, manifest['createdAt'], 'createdAt')
  if (manifest['asOf'] !== null) check.matches(TIME, manifest['asOf'], 'asOf')
  for (const [topic, name] of check.items(manifest['topics'], 'topics')) checkTopic(check, topic, name)
  for (const [group, name] of check.items(manifest['groups'], 'groups')) checkGroup(check, group, name)
  if (check.isCurrentVersion) checkClusterState(check, manifest)
  checkSchemas(check, manifest)
  if (manifest['access'] === null) return
  const access = check.object(manifest['access'], 'access')
  check.list(access['acls'], 'access.acls')
  check.list(access['quotas'], 'access.quotas')
  checkStoredFile(check, access['users'], 'access.users', usersFileName)
}

function checkClusterState(check: FieldCheck, { foundingId, recoveryCount, settings, omissions }: Fields): void {
  if (recoveryCount !== undefined) check.integer(recoveryCount, 'recoveryCount')
  if (foundingId !== null) check.text(foundingId, 'foundingId')
  for (const [value, field] of settings === null ? [] : check.items(settings, 'settings')) {
    const scope = check.object(value, field)
    if (scope['brokerId'] !== null) check.integer(scope['brokerId'], `${field}.brokerId`)
    check.textMap(scope['settings'], `${field}.settings`)
  }
  for (const [value, field] of check.items(omissions, 'omissions')) {
    const { topicId, ...texts } = check.object(value, field)
    if (topicId !== null) check.matches(TOPIC_ID, topicId, `${field}.topicId`)
    for (const name of ['code', 'message', 'hint']) check.text(texts[name], `${field}.${name}`)
  }
}

function checkSchemas(check: FieldCheck, { schemas, deletedSchemas = [] }: Fields): void {
  const checkFile = (value: unknown, field: string): void =>
    checkStoredText(check, value, field, schemasFileName, ['schemaCount', 'subjectCount'])
  if (schemas !== undefined) checkFile(schemas, 'schemas')
  for (const [file, name] of check.items(deletedSchemas, 'deletedSchemas')) checkFile(file, name)
}

function checkStoredText(
  check: FieldCheck,
  value: unknown,
  field: string,
  pathOf: (sha256: string) => string,
  countNames: readonly string[],
): void {
  const text = check.object(value, field)
  checkStoredFile(check, text, field, pathOf)
  for (const [part, name] of check.items(text['moreParts'] ?? [], `${field}.moreParts`)) {
    checkStoredFile(check, part, name, pathOf)
  }
  for (const name of countNames) check.integer(text[name], `${field}.${name}`)
}

function checkStoredFile(check: FieldCheck, value: unknown, field: string, pathOf: (sha256: string) => string): void {
  const { path, bytes, sha256 } = check.object(value, field)
  check.matches(SHA256, sha256, `${field}.sha256`)
  check.integer(bytes, `${field}.bytes`)
  check.assert(isSameFile(path, pathOf(String(sha256))), `${field}.path`, path)
}

/**
 * Whether the path is the expected one. It may have another valid topic name, because the files of a topic that was
 * undeleted under a new name stay where they are.
 */
function isSameFile(path: unknown, expected: string): boolean {
  if (path === expected) return true
  const name = TOPIC_IN_PATH.exec(String(path))?.[0] ?? ''
  return TOPIC_NAME.test(name) && path === expected.replace(TOPIC_IN_PATH, name)
}

function checkTopic(check: FieldCheck, value: unknown, field: string): void {
  const topic = check.object(value, field)
  check.matches(TOPIC_NAME, topic['name'], `${field}.name`)
  check.matches(TOPIC_ID, topic['topicId'], `${field}.topicId`)
  if (topic['missingSince'] !== null) check.matches(TIME, topic['missingSince'], `${field}.missingSince`)
  check.integer(topic['replicationFactor'], `${field}.replicationFactor`)
  check.textMap(topic['configs'], `${field}.configs`)
  const topicIdentity = { name: String(topic['name']), topicId: String(topic['topicId']) }
  if (check.isCurrentVersion) check.textMap(topic['inheritedConfigs'], `${field}.inheritedConfigs`)
  if (check.isCurrentVersion && topic['delayedJobs'] !== null) {
    const pathOf = (sha256: string): string => delayedJobsPath(topicIdentity, sha256)
    checkStoredText(check, topic['delayedJobs'], `${field}.delayedJobs`, pathOf, ['delayedJobCount', 'scheduleCount'])
  }
  for (const [index, value] of check.list(topic['partitions'], `${field}.partitions`).entries()) {
    const partition = check.object(value, `${field}.partitions[${index}]`) as unknown as BackupPartition
    checkPartition(check, partition, partitionDirectory(topicIdentity, index), index, `${field}.partitions[${index}]`)
  }
}

function checkPartition(
  check: FieldCheck,
  partition: BackupPartition,
  directory: string,
  index: number,
  field: string,
): void {
  check.assert(partition.partition === index, `${field}.partition`, partition.partition)
  check.integer(partition.logStartOffset, `${field}.logStartOffset`)
  check.integer(partition.endOffset, `${field}.endOffset`)
  if (partition.leaderEpoch !== undefined) check.integer(partition.leaderEpoch, `${field}.leaderEpoch`)
  if (partition.lastBatch !== null) {
    const { baseOffset, leaderEpoch } = check.object(partition.lastBatch, `${field}.lastBatch`)
    check.integer(baseOffset, `${field}.lastBatch.baseOffset`)
    check.integer(leaderEpoch, `${field}.lastBatch.leaderEpoch`)
  }
  checkRecordFiles(check, partition, directory, field)
  if (!check.isCurrentVersion) return
  for (const flag of ['hasStaleKeys', 'hasLostFiles'] as const) {
    check.assert(typeof partition[flag] === 'boolean', `${field}.${flag}`, partition[flag])
  }
  if (partition.compacted === null) return
  const compacted = check.object(partition.compacted, `${field}.compacted`)
  const endOffset = check.integer(compacted['endOffset'], `${field}.compacted.endOffset`)
  check.assert(endOffset <= partition.endOffset, `${field}.compacted.endOffset`, endOffset)
  checkRecordFiles(check, { endOffset, files: compacted['files'] }, directory, `${field}.compacted`)
}

function checkRecordFiles(
  check: FieldCheck,
  copy: { readonly endOffset: number; readonly files: unknown },
  directory: string,
  field: string,
): void {
  let previousEndOffset = 0
  for (const [file, name] of check.items(copy.files, `${field}.files`)) {
    const fields = check.object(file, name)
    for (const each of ['batchCount', 'recordCount', 'bytes']) check.integer(fields[each], `${name}.${each}`)
    const { bytes, maxTimestamp = 0 } = fields
    check.assert(bytes !== 0, `${name}.bytes`, bytes)
    check.assert(Number.isFinite(maxTimestamp), `${name}.maxTimestamp`, maxTimestamp)
    const startOffset = check.integer(fields['startOffset'], `${name}.startOffset`)
    const endOffset = check.integer(fields['endOffset'], `${name}.endOffset`)
    check.assert(startOffset >= previousEndOffset, `${name}.startOffset`, startOffset)
    check.assert(endOffset > startOffset && endOffset <= copy.endOffset, `${name}.endOffset`, endOffset)
    check.matches(SHA256, fields['sha256'], `${name}.sha256`)
    const plainPath = String(fields['path']).replace(COMPACTED_DIRECTORY, '')
    const expected = `${directory}/${recordFileName(startOffset, String(fields['sha256']))}`
    const isExpected = isSameFile(plainPath, expected) || isSameFile(plainPath, withoutContentHash(expected))
    check.assert(isExpected, `${name}.path`, fields['path'])
    previousEndOffset = endOffset
  }
}

function checkGroup(check: FieldCheck, value: unknown, field: string): void {
  const group = check.object(value, field)
  check.text(group['groupId'], `${field}.groupId`)
  for (const [offset, name] of check.items(group['offsets'], `${field}.offsets`)) checkOffset(check, offset, name)
  if (!check.isCurrentVersion) return
  check.textMap(group['settings'], `${field}.settings`)
  if (group['protocol'] !== null) {
    const { isClassic, protocolType } = check.object(group['protocol'], `${field}.protocol`)
    check.assert(typeof isClassic === 'boolean', `${field}.protocol.isClassic`, isClassic)
    check.text(protocolType, `${field}.protocol.protocolType`)
  }
  for (const [progress, name] of check.items(group['queues'], `${field}.queues`)) {
    const { endOffset, openJobs } = checkTopicPartition(check, progress, name)
    check.integer(endOffset, `${name}.endOffset`)
    for (const job of check.list(openJobs, `${name}.openJobs`)) {
      check.assert(Array.isArray(job) && job.length === 3 && job.every(Number.isSafeInteger), `${name}.openJobs`, job)
    }
  }
  for (const [controls, name] of check.items(group['controls'], `${field}.controls`)) {
    checkControls(check, controls, name)
  }
}

function checkControls(check: FieldCheck, value: unknown, field: string): void {
  const { topic, topicId, paused, rateLimit, bindings, formerBindings = [] } = check.object(value, field)
  check.matches(TOPIC_NAME, topic, `${field}.topic`)
  check.matches(TOPIC_ID, topicId, `${field}.topicId`)
  check.assert(typeof paused === 'boolean', `${field}.paused`, paused)
  if (rateLimit !== null) {
    const { max, periodMs } = check.object(rateLimit, `${field}.rateLimit`)
    check.integer(max, `${field}.rateLimit.max`)
    check.integer(periodMs, `${field}.rateLimit.periodMs`)
  }
  checkBindings(check, bindings, field)
  for (const [former, name] of check.items(formerBindings, `${field}.formerBindings`)) {
    const fields = check.object(former, name)
    checkBindings(check, fields['bindings'], name)
    for (const key of ['startOffsets', 'endOffsets'])
      for (const offset of check.list(fields[key], `${name}.${key}`)) check.integer(offset, `${name}.${key}`)
  }
}

function checkBindings(check: FieldCheck, bindings: unknown, field: string): void {
  for (const [binding, name] of check.items(bindings, `${field}.bindings`)) {
    const { keyPattern, headers } = check.object(binding, name)
    check.text(keyPattern, `${name}.keyPattern`)
    for (const header of check.list(headers, `${name}.headers`)) {
      const { key, valueBase64 } = check.object(header, `${name}.headers`)
      check.text(key, `${name}.headers`)
      if (valueBase64 !== null) check.text(valueBase64, `${name}.headers`)
    }
  }
}

/** Checks the topic, topic id and partition of an object, and returns all its fields. */
function checkTopicPartition(check: FieldCheck, value: unknown, field: string): Fields {
  const fields = check.object(value, field)
  check.matches(TOPIC_NAME, fields['topic'], `${field}.topic`)
  check.matches(TOPIC_ID, fields['topicId'], `${field}.topicId`)
  check.integer(fields['partition'], `${field}.partition`)
  return fields
}

function checkOffset(check: FieldCheck, value: unknown, field: string): void {
  const { offset, leaderEpoch, metadata } = checkTopicPartition(check, value, field)
  // Kafka clients may commit negative offsets.
  check.assert(Number.isSafeInteger(offset), `${field}.offset`, offset)
  if (leaderEpoch !== null) check.integer(leaderEpoch, `${field}.leaderEpoch`)
  check.text(metadata, `${field}.metadata`)
}

class FieldCheck {
  /** Whether the manifest has the current format version. Version 1 lacks some fields. */
  readonly isCurrentVersion: boolean
  readonly #url: string

  constructor(url: string, isCurrentVersion: boolean) {
    this.isCurrentVersion = isCurrentVersion
    this.#url = url
  }

  assert(condition: boolean, field: string, value: unknown): void {
    if (condition) return
    throw objectCorrupt(this.#url, `${field} cannot be ${JSON.stringify(value)?.slice(0, 100) ?? 'missing'}`)
  }

  object(value: unknown, field: string): Fields {
    this.assert(typeof value === 'object' && value !== null && !Array.isArray(value), field, value)
    return value as Fields
  }

  list(value: unknown, field: string): readonly unknown[] {
    this.assert(Array.isArray(value), field, value)
    return value as readonly unknown[]
  }

  /** Returns the items of a list, each with its field name. */
  items(value: unknown, field: string): [item: unknown, field: string][] {
    return this.list(value, field).map((item, index) => [item, `${field}[${index}]`])
  }

  text(value: unknown, field: string): void {
    this.assert(typeof value === 'string', field, value)
  }

  textMap(value: unknown, field: string): void {
    for (const [key, each] of Object.entries(this.object(value, field))) this.text(each, `${field}.${key}`)
  }

  matches(pattern: RegExp, value: unknown, field: string): void {
    this.assert(typeof value === 'string' && pattern.test(value), field, value)
  }

  integer(value: unknown, field: string): number {
    this.assert(Number.isSafeInteger(value) && Number(value) >= 0, field, value)
    return Number(value)
  }
}
