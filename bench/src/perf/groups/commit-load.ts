/** A benchmark load in which each consumer group commits its next offset as soon as the last one is acknowledged. */
import { type Client, createClient } from '@stratalog/client'
import { runClosedLoop } from '../load/closed-loop.ts'
import type { LoadJob, LoadResult } from '../load/job.ts'
import type { Meter } from '../load/meter.ts'

const PARTITION = 0

interface CommittingGroup {
  readonly groupId: string
  readonly client: Client
  acknowledgedOffset: number
}

/** Runs for `secondsMax` after the warm-up. Throws if a group's stored offset differs from the acknowledged one. */
export async function commitLoad(job: LoadJob, meter: Meter): Promise<Partial<LoadResult>> {
  const { address, topic, secondsMax = 1, commits } = job
  if (commits === undefined) throw new RangeError('a load of commits needs groups')
  const { groupCount, clientCount, warmUpSeconds } = commits
  const clients = Array.from({ length: clientCount }, () => createClient({ bootstrap: address }))
  const groups = Array.from({ length: groupCount }, (_, index): CommittingGroup => {
    return { groupId: `${topic}-${index}`, client: clients[index % clientCount]!, acknowledgedOffset: 0 }
  })
  const commitNext = async (group: CommittingGroup): Promise<void> => {
    const offset = group.acknowledgedOffset + 1
    const [response] = await group.client.admin.commitOffsets(group.groupId, [{ topic, partition: PARTITION, offset }])
    if (response?.error !== null) throw response?.error ?? new Error(`${group.groupId} received no response`)
    group.acknowledgedOffset = offset
  }
  // The first commits find the coordinators.
  for (const group of groups) await commitNext(group)
  const times = { warmUpSeconds, measuredSeconds: secondsMax }
  const { measured, summary } = await runClosedLoop(groups, commitNext, times, meter)
  await Promise.all(groups.map((group) => checkCommitted(group, topic)))
  await Promise.all(clients.map((client) => client.close()))
  return { ...measured, records: summary.count, valueBytes: 0, latencies: { commit: summary } }
}

async function checkCommitted({ client, groupId, acknowledgedOffset }: CommittingGroup, topic: string): Promise<void> {
  const [found] = await client.admin.fetchOffsets(groupId, [{ topic, partitions: [PARTITION] }])
  if (found?.offset === acknowledgedOffset) return
  throw new Error(`${groupId} committed offset ${acknowledgedOffset}, but the stored offset is ${found?.offset}`)
}
