/** The options of the production write path in a simulation: the journal, and the rounds of the commit loop. */
import { JOURNAL_BLOCK_BYTES } from '@stratalog/proto/segment-files'
import { Random } from 'raft-ts/testing'
import type { JournalLimits } from '../../../log/journal/journal-limits.ts'

export interface JournalSimOptions {
  /** Small, so that a run creates, fills, wraps and retires journals. */
  readonly limits: JournalLimits
  /** At most half of these files belong to logs with entries in the journal. Other logs sync their own. */
  readonly openFilesMax: number
  /** The longest delay before each half of a round. With 0, nothing happens between the two. */
  readonly roundDelayMsMax: number
}

/** How often the journals of a run have reached each state. */
export interface JournalCoverage {
  created: number
  /** Writes that a frame has made durable. */
  entries: number
  /** Frames with entries of several logs. */
  sharedFrames: number
  /** Frames without entries: padding, and those that only declare space unneeded. */
  emptyFrames: number
  laps: number
  /** Frames that left no room for another entry. */
  fullRings: number
  /** Entries that began a segment with the token of the one before. */
  spannedRolls: number
  /** Journals that a running or stopping broker has deleted. */
  retired: number
  /** Journals that a starting broker has replayed. */
  replayed: number
  /** Replicas of which a power loss left records only in the journal. */
  dependentReplicas: number
  /** Replicas that were marked as having lost their journal, and have caught up. */
  recoveredReplicas: number
  /** Processes that died between the halves of a round. */
  interruptedRounds: number
}

export function emptyJournalCoverage(): JournalCoverage {
  return {
    created: 0,
    entries: 0,
    sharedFrames: 0,
    emptyFrames: 0,
    laps: 0,
    fullRings: 0,
    spannedRolls: 0,
    retired: 0,
    replayed: 0,
    dependentReplicas: 0,
    recoveredReplicas: 0,
    interruptedRounds: 0,
  }
}

/** Whether a seed's brokers have a journal. The others stand for brokers whose load or disk never calls for one. */
export function drawHasJournal(seed: number): boolean {
  return new Random(seed, 190).chance(0.9)
}

export function drawJournalOptions(seed: number): JournalSimOptions {
  const random = new Random(seed, 191)
  return {
    limits: {
      capacityBytes: random.pick([8, 16, 32, 64]) * JOURNAL_BLOCK_BYTES,
      entryBytesMax: random.pick([1000, 6000, 20_000]),
      unsyncedBytesMax: random.pick([2000, 20_000, 200_000]),
      demandCount: random.pick([1, 3, 10]),
      lapMs: random.pick([2000, 5000, 20_000]),
      pauseMs: random.pick([500, 5000]),
    },
    openFilesMax: random.pick([100, 100, 100, 6]),
    roundDelayMsMax: random.pick([0, 1, 3]),
  }
}
