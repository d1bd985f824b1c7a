/** The cluster of the backup tests, and what they do with it. */
import assert from 'node:assert/strict'
import type { KafkaWireClient } from '@stratalog/broker/testing'
import { BackupService } from '@stratalog/proto'
import { eventually } from '@stratalog/test-support'
import { InProcessCluster } from '../cluster/in-process-cluster.ts'
import type { CommandOutput } from '../run-command.ts'

export const BACKUP_SETTINGS: Readonly<Record<string, number>> = {
  'log.cleaner.backoff.ms': 100,
  'retention.check.ms': 100,
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.partitions': 2,
}

export function startBackupCluster(
  brokerCount = 1,
  overrides: Readonly<Record<string, string | number>> = {},
): Promise<InProcessCluster> {
  const settings = { ...BACKUP_SETTINGS, ...overrides }
  return InProcessCluster.start({ brokerCount, isStandalone: brokerCount === 1, settingsOf: () => settings })
}

/** Runs the CLI, and asserts that it reports an incomplete result. */
export async function runIncomplete(cluster: InProcessCluster, args: readonly string[]): Promise<CommandOutput> {
  const output = await cluster.run(args, { status: 6 })
  assert.match(output.stderr, /INCOMPLETE.*--allow-incomplete/s)
  return output
}

export async function connectToCoordinator(cluster: InProcessCluster, groupId: string): Promise<KafkaWireClient> {
  const { brokerId } = await cluster.client.groups.findCoordinator(groupId, {})
  return await cluster.connectKafka(brokerId!)
}

export async function waitUntilNoJobIsDue(cluster: InProcessCluster, queue: string): Promise<void> {
  await eventually(async () => {
    const { jobs } = await cluster.client.call(BackupService.exportDelayedJobs, { queue })
    assert.ok(
      jobs.every(({ dueMs }) => dueMs! > Date.now() + cluster.clockAdvanceMs),
      `${queue} has due jobs`,
    )
  })
}
