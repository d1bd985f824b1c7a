/** Mutants of the verification and repair of the key-value store. */
import { defineMutant, type Mutant } from './mutant.ts'

const LOST_ROWS: Mutant['focus'] = {
  faults: ['lost-rows', 'lost-rows', 'lost-rows', 'topics', 'isolate', 'transfer'],
  brokerCount: 3,
  faultEveryMs: 1000,
}

export const STORE_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'trusts-a-store-with-missing-rows',
    'LevelDB 1.20 (log_reader.cc); release 0.3.0',
    'storage/store-inspection.ts',
    "  return corrupt('its rows do not match their digest')\n",
    "  return { kind: 'intact', digest }\n",
    LOST_ROWS,
  ),
  defineMutant(
    'trusts-a-consistent-but-outdated-store',
    'this project (store-checkpoint.ts)',
    'storage/digested-store.ts',
    '    if (sync) await this.#checkpoint.advance(digest.sequence)\n',
    '',
    LOST_ROWS,
  ),
]
