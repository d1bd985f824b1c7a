/** `stratalog topic alter --replication-factor`. */

import type { AdminClient, TopicMetadata } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDone } from '../output/printer.ts'
import { type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { pendingMove } from '../partition/partition-waits.ts'
import { topicAsJson } from './topic-description.ts'

export async function changeReplicationFactor(
  name: string,
  replicationFactor: number,
  options: ClusterOptions & { readonly dryRun?: true; readonly wait?: true },
): Promise<void> {
  const { dryRun: validateOnly, wait, output } = options
  const topic = await withClient(options, async ({ admin }) => {
    const started = await admin.changeReplicationFactor({ name, replicationFactor, validateOnly })
    return wait && !validateOnly ? await waitUntilDone(pendingChange(admin, name, replicationFactor)) : started
  })
  const movingCount = topic.partitions.filter(({ targetReplicas }) => targetReplicas.length > 0).length
  const change = `${pluralize(movingCount, 'partition')} of topic ${name} to replication factor ${replicationFactor}`
  const pendingText = validateOnly
    ? `this would change ${change}`
    : `changing ${change}; see the progress with: stratalog topic describe ${name}`
  const sentence = movingCount === 0 ? `topic ${name} has replication factor ${replicationFactor}` : pendingText
  printDone(sentence, { moving: movingCount > 0 && !validateOnly, ...topicAsJson(topic) }, output)
}

function pendingChange(admin: AdminClient, name: string, replicationFactor: number): PendingChange<TopicMetadata> {
  const describe = async (): Promise<TopicMetadata> => (await admin.describeTopics([name]))[0]!
  const unfinishedOf = ({ partitions }: TopicMetadata): TopicMetadata['partitions'] =>
    partitions.filter(
      ({ replicas, targetReplicas }) => targetReplicas.length > 0 || replicas.length !== replicationFactor,
    )
  return {
    poll: async () => {
      const topic = await describe()
      return unfinishedOf(topic).length === 0 ? topic : null
    },
    explain: async () => {
      const unfinished = unfinishedOf(await describe())
      const [first] = unfinished
      if (first === undefined) return { reason: 'the last move is completing', hint: null }
      const { partition, targetReplicas: to } = first
      if (to.length !== replicationFactor) {
        return { reason: `the move of ${name}-${partition} was cancelled or changed`, hint: 'run the command again' }
      }
      const { reason, hint } = await pendingMove(admin, { topic: name, partition, to }).explain()
      return { reason: `${pluralize(unfinished.length, 'partition')} left; ${reason}`, hint }
    },
  }
}
