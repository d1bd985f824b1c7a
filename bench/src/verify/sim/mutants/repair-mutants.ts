/** Mutants of the repair of corrupt batches. */
import { defineMutant, type Mutant } from './mutant.ts'

const PAPER = 'Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018)'

const SCATTERED_FLIPS: Mutant['focus'] = {
  faults: ['scattered-flips', 'scattered-flips', 'kill', 'power-loss', 'isolate'],
  balance: { movesMax: 2, lostBrokerMs: 0 },
  brokerCount: 3,
  faultEveryMs: 2000,
}

export const REPAIR_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'abandons-a-replica-that-awaits-repair',
    PAPER,
    'partition/batch-repair.ts',
    "    if (healthyCount >= this.#peers.peersOf(this.#partition).majority) return 'rebuild'\n",
    "    if (healthyCount >= 0) return 'rebuild'\n",
    SCATTERED_FLIPS,
  ),
  defineMutant(
    'truncates-at-a-corrupt-batch',
    PAPER,
    'log/log-recovery.ts',
    '    if (endOffset < flushedEndOffset || scanEnd.position < sizeBytes) {\n',
    '    if (scanEnd.position < sizeBytes) {\n',
    SCATTERED_FLIPS,
  ),
  defineMutant(
    'only-healthy-replicas-send-copies',
    PAPER,
    'cluster/repair-peers.ts',
    '    const read = query === null ? null : await this.#read(partition, query)\n',
    '    const read = query === null || !this.#isHealthy(partition) ? null : await this.#read(partition, query)\n',
    SCATTERED_FLIPS,
  ),
  defineMutant(
    'pending-repair-is-not-retried-at-startup',
    'this project (replica-opener.ts)',
    'replicas/replica-opener.ts',
    'error instanceof LogRepairPendingError || ',
    '',
    SCATTERED_FLIPS,
  ),
  defineMutant(
    'corrupt-epoch-is-not-located',
    'this project (wrong-epoch.ts)',
    'log/repair/wrong-epoch.ts',
    '  return corrections.length === 1 ? corrections[0]! : null\n',
    '  return null\n',
    SCATTERED_FLIPS,
  ),
  defineMutant(
    'repair-writes-at-a-wrong-position',
    'this project (batch-repair.ts)',
    'partition/batch-repair.ts',
    'target.write(replacement.batches, range.position)',
    'target.write(replacement.batches, range.position + 1)',
    SCATTERED_FLIPS,
  ),
]
