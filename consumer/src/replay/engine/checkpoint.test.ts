/** The checkpoint and its directory: durability across a power loss, and validation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ReplayGap } from '../gap.ts'
import { REPLAY_MANIFEST_FORMAT, REPLAY_MANIFEST_VERSION, type ReplayManifest } from '../manifest.ts'
import { CHECKPOINT_FILE, INCOMPLETE_FILE, SUCCESS_FILE, SUMMARY_FILE } from '../sinks/file-names.ts'
import { FakeFiles } from '../test/fake-files.ts'
import { splitOf } from '../test/memory-source.ts'
import type { Processes } from './directory-lock.ts'
import { Journal, type JournalEntry, readCheckpoint } from './journal.ts'
import { OutputDirectory } from './output-directory.ts'
import { checkSameReplay } from './prepare-run.ts'
import { type ReplaySummary, summarize } from './summary.ts'
import { countsBy } from './thread-messages.ts'

const PATH = `out/${CHECKPOINT_FILE}`

function manifestOf(topic: string, id = 'a'.repeat(32)): ReplayManifest {
  return {
    format: REPLAY_MANIFEST_FORMAT,
    version: REPLAY_MANIFEST_VERSION,
    id,
    clusterId: null,
    createdAtMs: 0,
    from: 'earliest',
    to: 'latest',
    topics: [
      {
        topic,
        topicId: '00'.repeat(16),
        partitions: [{ partition: 0, startOffset: 0, endOffset: 9, leaderEpochs: [], bytes: 9 }],
      },
    ],
    splits: [splitOf(topic, 0, 0, 5), splitOf(topic, 0, 5, 9)],
  }
}

function entry(index: number): JournalEntry {
  const split = manifestOf('t').splits[index]!
  return { splitId: split.id, ...countsBy(() => 0), recordCount: 5, gaps: [], file: null, rejects: null }
}

/** Processes of a machine, of which only some live. */
function processes(pid: number, alive: readonly number[] = []): Processes {
  return { self: { pid, host: 'h', startedAt: null }, isAlive: (owner) => alive.includes(owner.pid) }
}

function begun(files: FakeFiles): { directory: OutputDirectory; header: Parameters<OutputDirectory['begin']>[0] } {
  const directory = new OutputDirectory(files, 'out', processes(1))
  const header = {
    manifest: manifestOf('t'),
    asked: { format: 'csv', request: { from: '7d' } },
    resolved: null,
    startedAtMs: 4,
  }
  assert.equal(directory.openExisting(false), null)
  directory.begin(header)
  return { directory, header }
}

test('appended entries survive a power loss', () => {
  const files = new FakeFiles()
  const { directory, header } = begun(files)
  directory.append(entry(1))
  files.losePower()
  const found = new OutputDirectory(files, 'out', processes(2)).openExisting(true)
  assert.deepEqual(JSON.parse(JSON.stringify(found?.entries)), [entry(1)])
  assert.deepEqual(found?.header.manifest, header.manifest)
  const seen = readCheckpoint('out', files)
  assert.deepEqual(seen?.request, { from: '7d' })
  assert.deepEqual(seen?.doneSplitIds, [entry(1).splitId])
  assert.equal(readCheckpoint('elsewhere', files), null)
})

test('a line that is torn at any byte is truncated, and the journal continues after the last complete one', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  directory.append(entry(0))
  const whole = files.read(PATH)
  directory.append(entry(1))
  const longer = files.read(PATH)
  for (let end = whole.length; end < longer.length; end++) {
    files.put(PATH, longer.subarray(0, end))
    const loaded = Journal.load(files, 'out')
    assert.deepEqual(
      loaded?.entries.map(({ splitId }) => splitId),
      [entry(0).splitId],
    )
    loaded?.journal.append(entry(1))
    assert.ok(files.read(PATH).equals(longer), `cut at ${end}`)
  }
  // Blocks that were allotted and never written.
  files.put(PATH, Buffer.concat([whole, Buffer.alloc(100)]))
  assert.equal(Journal.load(files, 'out')?.entries.length, 1)
})

test('other corruption, and files that are not checkpoints, fail with CHECKPOINT_DAMAGED', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  directory.append(entry(0))
  directory.append(entry(1))
  const bytes = Buffer.from(files.read(PATH))
  bytes[bytes.indexOf('"splitId"')] = 0
  const wrong: [string | Buffer, RegExp][] = [
    [bytes, /line 2 is not JSON/],
    ['', /not a replay checkpoint/],
    ['{"format":"x"}\n', /not a replay checkpoint/],
    ['{"format":"stratalog-replay-checkpoint","version":9}\n', /version 9/],
    ['{"format":', /line 1/],
  ]
  for (const [content, message] of wrong) {
    files.put(PATH, content)
    assert.throws(() => new OutputDirectory(files, 'out', processes(2)).openExisting(true), {
      code: 'CHECKPOINT_DAMAGED',
      message,
    })
  }
})

test('a non-empty directory is not written to', () => {
  const files = new FakeFiles()
  files.put('out/notes.txt', 'mine')
  for (const resume of [false, true]) {
    assert.throws(() => new OutputDirectory(files, 'out', processes(2)).openExisting(resume), {
      code: 'OUTPUT_EXISTS',
      message: /out is not empty: it holds notes.txt/,
      hint: /empty or does not exist/,
    })
  }
  const other = new FakeFiles()
  begun(other)
  assert.throws(() => new OutputDirectory(other, 'out', processes(2)).openExisting(false), {
    code: 'OUTPUT_EXISTS',
    hint: /resume it/,
  })
  const unfinished = new FakeFiles()
  unfinished.put(`out/${CHECKPOINT_FILE}.tmp`, '{"for')
  assert.equal(
    new OutputDirectory(unfinished, 'out', processes(2)).openExisting(true),
    null,
    'the writer was killed before its first checkpoint',
  )
})

test('a file that the checkpoint lists must exist with its original size', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  directory.append({ ...entry(0), file: { path: 'topic=t/part=0/a.csv', bytes: 3, sha256: '' } })
  assert.throws(() => new OutputDirectory(files, 'out', processes(2)).openExisting(true), {
    code: 'CHECKPOINT_DAMAGED',
    message: /a.csv: .* missing/,
  })
  files.put('out/topic=t/part=0/a.csv', 'four')
  assert.throws(() => new OutputDirectory(files, 'out', processes(2)).openExisting(true), {
    code: 'CHECKPOINT_DAMAGED',
    message: /4 bytes, 3/,
  })
  files.put('out/topic=t/part=0/a.csv', 'ok\n')
  files.put('out/topic=t/part=0/b.csv.tmp', 'half')
  const again = new OutputDirectory(files, 'out', processes(2))
  assert.equal(again.openExisting(true)?.entries.length, 1)
  again.removeUnfinishedFiles(manifestOf('t'))
  again.complete(summaryOf([]))
  again.close()
  files.losePower()
  assert.deepEqual(files.paths, [PATH, `out/${SUCCESS_FILE}`, `out/${SUMMARY_FILE}`, 'out/topic=t/part=0/a.csv'].sort())
  assert.deepEqual(JSON.parse(files.text(`out/${SUMMARY_FILE}`)), summaryOf([]))
})

test('an incomplete output has no _SUCCESS, and _INCOMPLETE lists what is missing', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  const place = { topic: 't', partition: 0, splitId: '', detail: '' }
  const gaps: ReplayGap[] = [
    { ...place, startOffset: 0, endOffset: 2, missingCount: 2, cause: 'corrupt', detail: 'a.log is missing' },
    { ...place, startOffset: 2, endOffset: 3, missingCount: 1, cause: 'control' },
    { ...place, startOffset: 3, endOffset: 9, missingCount: 4, cause: 'compacted' },
  ]
  directory.complete(summaryOf(gaps))
  directory.close()
  assert.ok(!files.paths.includes(`out/${SUCCESS_FILE}`))
  assert.equal(
    files.text(`out/${INCOMPLETE_FILE}`),
    't-0 0 to 2: 2 without a record, corrupt: a.log is missing\n',
    'control batches and compacted records are not reported as missing',
  )
})

/** Of a replay with one split and these gaps. */
function summaryOf(gaps: readonly ReplayGap[]): ReplaySummary {
  const manifest = manifestOf('t')
  const times = { startedAtMs: 0, finishedAtMs: 0, durationMs: 0 }
  const result = { ...countsBy(() => 0), splitId: manifest.splits[0]!.id, gaps, file: null, rejects: null }
  return summarize({ manifest, form: null, results: [result], resumedSplitCount: 0, ...times })
}

test('another topic, plan or form fails with CHECKPOINT_MISMATCH, naming the difference', () => {
  const { header } = begun(new FakeFiles())
  const same = { format: 'csv', request: { from: '7d' } }
  checkSameReplay('out', header, header.manifest, same)
  checkSameReplay('out', header, null, same)
  checkSameReplay('out', header, header.manifest, { ...same, request: {} })
  const wrong: [ReplayManifest | null, unknown, RegExp][] = [
    [manifestOf('u', 'b'.repeat(32)), same, /of t \(0+\), not u \(0+\)/],
    [manifestOf('t', 'b'.repeat(32)), same, /of t \(0+\), but with other offsets or splits/],
    [null, { ...same, format: 'ndjson' }, /format was "csv", and is "ndjson"/],
    [null, { ...same, request: { from: '8d' } }, /request was \{"from":"7d"\}, and is \{"from":"8d"\}/],
    [null, { ...same, filter: { keys: ['a'] } }, /filter was not given/],
  ]
  for (const [manifest, requested, message] of wrong) {
    assert.throws(() => checkSameReplay('out', header, manifest, requested), { code: 'CHECKPOINT_MISMATCH', message })
  }
})

test('a directory stays locked while the process that writes it is alive', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  const other = new OutputDirectory(files, 'out', processes(2, [1]))
  assert.throws(() => other.openExisting(true), { code: 'OUTPUT_IN_USE', message: 'out is being written by process 1' })
  directory.close()
  assert.equal(other.openExisting(true)?.entries.length, 0)
  // Killed: its lock stays, and means nothing.
  assert.ok(files.exists('out/_lock'))
  assert.equal(new OutputDirectory(files, 'out', processes(3, [])).openExisting(true)?.entries.length, 0)
  files.put('out/_lock', '{"pid":')
  assert.equal(new OutputDirectory(files, 'out', processes(4, [3])).openExisting(true)?.entries.length, 0)
})

test('a checkpoint with valid JSON of the wrong shape is reported as corrupt', () => {
  const files = new FakeFiles()
  const { directory } = begun(files)
  directory.append(entry(0))
  const path = 'out/_checkpoint.ndjson'
  const [first = '', second = ''] = files.text(path).split('\n')
  const { asked: _asked, ...incomplete } = JSON.parse(first)
  const { gaps: _gaps, ...withoutGaps } = JSON.parse(second)
  for (const lines of [[incomplete], [{ ...JSON.parse(first), manifest: null }], [JSON.parse(first), withoutGaps]]) {
    files.put(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
    assert.throws(() => readCheckpoint('out', files), { code: 'CHECKPOINT_DAMAGED', message: /incomplete/ })
  }
})
