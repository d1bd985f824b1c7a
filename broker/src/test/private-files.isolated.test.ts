/** Other users of the host cannot read a broker's records. The tests change the process's umask and user. */
import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { temporaryDirectory, until } from '@stratalog/test-support'
import { DurabilityFixture } from '../testing/durability-fixture.ts'
import { startTestBroker } from '../testing/test-broker.ts'

const WITH_MODES = { skip: process.platform === 'win32' && 'no modes' }
const NOBODY = 65_534
const [GROUP_SHIFT, OTHERS_SHIFT] = [3, 0]

process.umask(0o022)

/** The segment files below `path` that its group, or other users, can read. */
function readableSegments(path: string, shift: number): string[] {
  const stats = statSync(path)
  if (!stats.isDirectory()) return path.endsWith('.log') && (stats.mode >> shift) & 0o4 ? [path] : []
  if (((stats.mode >> shift) & 0o1) === 0) return []
  return readdirSync(path).flatMap((name) => readableSegments(join(path, name), shift))
}

function directoryWith(t: TestContext, mode: number): string {
  const path = temporaryDirectory(t)
  chownSync(path, process.geteuid!(), process.getegid!())
  chmodSync(path, mode)
  return path
}

async function writeRecords(t: TestContext, dataDir: string): Promise<void> {
  const kept = await DurabilityFixture.start(t, { dataDir })
  await kept.assertHealthy()
  await kept.broker.close()
}

test('a new or existing data directory gets mode 700, and the umask is unchanged', WITH_MODES, async (t) => {
  for (const dataDir of [join(directoryWith(t, 0o755), 'new', 'data'), directoryWith(t, 0o755)]) {
    await writeRecords(t, dataDir)
    assert.equal(statSync(dataDir).mode & 0o777, 0o700)
    // As release 0.6.0 left it.
    chmodSync(dataDir, 0o755)
    assert.notDeepEqual(readableSegments(dataDir, OTHERS_SHIFT), [])
    await (await startTestBroker({ dataDir })).close()
    assert.equal(statSync(dataDir).mode & 0o777, 0o700)
  }
  assert.equal(process.umask(0o022), 0o022)
})

test('a group with access to the directory can read records, but no password verifiers', WITH_MODES, async (t) => {
  const dataDir = directoryWith(t, 0o750)
  await writeRecords(t, dataDir)
  const segments = readableSegments(dataDir, GROUP_SHIFT)
  assert.ok(segments.length > 0 && segments.every((path) => path.startsWith(join(dataDir, 'topics'))))
})

test('a rejected directory keeps its mode', WITH_MODES, async (t) => {
  const dataDir = directoryWith(t, 0o755)
  writeFileSync(join(dataDir, 'photo.jpg'), 'cat')
  await assert.rejects(startTestBroker({ dataDir }), { code: 'DATA_DIRECTORY_FOREIGN' })
  assert.equal(statSync(dataDir).mode & 0o777, 0o755)
})

test('on a volume of another user, the broker starts and restricts its own files', {
  skip: process.geteuid?.() !== 0 && 'needs root to change the user',
}, async (t) => {
  // Loads the broker's code while it is readable.
  await writeRecords(t, temporaryDirectory(t))
  const dataDir = directoryWith(t, 0o2777)
  process.seteuid!(NOBODY)
  try {
    await writeRecords(t, dataDir)
    assert.deepEqual(readableSegments(dataDir, OTHERS_SHIFT), [])
    for (const name of readdirSync(join(dataDir, 'topics'), { recursive: true, encoding: 'utf8' }))
      chmodSync(join(dataDir, 'topics', name), 0o755)
    chmodSync(join(dataDir, 'topics'), 0o755)
    await (await startTestBroker({ dataDir })).close()
    assert.deepEqual(readableSegments(dataDir, OTHERS_SHIFT), [])
    assert.equal(statSync(dataDir).mode & 0o7777, 0o2777)
  } finally {
    process.seteuid!(0)
  }
})

test('a start restricts an existing bucket, but not unrelated files beside it', WITH_MODES, async (t) => {
  for (const isShared of [false, true]) {
    const bucket = directoryWith(t, 0o755)
    mkdirSync(join(bucket, 'cluster-id', 'topics'), { recursive: true })
    writeFileSync(join(bucket, 'cluster-id', 'topics', 'history.log'), 'record')
    const foreign = isShared ? [join(bucket, 'access.log')] : []
    for (const path of foreign) writeFileSync(path, 'text')
    await using _broker = await startTestBroker({ settings: { 'remote.storage.url': pathToFileURL(bucket).href } })
    await until(() => readableSegments(bucket, OTHERS_SHIFT).length <= foreign.length, 'the history is private')
    assert.deepEqual(readableSegments(bucket, OTHERS_SHIFT), foreign)
  }
})
