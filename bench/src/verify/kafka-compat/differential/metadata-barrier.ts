/**
 * Waits for metadata changes to take effect. Kafka acknowledges a change before its broker applies it. Changes are
 * applied in order, so once a later change is visible, all earlier ones are too.
 */
import { DescribeConfigs, IncrementalAlterConfigs } from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import type { RequestTarget } from '../requests/request-case.ts'
import { createTopic } from '../requests/topics.ts'

const RESOURCE = { resourceType: 2, resourceName: 'barrier' }
const KEY = 'retention.ms'
let barrierCount = 0

/**
 * Creates the barrier topic. `awaitMetadataApplied` changes one of its settings and waits until that change is visible.
 */
export async function createMetadataBarrierTopic(target: RequestTarget): Promise<void> {
  await createTopic(target, RESOURCE.resourceName)
}

/** Resolves when the broker has applied every change that was acknowledged before the call. */
export async function awaitMetadataApplied({ connection }: RequestTarget): Promise<void> {
  const value = String(++barrierCount)
  const configs = [{ name: KEY, configOperation: 0, value }]
  await connection.call(IncrementalAlterConfigs, 1, { resources: [{ ...RESOURCE, configs }] })
  await withRetries(async () => {
    const { results } = await connection.call(DescribeConfigs, 4, {
      resources: [{ ...RESOURCE, configurationKeys: [KEY] }],
    })
    if (results[0]?.configs[0]?.value !== value) throw new Error('the broker does not apply metadata changes')
  })
}
