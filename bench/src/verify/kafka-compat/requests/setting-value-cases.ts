/** Kafka compatibility cases: which values of topic and broker settings are accepted, and how they are read back. */
import { CreateTopics, DescribeConfigs, IncrementalAlterConfigs } from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'

const [TOPIC_RESOURCE, BROKER_RESOURCE] = [2, 4]
const [SET, DELETE, APPEND] = [0, 1, 2]
const TIMEOUT_MS = 10_000

const TOPIC_VALUES: Readonly<Record<string, readonly string[]>> = {
  'cleanup.policy': ['', 'compact , compact', 'delete, compact', 'compact,', 'Compact'],
  'compression.gzip.level': ['0', '-1'],
  'compression.type': [' lz4 ', 'LZ4', 'none'],
  'flush.messages': ['0', '1'],
  'index.interval.bytes': ['0', '2147483648'],
  'internal.segment.bytes': ['100'],
  'leader.replication.throttled.replicas': ['*', '0:1, 1:2,', '*,0:1'],
  'max.message.bytes': ['0', '2147483647'],
  'min.cleanable.dirty.ratio': ['1', '1e-4', '.5', '0.5d', '0x1p-1', 'NaN', '1.1'],
  'min.insync.replicas': ['0', '9'],
  preallocate: ['TRUE', '1'],
  'retention.bytes': ['-5'],
  'retention.ms': [' +1000 ', '9223372036854775807', '9223372036854775808', '-2', '1e3'],
}

const BROKER_CHANGES: readonly (readonly [string, number, string | null])[] = [
  ['leader.replication.throttled.rate', SET, '100'],
  ['log.cleaner.backoff.ms', SET, '0'],
  ['log.cleaner.io.max.bytes.per.second', SET, '1.7976931348623157E308'],
  ['log.cleaner.threads', SET, '+2'],
  ['log.cleanup.policy', APPEND, 'compact'],
  ['log.retention.hours', DELETE, null],
  ['log.retention.hours', SET, '1'],
  ['log.retention.ms', SET, 'long'],
  ['max.connections', SET, '2147483647'],
  ['num.io.threads', APPEND, '1'],
  ['sasl.kerberos.min.time.before.relogin', SET, '58000'],
]

/**
 * Creates a topic with the setting, and returns how DescribeConfigs reports it. Returns the error code if creation
 * fails.
 */
async function readBack({ connection }: RequestTarget, topic: string, name: string, value: string): Promise<unknown> {
  const topics = [{ name: topic, numPartitions: 1, replicationFactor: 1, configs: [{ name, value }] }]
  const errorCode = (await connection.call(CreateTopics, 7, { topics, timeoutMs: TIMEOUT_MS })).topics[0]?.errorCode
  if (errorCode !== 0) return errorCode
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configurationKeys: [name] }]
  return await withRetries(async () => {
    const [config] = (await connection.call(DescribeConfigs, 4, { resources })).results[0]?.configs ?? []
    if (config === undefined) throw new Error(`${topic} is not known yet`)
    return [config.value, config.configSource, config.configType, config.readOnly]
  })
}

export const settingValueCases: readonly RequestCase[] = [
  ...Object.entries(TOPIC_VALUES).map(([name, values]) =>
    requestCase(`values of ${name}`, async (target) => {
      const outcomes = []
      for (const [index, value] of values.entries())
        outcomes.push(await readBack(target, `__${name}-${index}`, name, value))
      return outcomes
    }),
  ),
  requestCase('dynamic settings of a broker', async ({ connection }) => {
    const outcomes = []
    for (const [name, configOperation, value] of BROKER_CHANGES) {
      const resources = [
        { resourceType: BROKER_RESOURCE, resourceName: '1', configs: [{ name, configOperation, value }] },
      ]
      const { responses } = await connection.call(IncrementalAlterConfigs, 1, { resources, validateOnly: true })
      outcomes.push([name, responses[0]?.errorCode])
    }
    return outcomes
  }),
]
