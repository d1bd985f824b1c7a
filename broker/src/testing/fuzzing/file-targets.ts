/** Fuzz targets for the individual small files of a data directory. `logDirectoryTarget` opens a whole log. */
import { toLeaderEpoch, toOffset } from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { decodeEpochCheckpoint, encodeEpochCheckpoint } from '@stratalog/proto/segment-files'
import { newMetaProperties, parseMetaProperties, renderMetaProperties } from '../../storage/data-directory.ts'

const noErrorIsExpected = (): boolean => false

const epochCheckpoint: FuzzTarget = {
  name: 'files/leader-epochs',
  samples: () => {
    const entries = [1, 2, 5].map((epoch) => ({ epoch: toLeaderEpoch(epoch), startOffset: toOffset(epoch * 100) }))
    return [encodeEpochCheckpoint(entries), encodeEpochCheckpoint([])]
  },
  parse: decodeEpochCheckpoint,
  isRefusal: noErrorIsExpected,
}

const metaProperties: FuzzTarget = {
  name: 'files/meta-properties',
  samples: () => [Buffer.from(renderMetaProperties(newMetaProperties(3, 'cluster')))],
  parse: (input) => parseMetaProperties(input.toString()),
  isRefusal: noErrorIsExpected,
}

export const fileTargets: readonly FuzzTarget[] = [epochCheckpoint, metaProperties]
