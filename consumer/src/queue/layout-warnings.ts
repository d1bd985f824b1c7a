/**
 * Warnings about an existing queue whose settings differ from the options of `createQueue`, or whose retention may
 * delete unfinished jobs.
 */
import type { Notice, TopicMetadata } from '@stratalog/client'
import type { stratalog } from '@stratalog/proto'
import type { QueueLayout } from './queue-options.ts'

export function layoutWarnings(
  requested: QueueLayout,
  { warnings }: stratalog.v1.CreateQueueResponse,
  { name, configs }: TopicMetadata,
): Notice[] {
  const messages = [...warnings]
  const warnIfDifferent = (option: keyof QueueLayout, actual: string | boolean): void => {
    if (requested[option] === actual) return
    messages.push(
      `option ${option} is ${requested[option]}, but the existing queue ${name} has ${actual}, which applies`,
    )
  }
  // The broker applies the requested settings or warns about them, but the request cannot express these two values.
  if (requested.order === 'fifo') warnIfDifferent('order', configs['queue.order'] === 'key' ? 'key' : 'fifo')
  if (requested.priorities === false) warnIfDifferent('priorities', configs['queue.priorities'] === 'yes')
  const hint = `See \`stratalog topic describe ${name}\`; \`stratalog topic alter\` changes the settings of a queue.`
  return messages.map((message) => ({ code: 'QUEUE_SETTINGS', message, hint, details: { queue: name } }))
}
