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

const NEW_TOKEN = '    if (scan !== this.#scanStart) this.#journalToken = null\n'

export const JOURNAL_MUTANTS: readonly MutantDefinition<object>[] = [
  defineMutant('replays-entries-from-before-a-truncation', 'rabbitmq/ra#589', CHECKPOINTER, NEW_TOKEN, ''),
  defineMutant(
    'uses-the-old-token-after-a-failed-checkpoint',
    FROM_THIS_PROJECT,
    CHECKPOINTER,
    '    this.#journalToken = null\n    await alongside(',
    `    const token = this.#journalToken
    this.#journalToken = null
    const restore = (error) => {
      this.#journalToken = token
      throw error
    }
    await ((io) => alongside(io).catch(restore))(`,
  ),
  defineMutant(
    'journals-the-new-segment-with-the-old-token',
    FROM_THIS_PROJECT,
    CHECKPOINTER,
    'return this.hasPendingRoll ? null : this.#journalToken',
    'return this.#journalToken',
  ),
  defineMutant(
    'journals-with-the-token-that-a-checkpoint-replaces',
    FROM_THIS_PROJECT,
    CHECKPOINTER,
    '    this.#journalToken = null\n    await alongside(',
    '    await alongside(',
  ),
  defineMutant(
    'writes-to-a-segment-whose-name-is-not-durable',
    FROM_THIS_PROJECT,
    WRITER,
    '      await core.fileSystem.syncDirectory(core.directory)\n',
    '',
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
    'journals-a-write-after-an-unsynced-one',
    FROM_THIS_PROJECT,
    WRITES,
    'this.#journal.limits.entryBytesMax) this.#batches = null',
    'this.#journal.limits.entryBytesMax) return this.forgetWrites()',
  ),
  defineMutant(
    'closes-a-segment-before-its-sync',
    FROM_THIS_PROJECT,
    WRITES,
    '        await this.#sync(journaled.lease.file, this.#core.flushedEndOffset)',
    `        const { path } = journaled.lease.file
        journaled.lease.release()
        this.#core.openFiles.closeIdle()
        await null
        await this.#core.openFiles.withFile(path, (file) => this.#sync(file, this.#core.flushedEndOffset))`,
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
    '    this.#replay.keep(token)\n    this.#retire(PAUSE_MS)',
    '    this.#retire(PAUSE_MS)',
  ),
  defineMutant(
    'acknowledges-after-a-failed-journal-write',
    FROM_THIS_PROJECT,
    RING,
    'for (const { resolve } of entries) resolve(false)',
    'for (const { resolve } of entries) resolve(true)',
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
]

/** The mutants that a normal run tries. */
export const QUICK_JOURNAL_MUTANTS: readonly string[] = [
  'replays-entries-from-before-a-truncation',
  'seals-a-segment-that-only-the-journal-has',
  'closes-a-segment-before-its-sync',
  'syncs-a-file-twice-at-once',
]
