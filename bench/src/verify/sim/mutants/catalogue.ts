/**
 * The broker's mutants: deliberate bugs in the log, storage, replication, read path and handling of lost replicas.
 * The simulation must detect them. Each lists its name, the origin of the bug, the file to change, the text to find,
 * its replacement, and an optional focus.
 */

import type { BrokerFaultKind } from '@stratalog/broker/simulation'
import { CLOCK_MUTANTS } from './clock-mutants.ts'
import { DISK_MUTANTS } from './disk-mutants.ts'
import { INTENT_MUTANTS } from './intent-mutants.ts'
import { JOURNAL_MUTANTS } from './journal-mutants.ts'
import { KEY_MUTANTS } from './key-mutants.ts'
import { MOVE_MUTANTS } from './move-mutants.ts'
import { defineMutant, type Mutant } from './mutant.ts'
import { RECOVERY_MUTANTS } from './recovery-mutants.ts'
import { REPAIR_MUTANTS } from './repair-mutants.ts'
import { SCHEMA_MUTANTS } from './schema-mutants.ts'
import { SITE_MUTANTS } from './site-mutants.ts'
import { STORE_MUTANTS } from './store-mutants.ts'
import { TIERING_MUTANTS } from './tiering-mutants.ts'
import { TRANSACTION_MUTANTS } from './transaction-mutants.ts'

// The constants below are `focus` values: simulation options that make a mutant's bug more likely to occur.
const POWER_LOSSES: { readonly faults: readonly BrokerFaultKind[] } = {
  faults: ['power-loss', 'power-loss-all', 'kill', 'isolate', 'transfer'],
}
const TRUNCATED_FILES: { readonly faults: readonly BrokerFaultKind[] } = {
  faults: ['cut-file', 'cut-file', 'kill', 'power-loss', 'isolate', 'transfer'],
}
const LEADER_CHANGES: { readonly faults: readonly BrokerFaultKind[] } = {
  faults: ['isolate', 'halves', 'kill', 'transfer', 'one-way', 'stall'],
}

const ISOLATION_AND_CRASHES: { readonly faults: readonly BrokerFaultKind[] } = {
  faults: ['isolate', 'halves', 'kill', 'kill', 'power-loss', 'power-loss-all'],
}
const WIPES: { readonly faults: readonly BrokerFaultKind[] } = {
  faults: ['wipe', 'wipe', 'isolate', 'kill', 'halves'],
}
const SLOW_DISK = { syncMaxMs: 150, slowReadRate: 0 }
const FAILING_STORES: Mutant['focus'] = { faults: ['failing-store', 'failing-store', 'kill', 'power-loss', 'isolate'] }
const FULL_DISKS: Mutant['focus'] = { faults: ['full-disk', 'full-disk', 'isolate', 'transfer', 'kill'] }
/** Has enough busy partitions that several of them share one disk sync while the disk hangs. */
const HANGING_DISKS: Mutant['focus'] = {
  faults: ['hanging-disk'],
  brokerCount: 3,
  topicCount: 2,
  partitionsPerTopic: 3,
  produceEveryMs: 40,
  faultEveryMs: 4000,
}
/** Writes exceed the capacity of the links, and nothing else causes an election. */
const SLOW_LINKS: Mutant['focus'] = {
  faults: ['slow-disk'],
  link: { loss: 0, duplication: 0, delayMaxMs: 5, reorders: false, bytesPerSecond: 100_000 },
  brokerCount: 3,
  topicCount: 1,
  partitionsPerTopic: 1,
  faultyMs: 20_000,
  valueBytesMax: 20_000,
  recordsMax: 10,
  produceEveryMs: 40,
  readEveryMs: 100,
}

/** Brokers stop and restart, and most groups are quiescent. */
const MANY_GROUPS: Mutant['focus'] = {
  idlePartitionCount: 200,
  faults: ['kill', 'restart', 'power-loss', 'stall'],
  brokerCount: 3,
  faultyMs: 20_000,
}

/** All mutants, in the order in which their results are reported. */
export const MUTANTS: readonly Mutant[] = [
  defineMutant(
    'accepts-before-the-sync',
    'Redpanda #503; Raft §5',
    'replication/log-persister.ts',
    '      this.#log.flushTo(this)\n',
    '      this.#log.flushTo(this)\n      queued.endOffset = 0\n      queueMicrotask(() => this.onFlushed())\n',
  ),
  {
    name: 'hard-state-not-synced',
    source: 'etcd #14370',
    edits: [
      { file: 'replication/raft-group-state-store.ts', find: '{ sync: true })', replace: '{ sync: false })' },
      {
        file: 'storage/digested-store.ts',
        find: 'this.#write(operations, mustSync)',
        replace: 'this.#write(operations, sync)',
      },
    ],
  },
  defineMutant(
    'votes-before-the-vote-is-stored',
    'Raft §5.2; etcd/raft README',
    'replication/log-persister.ts',
    'hardStateStored ?? Promise.resolve()',
    'Promise.resolve(void hardStateStored?.catch(() => undefined))',
  ),
  {
    name: 'commit-position-stored-ahead-of-the-log',
    source: 'this project (log-persister.ts)',
    edits: [
      {
        file: 'replication/raft-group.ts',
        find: 'return Math.min(this.#node.commit, this.#node.persistedPosition)',
        replace: 'return this.#node.commit',
      },
      {
        file: 'replication/log-persister.ts',
        find: 'return Math.max(stored?.commit ?? 0, Math.min(this.#node.durableCommit(), this.#log.flushedEndOffset))',
        replace: 'return Math.max(stored?.commit ?? 0, this.#node.durableCommit(), this.#log.localStartOffset)',
      },
      {
        file: 'replication/log-persister.ts',
        find: 'if (latest === null || (latest.term === stored?.term && latest.vote === stored.vote)) return null',
        replace: 'if (latest === null) return null',
      },
    ],
    focus: { ...ISOLATION_AND_CRASHES, disk: SLOW_DISK, faultEveryMs: 1000 },
  },
  defineMutant(
    'counts-what-was-written-beside-the-sync',
    'this project (log-writer.ts)',
    'log/log-writer.ts',
    '    await this.#advanceFlushedEnd(writtenEndOffset)\n',
    '    await this.#advanceFlushedEnd(core.writtenEndOffset)\n',
    { faults: ['kill', 'power-loss'], disk: SLOW_DISK, produceEveryMs: 40, recordsMax: 10, valueBytesMax: 60_000 },
  ),
  defineMutant(
    'new-file-content-not-synced',
    'this project (new-file.ts)',
    'storage/new-file.ts',
    '[() => file.datasync(), () =>',
    '[() =>',
    POWER_LOSSES,
  ),
  defineMutant(
    'new-file-name-not-synced',
    'Pillai et al. 2014',
    'storage/new-file.ts',
    ', () => fileSystem.syncDirectory(dirname(path))]',
    ']',
    POWER_LOSSES,
  ),
  defineMutant(
    'joins-a-shared-sync-that-runs',
    'this project (sync-queue.ts)',
    'storage/sync-queue.ts',
    "    if (outcome === 'synced') for (const { resolve } of requests) resolve()\n",
    "    if (outcome === 'synced') for (const { resolve } of [...requests, ...this.#shareable.splice(0)]) resolve()\n",
    { faults: ['power-loss', 'power-loss-all', 'kill'], disk: SLOW_DISK, produceEveryMs: 40 },
  ),
  {
    name: 'drops-the-late-error-of-a-shared-sync',
    source: 'Stratalog 0.2.0 (sync-queue.ts)',
    edits: [
      {
        file: 'storage/sync-queue.ts',
        find: "if (isAbandoned || outcome === 'failed') this.#beginEpoch()",
        replace: "if (!isAbandoned && outcome === 'failed') this.#beginEpoch()",
      },
      {
        file: 'storage/sync-queue.ts',
        find: '    else this.#requireSeparateSyncs(requests)\n',
        replace:
          "    else if (outcome === 'abandoned') this.#shareable.unshift(...requests)\n    else this.#requireSeparateSyncs(requests)\n",
      },
    ],
    focus: HANGING_DISKS,
  },
  defineMutant(
    'shares-again-without-a-separate-sync',
    'this project (sync-queue.ts)',
    'storage/sync-queue.ts',
    '    this.#requireSeparateSyncs(this.#shareable.splice(0))\n',
    '',
    HANGING_DISKS,
  ),
  defineMutant(
    'misses-a-folder-before-it-is-made',
    'this project (open-replica.ts)',
    'partition/open-replica.ts',
    '    await claimDirectory(fileSystem, this.#spec, true)\n',
    '    await this.#state.markDirectoryCreated()\n    await claimDirectory(fileSystem, this.#spec, true)\n',
    { faults: ['topics', 'power-loss-all', 'power-loss-all'], disk: SLOW_DISK },
  ),
  defineMutant(
    'retries-a-failed-sync',
    'PostgreSQL fsyncgate; Rebello et al. 2020',
    'log/journal/journaled-writes.ts',
    '    .run(() => file.datasync())\n',
    '    .run(() => file.datasync().catch(() => file.datasync()))\n',
    { faults: ['failing-disk', 'failing-disk', 'power-loss'] },
  ),
  defineMutant(
    'recovery-trusts-the-page-cache',
    'PostgreSQL fsyncgate; found by this simulation',
    'log/log-recovery.ts',
    '        await rewrite(file, from, segment.sizeBytes)\n',
    '',
    { faults: ['failing-disk', 'failing-disk', 'power-loss', 'kill'] },
  ),
  defineMutant(
    'torn-tail-taken-for-data',
    'KAFKA-3442; this project (log-recovery.ts)',
    'log/log-recovery.ts',
    '    if (fault !== null) return fault\n',
    "    if (fault !== null && !fault.startsWith('CRC')) return fault\n",
    { ...POWER_LOSSES, disk: SLOW_DISK, produceEveryMs: 40, recordsMax: 3, valueBytesMax: 6000 },
  ),
  defineMutant(
    'cuts-to-the-stored-commit-at-start',
    'KAFKA KIP-101',
    'replication/raft-group-state.ts',
    'else if (stored !== null) checkNothingLost(log, stored)',
    'else if (stored !== null) await log.truncateTo(endOffsetAt(Math.max(stored.hardState?.commit ?? 0, log.localStartOffset)))',
    POWER_LOSSES,
  ),
  {
    name: 'a-log-that-lost-its-end-goes-on',
    source: 'Redpanda #8374; Alagappan et al. 2018',
    edits: [
      {
        file: 'log/log-recovery.ts',
        find: 'if (endOffset < flushedEndOffset || scanEnd.position < sizeBytes) {',
        replace: 'if (endOffset < 0) {',
      },
      {
        file: 'log/log-recovery.ts',
        find: '    if (found === recoveryPoint.epochDigest) return\n',
        replace: '    if (found !== "") return\n',
      },
      {
        file: 'replication/raft-group-state.ts',
        find: '  if (log.logEndOffset >= flushedEnd) return\n',
        replace: '  if (flushedEnd >= 0) return\n',
      },
    ],
    focus: TRUNCATED_FILES,
  },
  {
    name: 'takes-the-shared-recovery-point-of-another-log',
    source: 'this project (shared-recovery-points.ts)',
    edits: [
      {
        file: 'log/shared-recovery-points.ts',
        find: 'const shared = this.#unclaimed.get(key)\n',
        replace: 'const shared = [...this.#unclaimed.values()].at(-1)\n',
      },
      {
        file: 'log/recovery-point-writer.ts',
        find: '    if (sequence !== shared.sequence) return true\n',
        replace: '',
      },
    ],
  },
  defineMutant(
    'derives-state-from-what-is-not-on-disk',
    'Redpanda #6467; this project (partition.ts)',
    'partition/read-path.ts',
    'Math.min(group.highWatermark, log.flushedEndOffset)',
    'group.highWatermark',
  ),
  defineMutant(
    'serves-what-is-not-committed',
    'KAFKA-2477',
    'partition/read-path.ts',
    'return this.#read(offset, this.#parts.group.highWatermark, maxBytes',
    'return this.#read(offset, this.#parts.log.logEndOffset, maxBytes',
  ),
  defineMutant(
    'acknowledges-what-is-only-written',
    'KAFKA-9144',
    'partition/append-path.ts',
    '    this.#writeWaiters.advanceTo(endOffset, this.#parts.log.flushedEndOffset)\n',
    '    this.#writeWaiters.advanceTo(endOffset, this.#parts.log.flushedEndOffset)\n' +
      '    this.#commitWaiters.advanceTo(endOffset, this.#parts.log.flushedEndOffset)\n',
  ),
  defineMutant(
    'repeat-goes-with-first-entry',
    'this project (append-path.ts)',
    'partition/append-path.ts',
    "      if (producer !== null && producers.check(producer).kind !== 'new') return false\n",
    '',
    LEADER_CHANGES,
  ),
  defineMutant(
    'overtakes-first-batch',
    'KAFKA-15591',
    'partition/producer-state.ts',
    '      if (batch.isTransactional !== true) return UNKNOWN_PRODUCER\n',
    '      if (batch.isTransactional !== true) return NEW_BATCH\n',
    { brokerCount: 3, topicCount: 1, partitionsPerTopic: 2, producerCount: 4, produceEveryMs: 2, faultyMs: 1000 },
  ),
  defineMutant(
    'freed-while-sent',
    'this project (frame-memory.ts)',
    'replication/disk-space-gate.ts',
    '      retainMessageBatches(message)\n',
    '',
  ),
  defineMutant(
    'freed-while-cached',
    'this project (frame-memory.ts)',
    'log/tail-cache.ts',
    '    retainMemory(batch)\n',
    '',
  ),
  defineMutant(
    'dedupe-state-not-followed',
    'KAFKA-5793',
    'partition/replica-core.ts',
    'this.#producers.onAppended(entry)',
    'void this.#producers',
    LEADER_CHANGES,
  ),
  defineMutant(
    'dedupe-state-not-read-back',
    'KAFKA-5456',
    'partition/producer-state-updater.ts',
    '    this.#update(header)\n    this.state.markDurable(header.lastOffset + 1)\n',
    '    this.state.markDurable(header.lastOffset + 1)\n    if (header.control && header.lastOffset >= this.state.endOffset) this.state.advanceTo(header.lastOffset + 1)\n',
    { faults: ['kill', 'power-loss', 'power-loss-all'] },
  ),
  defineMutant(
    'epochs-not-cut-with-the-log',
    'KAFKA-7415',
    'log/log-truncation.ts',
    '  core.epochs.truncateTo(endOffset)\n',
    '',
    LEADER_CHANGES,
  ),
  defineMutant(
    'follows-metadata-that-is-not-committed',
    'KAFKA-14996',
    'partition/partition-replicated-log.ts',
    'return this.#partition.committedEnd\n',
    'return this.#partition.bounds().logEndOffset\n',
    { faults: ['topics', 'topics', 'isolate', 'kill', 'transfer'] },
  ),
  defineMutant(
    'change-of-members-not-stored-before-its-entry',
    'etcd #12359',
    'replication/log-persister.ts',
    '      if (changesMembers(request)) await state.storeMembershipChanges(entries)\n',
    '',
    { faults: ['move', 'move', 'kill', 'power-loss', 'power-loss-all'], brokerCount: 5, faultEveryMs: 500 },
  ),
  defineMutant(
    'takes-a-wiped-disk-for-the-old-one',
    'Redpanda #5163; KAFKA-16234',
    'controller/broker-decisions.ts',
    'checkLostStorage(image, known, registration, context) ?? acceptRegistration(known, registration, true)\n',
    'acceptRegistration(known, registration, false)\n',
    WIPES,
  ),
  defineMutant(
    'hears-a-folder-that-has-forgotten-its-votes',
    'Raft dissertation §11.7.3; this project (broker-directory.ts)',
    'cluster/broker-directory.ts',
    'if (known.directoryId === peer.directoryId && peer.runs.includes(known.run)) return true',
    "if (known.run !== '') return true",
    {
      faults: ['wipe', 'old-copy', 'old-copy', 'kill', 'isolate', 'halves', 'restart'],
      faultEveryMs: 1000,
      brokerCount: 3,
    },
  ),
  defineMutant(
    'goes-on-with-the-store-after-a-failed-write',
    'LevelDB 1.20 (db_impl.cc, log_writer.cc); this project (recovering-store.ts)',
    'storage/recovering-store.ts',
    '        if (this.#failure !== null) await this.#reopen()\n',
    '',
    FAILING_STORES,
  ),
  defineMutant(
    'takes-what-a-full-disk-refused-for-stored',
    'this project (recovering-store.ts)',
    'storage/recovering-store.ts',
    '        this.#recordFailure(error)\n',
    '        this.#recordFailure(error)\n        break\n',
    FULL_DISKS,
  ),
  defineMutant(
    'heartbeats-wait-behind-bulk',
    'this project (message-codec.ts)',
    'peer/message-codec.ts',
    "return type === 'append' ||",
    "return type.length > 0 || type === 'append' ||",
    SLOW_LINKS,
  ),
  defineMutant(
    'balances-no-more-after-a-failure',
    'this project (cluster-balancer.ts)',
    'cluster/background-work.ts',
    'if (isStratalogError(error) && error.retriable) return\n',
    'if (isStratalogError(error)) return new Promise<void>(() => undefined)\n',
    {
      faults: ['balance', 'balance', 'isolate', 'slow-disk', 'delay'],
      brokerCount: 3,
      disk: SLOW_DISK,
      faultEveryMs: 500,
    },
  ),
  defineMutant(
    'wakes-only-some-groups-of-a-lost-broker',
    'this project (raft-group-table.ts)',
    'replication/raft-group-table.ts',
    '      if (++count % GROUPS_PER_SLICE === 0) await sleepOn(this.#clock, pauseMs)\n',
    '      if (++count === 64) break\n',
    MANY_GROUPS,
  ),
  defineMutant(
    'decided-elections-keep-their-place',
    'this project (election-limiter.ts)',
    'replication/election-limiter.ts',
    '    if (this.#candidates.delete(group)) this.#startWaitingElections()\n',
    '',
    MANY_GROUPS,
  ),
  ...JOURNAL_MUTANTS,
  ...DISK_MUTANTS,
  ...TRANSACTION_MUTANTS,
  ...MOVE_MUTANTS,
  ...REPAIR_MUTANTS,
  ...STORE_MUTANTS,
  ...RECOVERY_MUTANTS,
  ...TIERING_MUTANTS,
  ...SCHEMA_MUTANTS,
  ...KEY_MUTANTS,
  ...SITE_MUTANTS,
  ...INTENT_MUTANTS,
  ...CLOCK_MUTANTS,
]

/** Mutants that are caught within seconds, for CI. */
export const QUICK_MUTANTS: readonly string[] = [
  'accepts-before-the-sync',
  'accepts-before-the-frame-is-durable',
  'truncation-keeps-its-journal-token',
  'keeps-the-metadata-on-a-hung-disk',
  'hard-state-not-synced',
  'acknowledges-what-is-only-written',
  'dedupe-state-not-followed',
  'drops-the-late-error-of-a-shared-sync',
  'registry-does-not-compare-the-basis',
  'keys-ignores-proposals-in-flight',
]
