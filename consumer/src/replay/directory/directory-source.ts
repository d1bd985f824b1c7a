/**
 * A directory of segment files as the source of a replay: the data directory of a running or stopped broker, or a copy
 * of it.
 *
 * Access is read-only and takes no lock. Only records that the broker knew to be committed are read.
 */
import { resolve } from 'node:path'
import { checkOptions, type OptionNames, StratalogError, type TopicPartition } from '@stratalog/proto'
import { invalidField, topicRecreated } from '../errors.ts'
import type { ReplaySource, SourceBounds } from '../source.ts'
import { DataDirectory } from './data-directory.ts'
import { readDirectory } from './directory-read.ts'
import { directorySchemas } from './directory-schemas.ts'
import { clipRanges } from './missing-ranges.ts'
import { type PartitionState, partitionState, visibleBounds } from './partition-bounds.ts'
import { splitPoints } from './split-points.ts'
import { offsetForTime } from './time-search.ts'

export interface DirectorySourceOptions {
  /**
   * Reads up to the end of the last valid batch, even if the broker has not recorded it as committed. This may include
   * records that the cluster never acknowledged and has since replaced. Default false.
   */
  readonly unsafeToLogEnd?: boolean | undefined
}

const OPTION_NAMES: OptionNames<DirectorySourceOptions> = { unsafeToLogEnd: true }

/**
 * Creates a source that reads a data directory. The directory is not accessed until the source is first used.
 * @param directory the parent of `topics/`.
 */
export function directorySource(directory: string, options: DirectorySourceOptions = {}): ReplaySource {
  checkOptions('directorySource', options, OPTION_NAMES)
  const { unsafeToLogEnd = false } = options
  const dir = resolve(directory)
  const dataDir = new DataDirectory(dir)
  const stateOf = async ({ topic, partition }: TopicPartition): Promise<PartitionState> =>
    await partitionState(dataDir, await dataDir.partition(topic, partition), unsafeToLogEnd)
  const source: ReplaySource = {
    kind: 'folder',
    spec: { kind: 'folder', dir, unsafeToLogEnd },
    clusterId: () => dataDir.clusterId(),
    schemas: (callOptions = {}) => directorySchemas(source, callOptions),
    topicNames: () => dataDir.topicNames(),
    async topic(name) {
      await dataDir.warnOfOtherBrokers()
      const found = await dataDir.partitionsOf(name)
      const topicId = found[0]!.topicId
      const otherTopicId = found.find((location) => location.topicId !== topicId)?.topicId
      if (otherTopicId !== undefined) {
        const message = `the directories of topic ${name} belong to two topics of that name, with ids ${topicId} and ${otherTopicId}`
        const hint = 'The topic was deleted and re-created: remove the directories of the old one.'
        throw new StratalogError('UNKNOWN_TOPIC_ID', message, { topic: name, hint })
      }
      return { topic: name, topicId, partitions: found.map(({ partition }) => partition) }
    },
    async bounds(partitions) {
      const bounds: SourceBounds[] = []
      for (const location of partitions) bounds.push(await visibleBounds(await stateOf(location)))
      return bounds
    },
    async offsetsForTime(queries) {
      const offsets: (number | null)[] = []
      for (const query of queries) offsets.push(await offsetForTime(() => stateOf(query), query.timestampMs))
      return offsets
    },
    async committedOffsets(groupId) {
      throw invalidField(
        'group',
        `the committed offsets of group ${groupId} are available only from a cluster; this source is a directory`,
      )
    },
    async range(range, targetBytes) {
      const { startOffset, endOffset } = range
      if (startOffset >= endOffset) return { points: [], hosts: [] }
      const location = await dataDir.partition(range.topic, range.partition)
      if (location.topicId !== range.topicId) throw topicRecreated(range, location.topicId)
      const state = await partitionState(dataDir, location, unsafeToLogEnd)
      const missing = clipRanges(state.missing, startOffset, endOffset)
      return { points: await splitPoints(state, startOffset, endOffset, targetBytes), hosts: [], missing }
    },
    read: (split, readOptions) => readDirectory(dataDir, split, readOptions, unsafeToLogEnd),
    async [Symbol.asyncDispose]() {},
  }
  return source
}
