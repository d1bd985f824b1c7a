/** Fetches the metadata of the topics that transactions write to. */
import { backoffDelayMs, type MetadataCache, RETRY_BACKOFF, type TopicMetadata, withAbort } from '@stratalog/client'
import { asStratalogError } from '@stratalog/proto'
import type { ProducerConfig } from '../config.ts'
import type { SenderPort } from '../sender-port.ts'

export interface TopicLookup {
  readonly topics: Pick<MetadataCache, 'peek' | 'topic'>
  readonly config: Pick<ProducerConfig, 'deliveryTimeoutMs'>
  readonly port: Pick<SenderPort, 'now' | 'after' | 'random'>
}

/** Retries retriable errors until the delivery timeout. Errors: the last error; the signal's reason. */
export async function lookUpTopic(lookup: TopicLookup, name: string, signal: AbortSignal): Promise<TopicMetadata> {
  const { topics, config, port } = lookup
  const deadlineMs = port.now() + config.deliveryTimeoutMs
  for (let failureCount = 1; ; failureCount++) {
    try {
      return await topics.topic(name, { signal })
    } catch (thrown) {
      const error = asStratalogError(thrown)
      const waitMs = backoffDelayMs(failureCount, RETRY_BACKOFF, port.random)
      if (!error.retriable || port.now() + waitMs >= deadlineMs) throw error
      await withAbort(new Promise<void>((resolve) => port.after(waitMs, resolve)), signal)
    }
  }
}
