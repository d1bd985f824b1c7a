/** Lists the queues of a cluster. */
import { Client, type ClientOptions, checkClientOptions, createClient, sendRequest } from '@stratalog/client'
import { fromErrorDetail, QueueAdminService, type stratalog } from '@stratalog/proto'
import { type QueueCallOptions, signalOf } from './option-checks.ts'
import { nullIfUnknown } from './queue-backlog.ts'
import { QueueCalls } from './queue-calls.ts'

export interface QueueSummary {
  readonly name: string
  readonly partitionCount: number
  /** As the option of `createQueue`, with `put` for `fifo`. */
  readonly order: 'put' | 'key' | 'fair'
  readonly priorities: boolean
  /** The number of schedules and of delayed jobs that are not due; null while their coordinator is unavailable. */
  readonly scheduled: number | null
  /** The number of dead letters; null if unknown, or if the queue has no topic for them. */
  readonly dead: number | null
  /** The groups that the user may describe, sorted by name. */
  readonly groups: readonly QueueGroupSummary[]
}

/** One group's counts, as in QueueStats. They are null while the group's coordinator is unavailable. */
export interface QueueGroupSummary {
  readonly group: string
  readonly ready: number | null
  readonly taken: number | null
  readonly delayed: number | null
  readonly oldestAt: number | null
  readonly waitingWorkers: number | null
  readonly paused: boolean
}

/**
 * Lists the queues that the user may describe, sorted by name, excluding dead-letter topics. Fails if a coordinator
 * stays unavailable, because its groups would be missing.
 *
 * @param source a client, or the options for a temporary client that is closed when the call ends.
 */
export async function listQueues(
  source: Client | ClientOptions,
  options: QueueCallOptions = {},
): Promise<QueueSummary[]> {
  const signal = signalOf('listQueues', options)
  const isShared = source instanceof Client
  if (!isShared) checkClientOptions('listQueues', source, {})
  const client = isShared ? source : createClient(source)
  try {
    const { queues, errors } = await new QueueCalls(client).retry(signal, (combined) =>
      sendRequest(client, QueueAdminService.listQueues, {}, { signal: combined }),
    )
    if (errors[0] !== undefined) throw fromErrorDetail(errors[0])
    return queues.map(summaryOf)
  } finally {
    if (!isShared) await client.close()
  }
}

function summaryOf(message: stratalog.v1.QueueSummary): QueueSummary {
  return {
    name: message.queue,
    partitionCount: message.partitionCount,
    order: message.byKey ? 'key' : message.fair ? 'fair' : 'put',
    priorities: message.priorities,
    scheduled: nullIfUnknown(message.scheduled),
    dead: nullIfUnknown(message.dead),
    groups: message.groups.map((group) => ({
      group: group.group,
      ready: nullIfUnknown(group.ready),
      taken: nullIfUnknown(group.taken),
      delayed: nullIfUnknown(group.delayed),
      oldestAt: nullIfUnknown(group.oldestAtMs),
      waitingWorkers: nullIfUnknown(group.waitingWorkers),
      paused: group.paused,
    })),
  }
}
