/** The options of a simulation with a schema registry, and the counts that show which states a run has reached. */
import type { FeedLimits } from '@stratalog/registry/state'
import { Random } from 'raft-ts/testing'

export interface SchemaSimOptions {
  /** Mean time between two requests, ms. */
  readonly requestEveryMs: number
  /** The longest time that parsing or comparing a schema takes, ms. */
  readonly checkMsMax: number
  /** Probability that the leader's response is lost after it has handled a request. */
  readonly responseLoss: number
  readonly feedLimits: FeedLimits
}

export function drawSchemaOptions(seed: number): SchemaSimOptions {
  const random = new Random(seed, 140)
  return {
    requestEveryMs: random.pick([80, 150, 300]),
    checkMsMax: random.pick([1, 10, 60]),
    responseLoss: random.pick([0, 0.02, 0.1]),
    feedLimits: { pageBytes: random.pick([2000, 8000, 500_000]), deletionCountMax: random.pick([3, 20, 20_000]) },
  }
}

export class SchemaCoverage {
  registrations = 0
  reads = 0
  incompatibleSchemas = 0
  references = 0
  permanentDeletions = 0
  /** Commands that the leader rejected because their basis had changed. */
  outdatedCommands = 0
  lostResponses = 0
  incompletePages = 0
  /** Pages that made a copy start again. */
  feedRestarts = 0
  /** Batches of the final replicas from which compaction has removed records. */
  compactedBatches = 0
}
