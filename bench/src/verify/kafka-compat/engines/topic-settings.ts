/** Reads and checks topic settings through the Kafka protocol, on either Apache Kafka or Stratalog. */
import { DescribeConfigs } from '@stratalog/kafka'
import { RawConnection } from '../requests/raw-connection.ts'

export type TopicSettings = Readonly<Record<string, string>>

export const TOPIC_RESOURCE = 2
/** The `configSource` value of DescribeConfigs for a setting that the topic overrides. */
const TOPIC_SOURCE = 1

/** Returns the settings that the topic overrides. Queries the first address in the comma-separated `brokers`. */
export async function settingsOf(brokers: string, topic: string): Promise<TopicSettings> {
  using connection = await RawConnection.open(brokers.split(',')[0] ?? '')
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configurationKeys: null }]
  const [result] = (await connection.call(DescribeConfigs, 4, { resources })).results
  if (result?.errorCode !== 0) throw new Error(`${topic}: ${result?.errorCode} ${result?.errorMessage}`)
  const overrides = result.configs.filter(({ configSource }) => configSource === TOPIC_SOURCE)
  return Object.fromEntries(overrides.map(({ name, value }) => [name, value ?? '']))
}

/** Throws unless `actual` has every expected setting with its value. */
export function assertSettings(topic: string, actual: TopicSettings, expected: TopicSettings): void {
  const wrong = Object.entries(expected).filter(([name, value]) => actual[name] !== value)
  const texts = wrong.map(([name, value]) => `${name} is ${actual[name] ?? 'not set'} instead of ${value}`)
  if (wrong.length > 0) throw new Error(`${topic}: ${texts.join('; ')}`)
}
