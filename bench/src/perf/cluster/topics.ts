/** Creates and deletes the topics of benchmark scenarios. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient, isStratalogError, type NewTopic } from '@stratalog/client'
import { waitForPartitions } from './partition-health.ts'

/** Long enough to create thousands of partitions, with three files per replica, on one disk. */
const CREATE_OR_DELETE_TIMEOUT_MS = 120_000
/** Longest time from a broker's start until the controller has registered it, on a busy machine. */
const REGISTRATION_TIMEOUT_MS = 30_000
const RETRY_PAUSE_MS = 50

/** Creates a topic. If the request times out, waits until all partitions of the topic are served. */
export async function createTopic(
  bootstrap: string,
  topic: NewTopic & { readonly partitionCount: number },
): Promise<void> {
  await using client = createClient({ bootstrap })
  try {
    await createWhenBrokersRegistered(client, topic)
  } catch (error) {
    // With thousands of partitions on a busy machine, the request can time out although the creation later succeeds.
    if (!isStratalogError(error) || error.code !== 'REQUEST_TIMED_OUT') throw error
    await waitForPartitions(bootstrap, topic.name, topic.partitionCount)
  }
}

export async function deleteTopic(bootstrap: string, name: string): Promise<void> {
  await using client = createClient({ bootstrap })
  await client.admin.deleteTopic(name, { permanent: true, timeoutMs: CREATE_OR_DELETE_TIMEOUT_MS })
}

/**
 * Retries while the controller has registered too few brokers for the replication factor. A broker accepts requests
 * before it is registered.
 */
async function createWhenBrokersRegistered(client: Client, topic: NewTopic): Promise<void> {
  const deadlineMs = performance.now() + REGISTRATION_TIMEOUT_MS
  for (;;) {
    try {
      await client.admin.createTopic(topic, { timeoutMs: CREATE_OR_DELETE_TIMEOUT_MS })
      return
    } catch (error) {
      const isTooEarly = isStratalogError(error) && error.code === 'INVALID_REPLICATION_FACTOR'
      if (!isTooEarly || performance.now() > deadlineMs) throw error
      await sleep(RETRY_PAUSE_MS)
    }
  }
}
