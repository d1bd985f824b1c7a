/** Mutants (deliberate bugs) of the journal, which the crash simulation or one of its scenarios must catch. */
import { defineMutant, type MutantDefinition } from 'raft-ts/testing'

const FROM_THIS_PROJECT = 'this project'
// The files that are mutated.
const CHECKPOINTER = 'log/checkpointer.ts'
const FILE = 'log/journal/journal-file.ts'
const JOURNAL = 'log/journal/journal.ts'
const REPLAY = 'log/journal/journal-replay.ts'
const RING = 'log/journal/journal-ring.ts'
const WRITER = 'log/log-writer.ts'
const WRITES = 'log/journal/journaled-writes.ts'

const NEW_TOKEN = '    if (scan !== this.#scanStart && !keepsToken && !awaitsJournal) this.#journalToken = null\n'

export const JOURNAL_MUTANTS: readonly MutantDefinition<object>[] = [
  defineMutant('replays-entries-from-before-a-truncation', 'rabbitmq/ra#589', CHECKPOINTER, NEW_TOKEN, ''),
  defineMutant(
    'replaces-the-token-of-entries-written-during-a-checkpoint',
    'apache/bookkeeper#4740',
    CHECKPOINTER,
    'segments, null, true)',
    'segments, null)',
  ),
  defineMutant(
    'replaces-the-token-of-entries-written-during-a-roll',
    FROM_THIS_PROJECT,
    CHECKPOINTER,
    'baseOffset), segments, null, this.#tokenSpansRoll)',
    'baseOffset), segments, null)',
  ),
  defineMutant(
    'journals-the-new-segment-with-the-old-token',
    FROM_THIS_PROJECT,
    CHECKPOINTER,
    'this.hasPendingRoll && !this.#tokenSpansRoll ? null : this.#journalToken',
    'this.#journalToken',
  ),
  defineMutant(
    'stalls-at-every-roll',
    FROM_THIS_PROJECT,
    WRITER,
    'if (!isJournaled || this.#hasUnsyncedTruncation',
    'if (true || this.#hasUnsyncedTruncation',
  ),
  defineMutant(
    'seals-a-rolled-segment-before-its-sync',
    FROM_THIS_PROJECT,
    WRITER,
    '        await this.#journaled?.syncRolled()\n',
    '',
  ),
  defineMutant(
    'moves-the-scan-start-over-unsynced-bytes',
    FROM_THIS_PROJECT,
    WRITER,
    '        await this.#journaled?.syncSegment()\n        core.assertReadable()\n',
    '',
  ),
  defineMutant(
    'acknowledges-a-segment-whose-name-is-not-durable',
    FROM_THIS_PROJECT,
    WRITER,
    '    if (core.hasUnsyncedName) await core.syncName()\n',
    '',
  ),
  defineMutant(
    'releases-the-entries-of-a-segment-whose-name-is-not-durable',
    FROM_THIS_PROJECT,
    WRITES,
    '        await core.syncName()\n',
    '',
  ),
  defineMutant(
    'writes-two-frames-at-once',
    FROM_THIS_PROJECT,
    RING,
    'this.#isWriteDue = this.#inFlight !== null',
    'this.#isWriteDue = false',
  ),
  defineMutant(
    'writes-no-recovery-point-after-a-frame',
    FROM_THIS_PROJECT,
    WRITER,
    'const recording = this.#advanceFlushedEnd(this.#flushingEnd)',
    'this.#core.flushedEndOffset = this.#flushingEnd\n      const recording = null',
  ),
  defineMutant(
    'writes-bulk-data-twice',
    FROM_THIS_PROJECT,
    JOURNAL,
    'return sizeBytes <= entryBytesMax',
    'return true',
  ),
  defineMutant(
    'holds-up-every-log-behind-a-frame',
    FROM_THIS_PROJECT,
    WRITER,
    'if (isJournaled && core.journal!.wakeAfterFrame(this))',
    'if (core.journal?.wakeAfterFrame(this))',
  ),
  defineMutant(
    'keeps-the-token-when-recovery-truncates',
    FROM_THIS_PROJECT,
    'log/log-recovery.ts',
    'journaledEnd !== null && liesBeyond(journaledEnd, core.activeSegment)',
    'false',
  ),
  defineMutant(
    'seals-a-segment-that-only-the-journal-has',
    FROM_THIS_PROJECT,
    WRITER,
    'core.writtenEndOffset || this.#journaled?.needsSync',
    'core.writtenEndOffset',
  ),
  defineMutant(
    'closes-a-segment-before-its-sync',
    FROM_THIS_PROJECT,
    WRITES,
    '    if (file !== null) await syncSegmentFile(core, file, this.#writer)',
    `    if (file !== null && file === this.#active?.lease.file && endOffset === core.flushedEndOffset) {
      this.#active.lease.release()
      core.openFiles.closeIdle()
      await null
      this.#active.lease = await core.openFiles.acquire(file.path)
      file = this.#active.lease.file
    }
    if (file !== null) await syncSegmentFile(core, file, this.#writer)`,
  ),
  defineMutant(
    'syncs-a-file-twice-at-once',
    FROM_THIS_PROJECT,
    WRITES,
    'return this.#syncs.run(() => this.#sync(file, endOffset))',
    'return this.#sync(file, endOffset)',
  ),
  defineMutant(
    'drops-the-entries-of-a-failed-log',
    'rabbitmq/ra#138',
    JOURNAL,
    '    this.#replay.keep(token)\n    this.#retire(this.#limits.pauseMs)',
    '    this.#retire(this.#limits.pauseMs)',
  ),
  defineMutant(
    'acknowledges-after-a-failed-journal-write',
    FROM_THIS_PROJECT,
    RING,
    'owner.onEntryWritten(failure === null)',
    'owner.onEntryWritten(true)',
  ),
  defineMutant(
    'releases-frames-that-were-written-during-the-syncs',
    'apache/bookkeeper#3329',
    JOURNAL,
    'ring.release(end)',
    'ring.release(ring.head)',
  ),
  defineMutant(
    'takes-a-torn-frame-for-corruption',
    'etcd-io/etcd#5230',
    RING,
    '(this.#head - this.#declaredStart)',
    '(this.#head - this.#liveStart)',
  ),
  defineMutant(
    'ignores-a-corrupt-frame',
    'tikv/raft-engine#109',
    REPLAY,
    '    if (this.#index.isCorrupt) await this.#options.onCorrupt()\n',
    '',
  ),
  defineMutant('does-not-sync-what-it-replays', FROM_THIS_PROJECT, FILE, '      await segment.datasync()\n', ''),
  defineMutant(
    'deletes-the-journal-after-a-failed-replay',
    FROM_THIS_PROJECT,
    REPLAY,
    '    if (errors.length > 0) throw errors[0]\n',
    '',
  ),
  defineMutant(
    'opens-a-log-before-its-replay',
    FROM_THIS_PROJECT,
    JOURNAL,
    "    if (this.#state !== 'retired') return null\n",
    '    return null\n',
  ),
  defineMutant(
    'reads-offline-without-the-journal',
    FROM_THIS_PROJECT,
    'log/journal/recovered-files.ts',
    'writes ?? []',
    '[]',
  ),
  defineMutant('leaves-erased-values-in-the-ring', FROM_THIS_PROJECT, JOURNAL, '      ring.padTo(end)\n', ''),
  defineMutant(
    'keeps-the-segments-of-an-interrupted-merge',
    FROM_THIS_PROJECT,
    'log/log-recovery.ts',
    '    if (sealed.baseOffset < (segments.at(-1)?.endOffset ?? 0)) return\n',
    '',
  ),
  defineMutant(
    'merges-segments-without-recording-their-end',
    FROM_THIS_PROJECT,
    'log/compaction/compaction-output.ts',
    '{ sizeBytes, maxTimestamp, ...merge }',
    '{ sizeBytes, maxTimestamp }',
  ),
  defineMutant(
    'does-not-create-a-segment-that-only-the-journal-has',
    FROM_THIS_PROJECT,
    FILE,
    'fileBytes === null && baseOffset === scanBaseOffset',
    'fileBytes === null',
  ),
  defineMutant(
    'does-not-sync-the-name-of-a-replayed-segment',
    FROM_THIS_PROJECT,
    FILE,
    'segments.at(-1)!.baseOffset > scanBaseOffset',
    'segments.at(-1)!.fileBytes === null',
  ),
  defineMutant(
    'keeps-the-token-when-recovery-removes-a-segment',
    FROM_THIS_PROJECT,
    'log/log-recovery.ts',
    ': segmentBaseOffset > baseOffset',
    ': false',
  ),
  defineMutant('takes-a-missing-journal-for-none', FROM_THIS_PROJECT, FILE, '    await this.#marker.set(id)\n', ''),
  defineMutant(
    'keeps-the-token-of-a-lost-journal',
    FROM_THIS_PROJECT,
    'log/checkpointer.ts',
    ' && !this.#mustReplaceToken',
    '',
  ),
  defineMutant('accepts-another-journal', FROM_THIS_PROJECT, FILE, '#marker.set(id)', '#marker.set(null)'),
  defineMutant(
    'deletes-the-entries-of-an-absent-log',
    FROM_THIS_PROJECT,
    'log/journal/journal-replay.ts',
    'if (absent !== null)',
    'if (false)',
  ),
  defineMutant(
    'marks-a-journal-before-it-exists',
    FROM_THIS_PROJECT,
    FILE,
    '    await fileSystem.rename(temporary, this.path)\n',
    '    await this.#marker.set(id)\n    await fileSystem.rename(temporary, this.path)\n',
  ),
  defineMutant(
    'deletes-the-journal-before-its-marker',
    FROM_THIS_PROJECT,
    FILE,
    '    await this.#marker.clear()\n',
    '    await removeIfExists(this.#fileSystem, this.path)\n    await this.#marker.clear()\n',
  ),
  defineMutant(
    'forgets-a-kept-journal-at-the-next-start',
    FROM_THIS_PROJECT,
    'log/journal/journal-marker.ts',
    'requiredJournalId(this.#files), run)',
    'requiredJournalId(this.#files))',
  ),
  defineMutant(
    'reports-a-journal-that-an-earlier-release-has-replayed',
    FROM_THIS_PROJECT,
    'log/journal/journal-marker.ts',
    'return isJournalRequired(this.#files)',
    'return this.#fileSystem.exists(this.#path)',
  ),
  defineMutant(
    'ignores-a-journal-that-is-deleted-before-its-replay',
    FROM_THIS_PROJECT,
    FILE,
    'return isComplete === true',
    'return isComplete !== false',
  ),
  defineMutant(
    'ignores-the-entries-of-a-log-without-a-checkpoint',
    'tikv/raft-engine#109',
    FILE,
    '  if (checkpoint === null) await onNoCheckpoint?.()\n',
    '',
  ),
  defineMutant(
    'reads-offline-despite-a-lost-journal',
    FROM_THIS_PROJECT,
    'log/segment-verify.ts',
    'if (lost !== null) problems.push',
    'if (false) problems.push',
  ),
  defineMutant(
    'keeps-a-flushed-end-that-was-lost-with-the-journal',
    FROM_THIS_PROJECT,
    'log/log-recovery.ts',
    "mayEndEarly ? { ...recovered, dueWrite: 'checkpoint' } : recovered",
    'recovered',
  ),
]

/** The mutants that a normal run tries. */
export const QUICK_JOURNAL_MUTANTS: readonly string[] = [
  'replays-entries-from-before-a-truncation',
  'seals-a-segment-that-only-the-journal-has',
  'closes-a-segment-before-its-sync',
  'syncs-a-file-twice-at-once',
  'seals-a-rolled-segment-before-its-sync',
]
