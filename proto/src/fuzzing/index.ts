/**
 * `@stratalog/proto/fuzzing`: this package's fuzz targets for `npm run fuzz`, and the FuzzTarget type that all packages
 * use.
 */
import { decodeCommittedOffsets, encodeCommittedOffsets, encodeCommittedOffsetsLine } from '../committed-offsets.ts'
import { decodeStatusDetails, encodeStatusDetails } from '../rpc/error-detail.ts'
import { StratalogError } from '../stratalog-error.ts'
import type { FuzzTarget } from './fuzz-target.ts'
import { recordTargets } from './record-targets.ts'

export type { FuzzTarget } from './fuzz-target.ts'
export { repairBatch } from './record-targets.ts'

const committedOffsets: FuzzTarget = {
  name: 'files/committed-offsets',
  samples: () => {
    const offsets = { topicId: 'ab'.repeat(16), logStartOffset: 5, committedEnd: 1_000 }
    const lines = [0, 1, 2].map((partition) => encodeCommittedOffsetsLine({ topic: 'orders', partition, ...offsets }))
    return [encodeCommittedOffsets(lines), encodeCommittedOffsets([])]
  },
  parse: decodeCommittedOffsets,
  isRefusal: () => false,
}

const statusDetails: FuzzTarget = {
  name: 'grpc/status-details',
  samples: () => {
    const leader = { leaderId: 3, leaderEpoch: 7, host: 'b3', port: 9400 }
    const details = { topic: 'orders', partition: 1, leader, metadata: { limit: '5' } }
    return [encodeStatusDetails(new StratalogError('NOT_LEADER_OR_FOLLOWER', 'not here', details))]
  },
  parse: decodeStatusDetails,
  isRefusal: () => false,
}

/** The fuzz targets for this package's parsers. */
export const protoFuzzTargets: readonly FuzzTarget[] = [...recordTargets, committedOffsets, statusDetails]
