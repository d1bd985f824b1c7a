/** Warnings about an existing queue that differs from the options of `createQueue`, or that cannot keep its jobs. */
import type { Notice, TopicMetadata } from '@stratalog/client'
import type { stratalog } from '@stratalog/proto'
import type { QueueLayout } from './queue-options.ts'

export function layoutWarnings(
  wanted: QueueLayout,
  { warnings, featureLevel }: stratalog.v1.CreateQueueResponse,
  { name, configs, partitions }: TopicMetadata,
): Notice[] {
  const messages = [...warnings]
  const differs = (option: keyof QueueLayout, actual: string | number | boolean): void => {
    if (wanted[option] === undefined || wanted[option] === actual) return
    messages.push(`option ${option} is ${wanted[option]}, but the existing queue ${name} has ${actual}, which applies`)
  }
  // Newer brokers apply or report what is requested, but the request cannot express `put` or `false`.
  const isOldBroker = featureLevel === 0
  if (isOldBroker || wanted.order === 'put') differs('order', configs['queue.order'] ?? 'put')
  if (isOldBroker || wanted.priorities === false) differs('priorities', configs['queue.priorities'] === 'yes')
  if (isOldBroker) differs('partitionCount', partitions.length)
  if (isOldBroker && configs['retention.ms'] === undefined) {
    messages.push(`the topic of queue ${name} has the default retention, which also deletes jobs that are not done`)
  }
  const hint = `See \`stratalog topic describe ${name}\`; \`stratalog topic alter\` changes the settings of a queue.`
  return messages.map((message) => ({ code: 'QUEUE_SETTINGS', message, hint, details: { queue: name } }))
}
