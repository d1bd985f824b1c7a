/** Mutants (deliberate bugs for mutation testing) in the transaction state of partitions. */
import { defineMutant, type Mutant } from './mutant.ts'

// A mutant's "focus" is a set of simulation options that make its bug more likely to occur.
const TRANSACTION_FOCUS: Mutant['focus'] = {
  transactionEveryMs: 50,
  faults: ['isolate', 'halves', 'kill', 'restart', 'transfer', 'power-loss'],
  faultEveryMs: 1000,
}

const COMPACTION_FOCUS: Mutant['focus'] = {
  ...TRANSACTION_FOCUS,
  compactedPartitionCount: 3,
  brokerCount: 4,
  faults: ['isolate', 'transfer', 'kill', 'move', 'move', 'one-way'],
}

export const TRANSACTION_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'stable-offset-passes-an-uncommitted-marker',
    'Redpanda #7544',
    'log/log-transactions.ts',
    '      if (markerOffset >= endOffset) stable = Math.min(stable, firstOffset)\n',
    '',
    TRANSACTION_FOCUS,
  ),
  defineMutant(
    'stable-offset-passes-an-open-transaction',
    'Redpanda #10671',
    'log/log-transactions.ts',
    '      stable = Math.min(stable, firstOffset)\n      break\n',
    '      break\n',
    TRANSACTION_FOCUS,
  ),
  defineMutant(
    'a-late-marker-ends-the-next-transaction',
    'KAFKA-17754',
    'partition/transaction-path.ts',
    'open !== null && open.producerEpoch <= request.producerEpoch',
    'open !== null',
    TRANSACTION_FOCUS,
  ),
  defineMutant(
    'a-late-batch-reopens-a-transaction',
    'KAFKA-17754, KIP-890',
    'partition/transaction-path.ts',
    'producers.endTransaction({ producerId, producerEpoch: nextEpoch }',
    'producers.endTransaction({ producerId, producerEpoch }',
    TRANSACTION_FOCUS,
  ),
  defineMutant(
    'truncated-marker-does-not-reopen-its-transaction',
    'KAFKA-5793',
    'log/log-transactions.ts',
    '[...this.#open.values(), ...reopened]',
    '[...this.#open.values()]',
    { ...TRANSACTION_FOCUS, faults: ['isolate', 'transfer', 'transfer', 'halves', 'flapping'], faultEveryMs: 500 },
  ),
  defineMutant(
    'open-transactions-not-recovered',
    'Redpanda #5366',
    'log/log-transactions.ts',
    'if (markerOffset === NOT_ENDED) this.#open.set',
    'if (markerOffset !== NOT_ENDED) this.#open.set',
    TRANSACTION_FOCUS,
  ),
  defineMutant(
    'merges-markers-that-a-replica-lacks',
    'this project (compaction.ts)',
    'log/compaction/compaction.ts',
    'trackedBaseOffsets !== null ? removableEnd : 0',
    'trackedBaseOffsets !== null ? Math.max(0, lastRecordOffset) : 0',
    COMPACTION_FOCUS,
  ),
  defineMutant(
    'merges-batches-across-leader-epochs',
    'this project (compaction-merge.ts)',
    'log/compaction/compaction-merge.ts',
    `this.#isRemovable(bytes, at)
    const run = this.#run
    if (isRemovable && run !== null && run.epoch === leaderEpochOf(bytes, at)) {`,
    `((isControl(bytes, at) && !isTransactional(bytes, at)) || this.#isRemovable(bytes, at))
    const run = this.#run
    if (isRemovable && run !== null) {`,
    COMPACTION_FOCUS,
  ),
  defineMutant(
    'removes-markers-before-their-records',
    'KAFKA-8351, KAFKA-13727',
    'log/compaction/compaction-merge.ts',
    ' && !this.#openProducerIds.has(producerIdOf(bytes, at)!)',
    '',
    COMPACTION_FOCUS,
  ),
]
