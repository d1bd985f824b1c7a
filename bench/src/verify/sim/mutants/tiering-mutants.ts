/** Mutants of tiered storage. */
import { defineMutant, type Mutant } from './mutant.ts'

const SOURCE = 'this project (tiered storage)'
const WRITER = '../../proto/bucket/src/protocol/history-writer.ts'
const SWEEP = '../../proto/bucket/src/protocol/sweep.ts'
const UPLOAD = '../../proto/bucket/src/protocol/upload-objects.ts'

const KEEP_ALL = { retentionMs: -1, retentionBytes: -1 }
/** Replicas remove segments as soon as they may, and nothing expires. */
const EAGER_TRIMS = { ...KEEP_ALL, localRetentionMs: 0, localRetentionBytes: -2, copiesOnlyTail: true }
const SMALL_CLUSTER = { brokerCount: 3, topicCount: 1, transactionEveryMs: 0 }

const FAILED_REQUESTS: Mutant['focus'] = {
  ...SMALL_CLUSTER,
  tiered: EAGER_TRIMS,
  faults: ['bucket-errors', 'bucket-late-writes', 'bucket-outage', 'transfer'],
}
const TRANSACTIONS: Mutant['focus'] = { ...FAILED_REQUESTS, transactionEveryMs: 100 }
const WRITER_ONLY: Mutant['focus'] = { isWriterOnly: true }
const NEW_REPLICAS: Mutant['focus'] = {
  ...SMALL_CLUSTER,
  brokerCount: 5,
  tiered: EAGER_TRIMS,
  faults: ['move', 'move', 'transfer', 'transfer', 'delete-records'],
  faultEveryMs: 700,
}

const DISASTER: Mutant['focus'] = {
  ...SMALL_CLUSTER,
  tiered: { ...EAGER_TRIMS, uploadIntervalMs: 1000, bucketDelayMaxMs: 5 },
  hasDisaster: true,
  faults: ['duplication'],
  faultyMs: 10_000,
}
const ROLLBACK: Mutant['focus'] = {
  ...SMALL_CLUSTER,
  tiered: { ...EAGER_TRIMS, uploadIntervalMs: 1000, deleteDelayMs: 1000, bucketDelayMaxMs: 5 },
  hasRollback: true,
  partitionsPerTopic: 1,
  produceEveryMs: 250,
  faults: ['duplication'],
  faultEveryMs: 5000,
  faultyMs: 15_000,
}

export const TIERING_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'recovery-ignores-the-bucket',
    SOURCE,
    'cluster/recovery/recovery-planning.ts',
    '= scope.ignoresBucket',
    '= true',
    DISASTER,
  ),
  defineMutant(
    'readers-keep-a-swept-manifest',
    SOURCE,
    'tiering/stored-records.ts',
    'if (host.clock.monotonicMs() < this.#searchNotBeforeMs) return null',
    'return null',
    ROLLBACK,
  ),
  defineMutant(
    'history-is-continued-by-leader-epoch',
    SOURCE,
    '../../proto/bucket/src/protocol/base-check.ts',
    "if (comparison === 'different')",
    'if (log.epochAt(endOffset - 1) !== base.endEpoch)',
    ROLLBACK,
  ),
  defineMutant(
    'manifest-is-not-confirmed',
    'slatedb#352',
    WRITER,
    '    await log.confirmLeadership()\n    this.#confirmed = ',
    '    this.#confirmed = ',
    WRITER_ONLY,
  ),
  defineMutant(
    'acts-on-a-listed-manifest',
    SOURCE,
    WRITER,
    '    const confirmed = this.#confirmed\n',
    `    const listed = base && { ...base, sha256: sha256Of(encodeManifest(base)), oldest: null, sweepFromMs: null }
    const confirmed = this.#confirmed ?? listed\n`,
    WRITER_ONLY,
  ),
  {
    name: 'objects-join-a-later-round',
    source: SOURCE,
    edits: [
      { file: WRITER, find: '  #isInRound = false\n\n', replace: '  #isInRound = false\n  #unnamed = new Map()\n' },
      {
        file: WRITER,
        find: 'await uploadObjects(this.#options, stamp, from, decidedEnd, countMax)\n',
        replace: `this.#unnamed.get(from + '/' + history.endOffset) ?? (await uploadObjects(this.#options, stamp, from, decidedEnd, countMax))
    this.#unnamed.set(from + '/' + history.endOffset, { objects, endOffset })\n`,
      },
    ],
    focus: WRITER_ONLY,
  },
  {
    name: 'sweeps-by-a-manifest-that-is-no-ancestor',
    source: SOURCE,
    edits: [
      {
        file: WRITER,
        find: 'mark: this.#markAfter(base) ?? { stamp, writtenAtMs },',
        replace: 'mark: { stamp: stampOf(this.leaderEpoch, Math.max(0, sequenceOfStamp(stamp) - 1)), writtenAtMs },',
      },
      // Without this second check, only the mark protects what the current manifest names.
      {
        file: SWEEP,
        find: 'if (await isNeededNow(key, parsed)) {',
        replace: 'if (parsed.stamp > current.mark.stamp) {',
      },
    ],
    focus: WRITER_ONLY,
  },
  defineMutant(
    'stamp-is-reused-after-a-failure',
    'redpanda#12438',
    WRITER,
    'stampOf(this.leaderEpoch, this.#nextSequence++)',
    'stampOf(this.leaderEpoch, this.#confirmed === null ? 0 : sequenceOfStamp(this.#confirmed.stamp) + 1)',
    WRITER_ONLY,
  ),
  defineMutant(
    'object-keys-have-no-stamp',
    'redpanda#3272',
    UPLOAD,
    'objectKey(built.startOffset, stamp)',
    "objectKey(built.startOffset, '0000000000-0000000000')",
    WRITER_ONLY,
  ),
  {
    name: 'manifest-precedes-its-objects',
    source: SOURCE,
    edits: [
      { file: UPLOAD, find: '    await Promise.allSettled(uploads)\n', replace: '' },
      { file: UPLOAD, find: '  await Promise.all(uploads)\n', replace: '' },
    ],
    focus: WRITER_ONLY,
  },
  defineMutant(
    'sweeps-later-stamps',
    'redpanda#9620',
    SWEEP,
    'parsed.stamp <= current.mark.stamp && ',
    '',
    WRITER_ONLY,
  ),
  defineMutant(
    'unreadable-page-counts-as-empty',
    'automq#400',
    '../../proto/bucket/src/format/history-walk.ts',
    '    if (!isPage(entry)) return false\n    entries = await loadPage(entry)\n',
    '    if (!isPage(entry)) return false\n    entries = await loadPage(entry).catch(() => [])\n',
    WRITER_ONLY,
  ),
  defineMutant(
    'orphans-are-never-swept',
    'KAFKA-16511',
    WRITER,
    'result.isClean && this.#confirmed.stamp === manifest.stamp',
    'this.#confirmed.stamp === manifest.stamp',
    FAILED_REQUESTS,
  ),
  {
    name: 'uploads-undecided-transactions',
    source: 'redpanda#7819',
    edits: [
      {
        file: 'partition/upload-source.ts',
        find: 'toOffset(endOffset), READ_BYTES)',
        replace: "toOffset(endOffset), READ_BYTES, { isolation: 'uncommitted' })",
      },
      {
        file: 'partition/replica-history.ts',
        find: 'return log.transactions.lastStableOffset(',
        replace: 'return (',
      },
    ],
    focus: TRANSACTIONS,
  },
  defineMutant(
    'trims-before-the-pointer-is-durable',
    'KAFKA-15351',
    'partition/replica-history.ts',
    '    await stored.catch((error: unknown) => {\n      throw publicError(error, this.#parts)\n    })\n',
    '    stored.catch(() => undefined)\n',
    { ...FAILED_REQUESTS, faults: ['failing-store', 'failing-store', 'slow-disk', 'power-loss', 'kill'] },
  ),
  defineMutant(
    'snapshot-has-no-producers',
    'kafka#14652',
    'partition/replica-core.ts',
    'encodeProducerSnapshot(producers, position, PRODUCER_COUNT_MAX)',
    'encodeProducerSnapshot(producers, 0)',
    { ...NEW_REPLICAS, produceEveryMs: 1500 },
  ),
  defineMutant(
    'trims-without-saving-producers',
    SOURCE,
    'log/log-trimming.ts',
    ' await this.#checkpointer.saveStartSnapshot()',
    ' undefined',
    {
      ...TRANSACTIONS,
      faults: ['power-loss', 'kill', 'isolate', 'isolate', 'transfer'],
      faultEveryMs: 700,
      segmentMs: 300,
    },
  ),
  defineMutant(
    'snapshot-has-no-deleted-end',
    'redpanda#11579',
    'partition/replica-core.ts',
    'deletedEnd: log.deletedEnd,',
    'deletedEnd: 0,',
    NEW_REPLICAS,
  ),
  defineMutant(
    'compacts-beyond-the-remote-end',
    'redpanda#9537',
    'partition/replica-history.ts',
    "    if (this.mode !== 'copy') return null\n",
    '    return null\n',
    { ...FAILED_REQUESTS, compactedPartitionCount: 2, faults: ['bucket-slow', 'bucket-slow', 'bucket-errors'] },
  ),
  defineMutant(
    'source-of-a-fork-sweeps',
    SOURCE,
    'tiering/tiered-replica.ts',
    'if (await isBorrowed(bucket, host.image(), lender, signal)) {',
    'if (false) {',
    {
      ...SMALL_CLUSTER,
      tiered: { ...EAGER_TRIMS, deleteDelayMs: 1000, bucketDelayMaxMs: 5 },
      faults: ['fork', 'delete-records', 'delete-records'],
    },
  ),
  defineMutant(
    'old-epochs-end-at-the-log-start',
    SOURCE,
    'partition/kafka-read-path.ts',
    'Math.max(log.localStartOffset, log.readableFrom)',
    'this.range().start',
    NEW_REPLICAS,
  ),
  defineMutant(
    'cold-read-skips-to-the-local-start',
    SOURCE,
    'tiering/cached-reads.ts',
    'nextOffset: bytes === 0 ? range.endOffset : nextOffset',
    'nextOffset: range.endOffset',
    NEW_REPLICAS,
  ),
  defineMutant(
    'uploaded-bytes-count-twice',
    'KAFKA-20732',
    WRITER,
    'log.bytesFrom(history.endOffset)',
    'log.bytesFrom(0)',
    { ...FAILED_REQUESTS, tiered: { retentionMs: -1, retentionBytes: 20_000, localRetentionBytes: 8000 } },
  ),
  defineMutant(
    'bucket-error-is-out-of-range',
    SOURCE,
    'partition/cold-path.ts',
    "withoutStack('STORAGE_ERROR', message,",
    "withoutStack('OFFSET_OUT_OF_RANGE', message,",
    FAILED_REQUESTS,
  ),
  defineMutant(
    'blocks-are-not-verified',
    SOURCE,
    '../../proto/bucket/src/format/verified-reads.ts',
    'block.length === bytes && crc32c(block) === crc',
    'block.length === bytes',
    { ...FAILED_REQUESTS, faults: ['bucket-corruption', 'kill'] },
  ),
]
