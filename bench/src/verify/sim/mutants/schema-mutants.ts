/** Mutants of the schema registry: its state machine, its leader, and the copies on other brokers. */
import { defineMutant, type Mutant } from './mutant.ts'

const ACTIVE = 'coordinator/schema-host/active-registry.ts'
const PARTITION = 'coordinator/schema-host/schema-partition.ts'
const LINK = 'service/schemas/registry-link.ts'
const STATE = '../../proto/registry/src/state'
const REGISTRATION = `${STATE}/decide-registration.ts`
const DELETION = `${STATE}/decide.ts`
const FEED = `${STATE}/change-feed.ts`

const BUSY = { requestEveryMs: 60, checkMsMax: 60 }
const ELECTIONS: Mutant['focus'] = { registry: BUSY, faults: ['kill', 'transfer', 'transfer'], faultEveryMs: 1500 }
const PARTITIONS: Mutant['focus'] = { registry: BUSY, faults: ['isolate', 'one-way', 'stall'], faultEveryMs: 2500 }
const POWER_LOSSES: Mutant['focus'] = {
  registry: { ...BUSY, checkMsMax: 1 },
  faults: ['power-loss-all', 'slow-disk', 'slow-disk'],
  faultEveryMs: 1000,
}
const SMALL_FEED: Mutant['focus'] = {
  ...ELECTIONS,
  registry: { ...BUSY, feedLimits: { pageBytes: 2000, deletionCountMax: 3 } },
}
const DISASTERS: Mutant['focus'] = {
  registry: BUSY,
  hasDisaster: true,
  brokerCount: 3,
  faults: ['isolate'],
  faultEveryMs: 1500,
  faultyMs: 5000,
}

const APPEND = '    await this.#appender.append(entries, true)\n'

function mutant(name: string, file: string, find: string, replace: string, focus = ELECTIONS): Mutant {
  return defineMutant(`registry-${name}`, `this project (${file.split('/').at(-1)})`, file, find, replace, focus)
}

export const SCHEMA_MUTANTS: readonly Mutant[] = [
  mutant(
    'reads-without-confirming-leadership',
    ACTIVE,
    '    await this.#confirmLeadership()\n    return this.#feed',
    '    return this.#feed',
    PARTITIONS,
  ),
  mutant(
    'applies-before-the-commit',
    ACTIVE,
    APPEND,
    `    for (const entry of entries) this.#feed.add(entry)\n${APPEND}`,
    POWER_LOSSES,
  ),
  mutant(
    'responds-before-the-commit',
    ACTIVE,
    APPEND,
    '    this.#appender.append(entries, true).catch(() => undefined)\n',
    POWER_LOSSES,
  ),
  mutant(
    'runs-commands-concurrently',
    ACTIVE,
    'this.#commands.run(() => this.#apply(command))',
    'this.#apply(command)',
  ),
  mutant(
    'serves-before-the-log-is-loaded',
    'coordinator/coordinator-partition.ts',
    'whenApplied(log.logEndOffset)',
    "whenApplied(this.#coordinatorType === 'schema' ? 0 : log.logEndOffset)",
  ),
  mutant(
    'loads-without-tombstones',
    PARTITION,
    'of records) this.state.apply',
    'of records) if (value !== null) this.state.apply',
  ),
  mutant(
    'does-not-store-the-sequence',
    ACTIVE,
    APPEND,
    "    await this.#appender.append(entries.filter(({ kind }) => kind !== 'sequence'), true)\n",
  ),
  mutant('does-not-compare-the-basis', REGISTRATION, 'if (command.basis !== ', 'if (false && command.basis !== '),
  mutant('omits-the-level-from-the-basis', REGISTRATION, '[state.config(subject), state', '[state'),
  mutant('omits-references-from-the-basis', REGISTRATION, ', referenced])', '])'),
  mutant('gives-a-known-schema-a-new-id', REGISTRATION, '  if (sameIds[0] !== undefined) return sameIds[0]\n', ''),
  mutant('skips-no-ids-after-a-recovery', REGISTRATION, ') * RECOVERY_ID_GAP', ') * 0', DISASTERS),
  mutant('deletes-a-referenced-version', DELETION, 'if (referrer === undefined) continue', 'if (true) continue'),
  mutant('deletes-a-schema-that-is-in-use', DELETION, '.every((each) => doomed.has(each))', '.length > 0'),
  mutant(
    'denies-an-id-without-catching-up',
    LINK,
    'if (!isSufficient(this.state)) return await caughtUp',
    'if (!isSufficient(this.state)) return (caughtUp.catch(() => undefined), this.state)',
  ),
  mutant(
    'joins-a-catch-up-in-progress',
    'runtime/coalesced-task.ts',
    '    const begin = ',
    '    if (this.#inFlight.size > 0) return Promise.race(this.#inFlight)\n    const begin = ',
  ),
  mutant(
    'trusts-its-metadata-that-there-is-no-topic',
    LINK,
    '    if (!this.#hasTopic) await this.#catchUpMetadata()\n',
    '',
    { ...PARTITIONS, faultEveryMs: 200, faultyMs: 5000, brokerCount: 5 },
  ),
  mutant(
    'accepts-the-cursor-of-another-feed',
    FEED,
    'cursor.feedId === feedId ? cursor.position : 0',
    'cursor.position',
  ),
  mutant('drops-deletions-without-a-restart', FEED, '    this.#generation++\n', '', SMALL_FEED),
  mutant('keeps-old-entries-in-a-full-copy', FEED, 'if (isFullCopy) this.#state = new RegistryState()', '', SMALL_FEED),
  mutant('stops-after-the-first-page', FEED, 'pages.at(-1)?.isComplete !== true', 'pages.length === 0', SMALL_FEED),
]
