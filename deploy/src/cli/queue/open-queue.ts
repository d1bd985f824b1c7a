/** Opens the queue that a CLI command operates on. The CLI treats job values as raw bytes, whatever their format. */
import { BYTES_SERDE, StratalogError } from '@stratalog/client'
import { createQueue, type Queue } from '@stratalog/consumer'
import { fallbackOn } from '@stratalog/proto'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'

export type QueueOptions<Switch extends string = never> = ClusterOptions<Switch> & { readonly group?: string }

/** Runs an action that puts or takes jobs. The queue is created on first use. */
export async function withQueue<Result>(
  name: string,
  options: QueueOptions,
  action: (queue: Queue<Buffer>) => Promise<Result>,
): Promise<Result> {
  return await withClient(options, async (client) => {
    const group = options.group === undefined ? {} : { group: options.group }
    await using queue = createQueue<Buffer>(client, name, { serde: BYTES_SERDE, ...group })
    return await action(queue)
  })
}

/**
 * Runs an action that inspects or administers a queue. Never creates the queue, because its name may be mistyped.
 * Errors: UNKNOWN_TOPIC_OR_PARTITION.
 */
export async function withExistingQueue<Result>(
  name: string,
  options: QueueOptions,
  action: (queue: Queue<Buffer>) => Promise<Result>,
): Promise<Result> {
  return await withQueue(name, options, async (queue) => {
    if (await queueExists(queue)) return await action(queue)
    throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `queue '${name}' does not exist`, {
      hint: 'list the queues with `stratalog queue list`; the first job or worker creates a queue',
      topic: name,
    })
  })
}

/** Whether the queue exists. Fails quickly if no broker is reachable, whereas `Queue` methods would retry. */
export async function queueExists({ client, name }: Queue<Buffer>): Promise<boolean> {
  return (await client.admin.describeTopics([name]).catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))).length > 0
}
