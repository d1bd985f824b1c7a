/** `stratalog topic alter --replication-factor`. */

import type { AdminClient, TopicMetadata } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDone } from '../output/printer.ts'
import { type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { pendingMove } from '../partition/partition-waits.ts'
import { topicAsJson } from './topic-description.ts'

interface FactorOptions extends ClusterOptions {
  readonly dryRun?: true
  readonly wait?: true
}

export async function changeReplicationFactor(
  names: readonly string[],
  replicationFactor: number,
  options: FactorOptions,
): Promise<void> {
  const { dryRun, wait } = options
  await withClient(options, async ({ admin }) => {
    // An invalid change of one topic leaves all unchanged.
    if (names.length > 1 && !dryRun) {
      for (const name of names) await admin.changeReplicationFactor({ name, replicationFactor, validateOnly: true })
    }
    for (const name of names) {
      const topic = await admin.changeReplicationFactor({ name, replicationFactor, validateOnly: dryRun })
      if (!wait || dryRun) printChange(topic, replicationFactor, options)
    }
    if (!wait || dryRun) return
    for (const name of names)
      printChange(await waitUntilDone(pendingChange(admin, name, replicationFactor)), replicationFactor, options)
  })
}

function printChange(topic: TopicMetadata, replicationFactor: number, { dryRun, output }: FactorOptions): void {
  const { name } = topic
  const count = unfinishedOf(topic, replicationFactor).length
  const change = `${pluralize(count, 'partition')} of topic ${name} to replication factor ${replicationFactor}`
  const pendingText = dryRun
    ? `this would change ${change}`
    : `changing ${change}; see the progress with: stratalog topic describe ${name}`
  const sentence = count === 0 ? `topic ${name} has replication factor ${replicationFactor}` : pendingText
  printDone(sentence, { moving: count > 0 && !dryRun, ...topicAsJson(topic) }, output)
}

/** The partitions that are being moved, or wait for a broker. */
function unfinishedOf({ partitions }: TopicMetadata, replicationFactor: number): TopicMetadata['partitions'] {
  return partitions.filter(
    ({ replicas, targetReplicas }) => targetReplicas.length > 0 || replicas.length !== replicationFactor,
  )
}

function pendingChange(admin: AdminClient, name: string, replicationFactor: number): PendingChange<TopicMetadata> {
  const describe = async (): Promise<TopicMetadata> => (await admin.describeTopics([name]))[0]!
  return {
    poll: async () => {
      const topic = await describe()
      return unfinishedOf(topic, replicationFactor).length === 0 ? topic : null
    },
    explain: async () => {
      const topic = await describe()
      const unfinished = unfinishedOf(topic, replicationFactor)
      const [first] = unfinished
      if (first === undefined) return { reason: 'the last move is completing', hint: null }
      const { partition, targetReplicas: to } = first
      if (to.length !== replicationFactor) {
        if (topic.wantedReplicationFactor === replicationFactor)
          return { reason: `${name}-${partition} waits for a broker`, hint: 'see `stratalog cluster health`' }
        return { reason: `the move of ${name}-${partition} was cancelled or changed`, hint: 'run the command again' }
      }
      const { reason, hint } = await pendingMove(admin, { topic: name, partition, to }).explain()
      return { reason: `${pluralize(unfinished.length, 'partition')} left; ${reason}`, hint }
    },
  }
}
