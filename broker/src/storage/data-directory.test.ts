import assert from 'node:assert/strict'
import { chmod, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { StartupError, type StartupErrorCode } from '../runtime/startup-error.ts'
import { DataDirectory, parseMetaProperties, renderMetaProperties } from './data-directory.ts'

async function freshDirectory(t: TestContext): Promise<string> {
  const directory = temporaryDirectory(t)
  return directory
}

async function refusal(path: string, code: StartupErrorCode, brokerId = 1): Promise<StartupError> {
  try {
    await (await DataDirectory.open({ path, brokerId })).close()
  } catch (error) {
    assert.ok(error instanceof StartupError)
    assert.equal(error.code, code, error.message)
    assert.ok(error.message.includes(path))
    return error
  }
  throw new Error('the folder was accepted')
}

test('a new directory gets an identity once and keeps it', async (t) => {
  const path = join(await freshDirectory(t), 'new', 'data')
  const first = await DataDirectory.open({ path, brokerId: 4 })
  await first.close()
  const second = await DataDirectory.open({ path, brokerId: 4 })
  t.after(() => second.close())
  assert.deepEqual(second.properties, first.properties)
  assert.equal(second.properties.brokerId, 4)
})

test('a directory with other files is rejected and not changed', async (t) => {
  const path = await freshDirectory(t)
  await writeFile(join(path, 'thesis.txt'), 'years of work')
  const error = await refusal(path, 'DATA_DIRECTORY_FOREIGN')
  assert.match(error.message, /thesis\.txt/)
  assert.deepEqual(await readdir(path), ['thesis.txt'])
  await writeFile(join(path, 'meta.properties'), 'node.id=1\nversion=1\n')
  await refusal(path, 'DATA_DIRECTORY_FOREIGN')
  assert.deepEqual((await readdir(path)).sort(), ['meta.properties', 'thesis.txt'])
})

test('a directory of another broker, another cluster or a newer release is rejected', async (t) => {
  const path = await freshDirectory(t)
  const directory = await DataDirectory.open({ path, brokerId: 1, clusterId: 'mine' })
  await directory.close()
  assert.match((await refusal(path, 'DATA_DIRECTORY_MISMATCH', 2)).message, /belongs to broker 1, not to broker 2/)
  await assert.rejects(DataDirectory.open({ path, brokerId: 1, clusterId: 'other' }), /belongs to cluster/)
  await writeFile(join(path, 'meta.properties'), renderMetaProperties({ ...directory.properties, version: 4 }))
  assert.match((await refusal(path, 'DATA_DIRECTORY_MISMATCH')).message, /format version 4/)
})

test('the format version is raised for a journal', async (t) => {
  const path = await freshDirectory(t)
  const directory = await DataDirectory.open({ path, brokerId: 1 })
  await directory.allowJournal()
  await directory.close()
  const again = await DataDirectory.open({ path, brokerId: 1 })
  t.after(() => again.close())
  assert.equal(again.properties.version, 3)
})

test('the cluster id of a new directory is stored once and kept', async (t) => {
  const path = await freshDirectory(t)
  const directory = await DataDirectory.open({ path, brokerId: 1 })
  assert.equal(directory.properties.clusterId, null)
  await directory.storeClusterId('mine')
  await assert.rejects(directory.storeClusterId('other'), /belongs to cluster mine/)
  await directory.close()
  const again = await DataDirectory.open({ path, brokerId: 1, clusterId: 'mine' })
  assert.deepEqual(again.properties, directory.properties)
  await again.close()
})

test('a directory that cannot be used is rejected with the cause', async (t) => {
  const path = join(await freshDirectory(t), 'file')
  await writeFile(path, '')
  await refusal(path, 'DATA_DIRECTORY_UNUSABLE')
  const below = join(path, 'data')
  await refusal(below, 'DATA_DIRECTORY_UNUSABLE')
})

test('the error for a directory in use names the process; after a close the directory is free', async (t) => {
  const path = await freshDirectory(t)
  const holder = await DataDirectory.open({ path, brokerId: 1 })
  const before = await readFile(join(path, 'meta.properties'), 'utf8')
  const error = await refusal(path, 'DATA_DIRECTORY_IN_USE')
  assert.match(error.message, new RegExp(`in use by process ${process.pid}`))
  assert.equal(await readFile(join(path, 'meta.properties'), 'utf8'), before)
  await holder.close()
  await (await DataDirectory.open({ path, brokerId: 1 })).close()
})

test('a directory with lost+found or a temporary file of an interrupted first start is accepted', async (t) => {
  const path = await freshDirectory(t)
  await mkdir(join(path, 'lost+found'))
  await writeFile(join(path, 'meta.properties.77.tmp'), 'half')
  await (await DataDirectory.open({ path, brokerId: 1 })).close()
})

test('only the owner can read the password verifiers, also in a directory of an earlier release', async (t) => {
  const path = await freshDirectory(t)
  const secrets = ['level', 'metadata'].map((name) => join(path, name))
  const modes = () => Promise.all(secrets.map(async (directory) => (await stat(directory)).mode & 0o777))
  await (await DataDirectory.open({ path, brokerId: 1 })).close()
  assert.deepEqual(await modes(), [0o700, 0o700])
  for (const directory of secrets) await chmod(directory, 0o755)
  await (await DataDirectory.open({ path, brokerId: 1 })).close()
  assert.deepEqual(await modes(), [0o700, 0o700])
})

test('properties are read back as written; other text gives null', () => {
  for (const clusterId of ['c', null]) {
    const properties = { version: 1, clusterId, foundingId: clusterId && 'f', brokerId: 0, directoryId: 'd' }
    assert.deepEqual(parseMetaProperties(renderMetaProperties(properties)), properties)
  }
  for (const text of ['', 'version=1', '\0\0\0', 'version=x\ncluster.id=c\nbroker.id=0\ndirectory.id=d']) {
    assert.equal(parseMetaProperties(text), null)
  }
})

test('a fenced directory is refused with the reason, also if it is closed at once', async (t) => {
  const path = await freshDirectory(t)
  const directory = await DataDirectory.open({ path, brokerId: 1 })
  await Promise.all([directory.fence('broker 1 was declared lost'), directory.close()])
  assert.match((await refusal(path, 'REGISTRATION_REFUSED')).message, /broker 1 was declared lost/)
})
