/**
 * Finds the one batch whose leader epoch is corrupt, among batches that are otherwise intact. No I/O.
 *
 * The CRC does not cover the epoch, and the log checkpoint records epochs only up to the scan start. After that, two
 * facts constrain them: the epoch increases at every leader change and nowhere else, and the recovery point has a
 * digest of the flushed epochs.
 */

/** Consecutive batches that have the same epoch. The first batch of an epoch is always a run of its own. */
export interface EpochRun {
  readonly offset: number
  readonly batchCount: number
  readonly epoch: number
  readonly startsEpoch: boolean
}

export interface EpochCorrection {
  /** The base offset of the corrupt batch. */
  readonly offset: number
  readonly epoch: number
}

const EPOCH_BIT_COUNT = 31

/**
 * Returns the correction of a single batch that makes the epochs valid; null if there is none, or more than one.
 * @param previousEpoch the epoch before the first run; 0 if there is none.
 * @param matchesDigest whether these runs have the recorded digest; true if there is no digest.
 */
export function findWrongEpoch(
  runs: readonly EpochRun[],
  previousEpoch: number,
  matchesDigest: (runs: readonly EpochRun[]) => boolean,
): EpochCorrection | null {
  const corrections: EpochCorrection[] = []
  for (const [index, run] of runs.entries()) {
    if (run.batchCount > 1) continue
    for (const epoch of candidatesFor(run, runs[index - 1]?.epoch ?? previousEpoch, runs[index + 1])) {
      const corrected = runs.with(index, { ...run, epoch })
      if (areValid(corrected, previousEpoch) && matchesDigest(corrected))
        corrections.push({ offset: run.offset, epoch })
    }
  }
  return corrections.length === 1 ? corrections[0]! : null
}

function candidatesFor({ epoch, startsEpoch }: EpochRun, previousEpoch: number, next: EpochRun | undefined): number[] {
  if (!startsEpoch) return epoch === previousEpoch ? [] : [previousEpoch]
  if (next !== undefined && !next.startsEpoch) return epoch === next.epoch ? [] : [next.epoch]
  // No other batch has this leader's epoch, so only the digest can confirm a guess.
  const flipped = Array.from({ length: EPOCH_BIT_COUNT + 1 }, (_, bit) => epoch ^ (1 << bit))
  return flipped.filter((candidate) => candidate > previousEpoch)
}

function areValid(runs: readonly EpochRun[], previousEpoch: number): boolean {
  return runs.every(({ epoch, startsEpoch }, index) => {
    const previous = runs[index - 1]?.epoch ?? previousEpoch
    return startsEpoch ? epoch > previous : epoch === previous
  })
}
