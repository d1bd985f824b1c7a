/**
 * Trials (random request sequences that are sent to both Kafka and Stratalog) that create a topic, add partitions,
 * delete records and delete the topic. The topic is described after each step.
 *
 * `choices.usualOrOneOf(usual, unusual)` returns `usual` four times out of five, and otherwise one of the `unusual`
 * values.
 */
import { CreatePartitions, CreateTopics, DeleteRecords, DeleteTopics, ListOffsets, Metadata } from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import type { RequestTarget } from '../requests/request-case.ts'
import { batchOf, produce } from '../requests/topics.ts'
import { awaitMetadataApplied } from './metadata-barrier.ts'
import type { Choices, Step, Trial } from './trial.ts'

const TIMEOUT_MS = 10_000
const NAME_LENGTH_MAX = 249

export const adminTrial: Trial = (choices) => {
  const { name: baseName } = choices
  const name = choices.usualOrOneOf(baseName, [
    ...['_', '__', '.', '-', '__strimzi_'].map((prefix) => prefix + baseName),
    ...['.', ' ', '/', 'ü', '_A.b'].map((suffix) => baseName + suffix),
    `__${baseName.replaceAll('-', '_')}`,
    ...[NAME_LENGTH_MAX, NAME_LENGTH_MAX + 1].map((length) => baseName.padEnd(length, 'x')),
  ])
  const steps = [createTopic, createPartitions, deleteRecords, listOffsets, listOffsets, append, append, deleteTopic]
  const later = choices.arrayOf(4, 8, () => choices.oneOf(steps)(choices, name))
  return [createTopic(choices, name), ...later].flatMap((step) => [step, describe(choices, name)])
}

function createTopic(choices: Choices, name: string): Step {
  const counts = {
    numPartitions: choices.usualOrOneOf(choices.between(1, 3), [-1, -1, 0, -2]),
    replicationFactor: choices.usualOrOneOf(1, [-1, -1, 0, 2, -2]),
  }
  const assignments = choices.arrayOf(1, 2, () => choices.usualOrOneOf([1], [[], [1, 1], [7], [-1]]))
  const firstIndex = choices.usualOrOneOf(0, [1, -1])
  const assigned = {
    ...choices.usualOrOneOf({ numPartitions: -1, replicationFactor: -1 }, [counts]),
    assignments: assignments.map((brokerIds, index) => ({ partitionIndex: firstIndex + index, brokerIds })),
  }
  const topic = { name, ...choices.usualOrOneOf<object>(counts, [assigned]) }
  const request = {
    topics: choices.usualOrOneOf([topic], [[topic], [topic, topic]]),
    validateOnly: choices.usualOrOneOf(false, [true]),
  }
  const version = choices.between(4, 7)
  return {
    api: 'CreateTopics',
    input: { version, ...request },
    run: async ({ connection }) => {
      const { topics } = await connection.call(CreateTopics, version, { ...request, timeoutMs: TIMEOUT_MS })
      return topics.map(({ errorCode, numPartitions, replicationFactor }) => [
        errorCode,
        numPartitions,
        replicationFactor,
      ])
    },
  }
}

function createPartitions(choices: Choices, name: string): Step {
  const assigned = choices.arrayOf(0, 2, () => ({ brokerIds: choices.usualOrOneOf([1], [[], [1, 1], [7]]) }))
  const topic = { name, count: choices.between(-1, 5), assignments: choices.usualOrOneOf(null, [assigned]) }
  const request = {
    topics: choices.usualOrOneOf([topic], [[topic], [topic, topic]]),
    validateOnly: choices.usualOrOneOf(false, [true]),
  }
  return {
    api: 'CreatePartitions',
    input: request,
    run: async ({ connection }) =>
      (await connection.call(CreatePartitions, 3, { ...request, timeoutMs: TIMEOUT_MS })).results.map(
        ({ errorCode }) => errorCode,
      ),
  }
}

function append(choices: Choices, name: string): Step {
  const count = choices.between(1, 5)
  return {
    api: 'Produce',
    input: { name, count },
    run: async (target) => {
      const { errorCode, baseOffset, logStartOffset } = await produce(target, name, batchOf(count))
      return [errorCode, baseOffset, logStartOffset]
    },
  }
}

function deleteRecords(choices: Choices, name: string): Step {
  const partitions = [{ partitionIndex: choices.usualOrOneOf(0, [1, 9, -1]), offset: choices.between(-3, 6) }]
  return {
    api: 'DeleteRecords',
    input: { name, partitions },
    run: async ({ connection }) =>
      (await connection.call(DeleteRecords, 2, { topics: [{ name, partitions }], timeoutMs: TIMEOUT_MS })).topics[0]
        ?.partitions[0],
  }
}

function listOffsets(choices: Choices, name: string): Step {
  const timestamp = choices.oneOf([choices.between(-7, 0), 1_700_000_000_000 + choices.between(0, 5)])
  const partitions = [{ partitionIndex: choices.usualOrOneOf(0, [1, 9, -1]), timestamp }]
  const version = choices.between(2, 11)
  const request = {
    replicaId: -1,
    isolationLevel: choices.between(0, 1),
    topics: [{ name, partitions }],
    timeoutMs: TIMEOUT_MS,
  }
  return {
    api: 'ListOffsets',
    input: { version, ...request },
    run: async ({ connection }) => {
      const partition = (await connection.call(ListOffsets, version, request)).topics[0]?.partitions[0]
      return [partition?.errorCode, partition?.offset, partition?.timestamp]
    },
  }
}

function deleteTopic(choices: Choices, name: string): Step {
  const topicNames = choices.usualOrOneOf([name], [[name, name]])
  return {
    api: 'DeleteTopics',
    input: { topicNames },
    run: async ({ connection }) =>
      (await connection.call(DeleteTopics, 5, { topicNames, timeoutMs: TIMEOUT_MS })).responses.map(
        ({ errorCode }) => errorCode,
      ),
  }
}

/** Describes the topic, and waits until all partitions have a leader so that the next step is deterministic. */
function describe(choices: Choices, name: string): Step {
  const version = choices.between(4, 13)
  return {
    api: 'Metadata',
    input: { version, name },
    run: async (target) => {
      await awaitMetadataApplied(target)
      const request = { topics: [{ name }], allowAutoTopicCreation: false }
      const [topic] = (await target.connection.call(Metadata, version, request)).topics
      await awaitLeaders(target, name, topic?.partitions.length ?? 0)
      return [topic?.errorCode, topic?.isInternal, topic?.partitions.length]
    },
  }
}

async function awaitLeaders({ connection }: RequestTarget, name: string, partitionCount: number): Promise<void> {
  const partitions = Array.from({ length: partitionCount }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }))
  await withRetries(async () => {
    const { topics } = await connection.call(ListOffsets, 7, { replicaId: -1, topics: [{ name, partitions }] })
    if (topics[0]?.partitions.some(({ errorCode }) => errorCode !== 0)) throw new Error(`${name} has no leader`)
  })
}
