/** Tests the registry's decisions: ids, versions, deletions, modes, the size limit and restores. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { REGISTRY_CODES, registryCodeOf } from '../registry-error.ts'
import type { SchemaReference } from '../schema-types.ts'
import type { CommandResult, RegisterCommand, RegistryCommand } from './commands.ts'
import { decide } from './decide.ts'
import { RECOVERY_ID_GAP, registrationBasis } from './decide-registration.ts'
import { checkedEntry, decodeEntry, encodeEntry, INT32_MAX, keyOfEntry } from './entries.ts'
import { RegistryState } from './registry-state.ts'
import { storedSchemaOf } from './stored-schema.ts'

interface Registration extends Partial<Pick<RegisterCommand, 'id' | 'version'>> {
  readonly references?: readonly SchemaReference[]
}

class Registry {
  state = new RegistryState()
  sizeBytesMax = 1e6
  recoveryCount = 0

  /** Applies the entries as they would be read from the log. */
  run(command: RegistryCommand): CommandResult {
    const { entries, result } = decide(this.state, command, this)
    for (const { key, value } of entries.map(encodeEntry)) this.state.apply(decodeEntry(key, value))
    return result
  }

  command(subject: string, text: string, options: Registration = {}): RegisterCommand {
    const { id = null, version = null, references = [] } = options
    const schema = storedSchemaOf({ schemaType: 'AVRO', schema: text, references }, text.toLowerCase(), null)
    const basis = registrationBasis(this.state, subject, references)
    return { type: 'register', subject, schema, isNormalized: false, id, version, basis }
  }

  /** Returns the id and the version. */
  register(subject: string, text: string, options?: Registration): unknown[] {
    const { id, versions } = this.run(this.command(subject, text, options))
    return [id, ...versions]
  }

  deleteSubject(subject: string, isPermanent: boolean, lastVersion = INT32_MAX): readonly number[] {
    return this.run({ type: 'delete-subject', subject, lastVersion, isPermanent }).versions
  }

  deleteVersion(subject: string, version: number, isPermanent: boolean): void {
    this.run({ type: 'delete-version', subject, version, isPermanent })
  }

  setMode(subject: string | null, mode: 'IMPORT' | 'READONLY' | 'READONLY_OVERRIDE' | null, isForced = true): void {
    this.run({ type: 'set-mode', subject, mode, isForced })
  }
}

function assertRejected(action: () => unknown, code: keyof typeof REGISTRY_CODES): void {
  assert.throws(action, (error) => registryCodeOf(error) === REGISTRY_CODES[code])
}

test('a schema has one id in all subjects, and a repeated command changes nothing', () => {
  const registry = new Registry()
  const first = registry.command('a', 'X')
  assert.deepEqual(registry.run(first), { isOutdated: false, id: 1, versions: [1] })
  assert.deepEqual(registry.register('a', 'Y'), [2, 2])
  assert.deepEqual(registry.register('b', 'Y'), [2, 1])
  assert.deepEqual(decide(registry.state, first, registry), {
    entries: [],
    result: { isOutdated: false, id: 1, versions: [1] },
  })
  assert.equal(registry.run({ ...registry.command('a', 'x'), isNormalized: true }).id, 1)
  assert.deepEqual(registry.register('a', 'x'), [3, 3])
})

test('a command is outdated by a change of its versions, level or references, and by nothing else', () => {
  const isOutdatedBy = (change: (registry: Registry) => unknown): boolean => {
    const registry = new Registry()
    registry.register('base', 'B')
    registry.register('a', 'X')
    const command = registry.command('a', 'Y', { references: [{ name: 'B', subject: 'base', version: 1 }] })
    change(registry)
    return registry.run(command).isOutdated
  }
  const setLevel = (subject: string | null) => (registry: Registry) =>
    registry.run({ type: 'set-config', subject, config: { compatibilityLevel: 'FULL' } })
  assert.ok(isOutdatedBy((registry) => registry.register('a', 'Z')))
  assert.ok(isOutdatedBy((registry) => registry.deleteVersion('a', 1, false)))
  assert.ok(isOutdatedBy((registry) => registry.deleteVersion('base', 1, false)))
  assert.ok(isOutdatedBy(setLevel('a')))
  assert.ok(isOutdatedBy(setLevel(null)))
  assert.ok(!isOutdatedBy(setLevel('base')))
  assert.ok(!isOutdatedBy((registry) => registry.register('base', 'C')))
})

test('a permanent deletion follows a soft one, removes unused schemas and settings, and frees no id', () => {
  const registry = new Registry()
  registry.register('b', 'X')
  const sizeBytes = registry.state.sizeBytes
  registry.register('a', 'X')
  registry.register('a', 'Y')
  registry.run({ type: 'set-config', subject: 'a', config: { normalize: true } })
  assertRejected(() => registry.deleteSubject('a', true), 'subjectNotSoftDeleted')
  assertRejected(() => registry.deleteVersion('a', 1, true), 'versionNotSoftDeleted')
  assert.deepEqual(registry.deleteSubject('a', false), [1, 2])
  assertRejected(() => registry.deleteSubject('a', false), 'subjectSoftDeleted')
  assertRejected(() => registry.deleteVersion('a', 1, false), 'versionSoftDeleted')
  assert.equal(registry.state.schema(2)?.schema, 'Y')
  assert.deepEqual(registry.deleteSubject('a', true), [1, 2])
  assertRejected(() => registry.deleteSubject('a', true), 'subjectNotFound')
  assert.deepEqual([registry.state.idOf(1), registry.state.idOf(2), registry.state.sizeBytes], [1, null, sizeBytes])
  registry.state = RegistryState.of(registry.state.entries())
  assert.deepEqual(registry.register('a', 'Z'), [3, 1])
})

test('a repeated deletion of a subject keeps a version that was registered in between', () => {
  const registry = new Registry()
  registry.register('a', 'X')
  registry.deleteSubject('a', false, 1)
  registry.register('a', 'Y')
  assertRejected(() => registry.deleteSubject('a', false, 1), 'subjectSoftDeleted')
  assert.deepEqual(registry.state.versions('a'), [{ subject: 'a', version: 2, id: 2, deleted: false }])
})

test('a referenced version outlives its referrers, including soft-deleted ones', () => {
  const registry = new Registry()
  registry.register('base', 'B')
  registry.register('a', 'X', { references: [{ name: 'B', subject: 'base', version: 1 }] })
  assertRejected(() => registry.deleteSubject('base', false), 'referenceExists')
  registry.deleteSubject('a', false)
  registry.deleteSubject('base', false)
  assertRejected(() => registry.deleteSubject('base', true), 'referenceExists')
  // Registering the schema again would otherwise replace the soft-deleted version.
  assert.deepEqual(registry.register('base', 'B'), [1, 2])
  assert.deepEqual(registry.state.resolve(2)?.dependencies, [{ name: 'B', schema: 'B' }])
  registry.deleteSubject('a', true)
  registry.deleteVersion('base', 1, true)
  assert.equal(registry.state.schemaCount, 1)
})

test('each recovery skips ids once, even if it has lost the effect of an earlier one', () => {
  const registry = new Registry()
  registry.register('a', 'X')
  const survivor = [...registry.state.entries()]
  registry.recoveryCount = 1
  registry.setMode('imported', 'IMPORT')
  registry.register('imported', 'I', { id: 5 })
  assert.deepEqual(registry.register('a', 'Y'), [6 + RECOVERY_ID_GAP, 2])
  assert.deepEqual(registry.register('a', 'Z'), [7 + RECOVERY_ID_GAP, 3])
  registry.recoveryCount = 2
  for (const entries of [survivor, []]) {
    registry.state = RegistryState.of(entries)
    assert.ok(registry.run(registry.command('a', 'W')).id! > 2 * RECOVERY_ID_GAP)
  }
})

test('an import keeps ids and versions, but overwrites neither', () => {
  const registry = new Registry()
  registry.register('a', 'X')
  assertRejected(() => registry.register('a', 'Y', { id: 7 }), 'notPermitted')
  assertRejected(() => registry.setMode(null, 'IMPORT', false), 'notPermitted')
  registry.setMode(null, 'IMPORT')
  assertRejected(() => registry.register('a', 'Y'), 'notPermitted')
  assertRejected(() => registry.register('a', 'Y', { id: 1 }), 'notPermitted')
  assertRejected(() => registry.register('a', 'Y', { id: 7, version: 1 }), 'notPermitted')
  assert.deepEqual(registry.register('a', 'Y', { id: INT32_MAX, version: 9 }), [INT32_MAX, 9])
  registry.setMode(null, null)
  assert.throws(() => registry.register('a', 'Z'), /no ids left/)
})

test("a subject's mode overrides the registry's, except READONLY_OVERRIDE", () => {
  const registry = new Registry()
  registry.register('a', 'X')
  registry.setMode(null, 'READONLY')
  assertRejected(() => registry.register('a', 'Y'), 'notPermitted')
  assertRejected(() => registry.deleteSubject('a', false), 'notPermitted')
  registry.setMode('a', 'IMPORT')
  assert.deepEqual(registry.register('a', 'Y', { id: 4 }), [4, 2])
  registry.setMode(null, 'READONLY_OVERRIDE')
  assertRejected(() => registry.register('a', 'Z', { id: 5 }), 'notPermitted')
})

test('a full registry rejects growth, but accepts repetitions and deletions', () => {
  const registry = new Registry()
  registry.register('a', 'X')
  registry.sizeBytesMax = registry.state.sizeBytes
  assert.throws(() => registry.register('a', 'Y'), /full.*schema\.registry\.bytes\.max/)
  assert.deepEqual(registry.register('a', 'X'), [1, 1])
  registry.sizeBytesMax = 0
  registry.deleteSubject('a', false)
  assert.deepEqual(registry.deleteSubject('a', true), [1])
})

test('a restore reserves the ids of the backup, can be repeated, and rejects conflicts', () => {
  const source = new Registry()
  source.register('a', 'X')
  source.register('b', 'Y')
  source.deleteSubject('b', false)
  source.deleteSubject('b', true)
  const restore: RegistryCommand = { type: 'restore', entries: [...source.state.entries()].toReversed() }
  const target = new Registry()
  target.run(restore)
  assert.deepEqual(decide(target.state, restore, target).entries, [])
  assert.deepEqual(target.register('a', 'Z'), [3, 2])
  const other = new Registry()
  other.register('c', 'W')
  assert.throws(() => other.run(restore), /Schema 1 cannot be restored/)
  const versions = restore.entries.filter(({ kind }) => kind === 'version')
  assert.throws(() => new Registry().run({ type: 'restore', entries: versions }), /schema 1 is missing/)
})

test('an entry has one key, whatever else it contains, and invalid records are rejected', () => {
  const entry = checkedEntry({ value: { id: 1, deleted: false }, version: 2, id: 9, subject: 'a', kind: 'version' })
  assert.equal(keyOfEntry(entry), '{"kind":"version","subject":"a","version":2}')
  for (const [key, value] of [
    ['{"kind":"schema","id":0}', 'null'],
    ['{"kind":"schema","id":1}', '{}'],
    ['{"kind":"sequence"}', 'null'],
    ['{"kind":"other"}', '1'],
    ['{', '1'],
  ] as const) {
    assert.throws(() => decodeEntry(Buffer.from(key), Buffer.from(value)), { code: 'CORRUPT_MESSAGE' })
  }
})
