/** Mutants of the journal that break a promise of Raft. Those of the journal alone are in its crash simulation. */
import { defineMutant, type Mutant, type MutantFocus } from './mutant.ts'

const JOURNAL = 'log/journal/journal.ts'
const RING = 'log/journal/journal-ring.ts'

/** A journal that exists from the first writes on, and whose segments are synced only when the ring needs space. */
function ringOf(capacityBytes: number): MutantFocus {
  const limits = { entryBytesMax: 20_000, unsyncedBytesMax: 200_000, demandCount: 1, lapMs: 20_000, pauseMs: 500 }
  const journal = { limits: { ...limits, capacityBytes }, openFilesMax: 100, roundDelayMsMax: 1 }
  return { journal, brokerCount: 3, faultEveryMs: 1000, faultyMs: 20_000 }
}

const SMALL_RING = ringOf(32 * 1024)
const LARGE_RING = ringOf(256 * 1024)
const POWER_LOSSES: MutantFocus = { ...LARGE_RING, faults: ['power-loss', 'power-loss-all', 'kill'] }
const FAILED_SYNCS: MutantFocus = { ...LARGE_RING, faults: ['hanging-disk', 'failing-disk', 'power-loss'] }
/** One replica lags, so that the journal's loss leaves a single copy of some committed records. */
const LOST_JOURNALS: MutantFocus = {
  ...LARGE_RING,
  faults: ['deleted-journal', 'corrupt-journal', 'isolate', 'stall'],
  produceEveryMs: 40,
}

export const JOURNAL_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'accepts-before-the-frame-is-durable',
    'this project (journal-ring.ts)',
    RING,
    '        await file.datasync()\n',
    '        void file.datasync().catch(() => undefined)\n',
    POWER_LOSSES,
  ),
  defineMutant(
    'accepts-after-a-failed-frame',
    'PostgreSQL fsyncgate',
    RING,
    'owner.onEntryWritten(failure === null)',
    'owner.onEntryWritten(true)',
    FAILED_SYNCS,
  ),
  defineMutant(
    'accepts-what-a-full-ring-has-refused',
    'this project (journal-ring.ts)',
    RING,
    'owner.onEntryWritten(false)',
    'owner.onEntryWritten(true)',
    { ...SMALL_RING, faults: ['slow-disk'], partitionsPerTopic: 3, produceEveryMs: 40, valueBytesMax: 2000 },
  ),
  defineMutant(
    'reuses-the-ring-before-the-segments-are-synced',
    'apache/bookkeeper#3329',
    JOURNAL,
    '    const end = ring.head\n',
    '    const end = ring.head\n    ring.release(end)\n',
    { ...SMALL_RING, faults: ['slow-disk', 'power-loss'], produceEveryMs: 40 },
  ),
  defineMutant(
    'deletes-the-journal-before-the-segments-are-synced',
    'this project (journal.ts)',
    JOURNAL,
    '      await closed\n      await this.#syncSegments()\n',
    '      await closed\n',
    FAILED_SYNCS,
  ),
  defineMutant(
    'truncation-keeps-its-journal-token',
    'rabbitmq/ra#589',
    'log/checkpointer.ts',
    '    if (scan !== this.#scanStart && !keepsToken && !awaitsJournal) this.#journalToken = null\n',
    '',
    { ...LARGE_RING, faults: ['isolate', 'one-way', 'power-loss'], segmentMs: 3_600_000 },
  ),
  defineMutant(
    'roll-drops-the-token-of-its-entries',
    'apache/bookkeeper#4740',
    'log/checkpointer.ts',
    'baseOffset), segments, null, this.#tokenSpansRoll)',
    'baseOffset), segments, null)',
    { ...POWER_LOSSES, segmentMs: 500, faultEveryMs: 4000 },
  ),
  defineMutant(
    'opens-logs-without-a-replay',
    'this project (journal.ts)',
    JOURNAL,
    'if (!(await this.#replay.load())) return',
    'if (startMs >= 0) return',
    POWER_LOSSES,
  ),
  defineMutant(
    'replica-of-a-lost-journal-votes',
    'Alagappan et al. 2018',
    'replication/raft-group-state.ts',
    '      isRecovering: this.#isRecovering,\n      hasLostDurableEntries: hasLostJournal(this.#row),\n',
    '',
    LOST_JOURNALS,
  ),
  defineMutant(
    'failed-log-relies-on-a-deleted-journal',
    'Stratalog 0.6.0 (journal-replay.ts)',
    'log/journal/journal-replay.ts',
    '    if (this.#index.isCorrupt) await this.#storeCachedWrites(directory)\n',
    '',
    { ...LARGE_RING, faults: ['deleted-journal'] },
  ),
]
