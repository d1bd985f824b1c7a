/** Waits until a topic's partitions are all served and fully replicated, as their leaders report. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { AdminService } from '@stratalog/proto'

const WAIT_TIMEOUT_MS = 180_000
const CALL_TIMEOUT_MS = 5_000
/** Pause between checks, because each check adds load to every broker. */
const PAUSE_MS = 50

/**
 * Resolves when every partition has a leader and all its replicas are live and caught up. After three minutes, rejects
 * with an error that describes the remaining problem. Requests to brokers that do not respond yet are retried.
 */
export async function waitForPartitions(bootstrap: string, topic: string, partitionCount: number): Promise<void> {
  await using client = createClient({ bootstrap, requestTimeoutMs: CALL_TIMEOUT_MS })
  const deadlineMs = performance.now() + WAIT_TIMEOUT_MS
  for (;;) {
    const problem = await findProblem(client, topic, partitionCount)
    if (problem === null) return
    if (performance.now() > deadlineMs) throw new Error(`after ${WAIT_TIMEOUT_MS / 1000} s ${problem}`)
    await sleep(PAUSE_MS)
  }
}

async function findProblem(client: Client, topic: string, partitionCount: number): Promise<string | null> {
  try {
    const { partitions } = await client.call(AdminService.describePartitions, { topics: [topic] })
    if (partitions.length < partitionCount) return `${partitions.length} of ${partitionCount} partitions are known`
    const unhealthy = partitions.filter(({ problems, replicas }) => {
      const hasLaggingReplica = replicas?.some(({ live, caughtUp }) => live !== true || caughtUp !== true)
      return (problems?.length ?? 0) > 0 || hasLaggingReplica !== false
    })
    return unhealthy.length === 0 ? null : `${unhealthy.length} of ${partitionCount} partitions have problems`
  } catch (error) {
    return `the cluster does not answer: ${error instanceof Error ? error.message : String(error)}`
  }
}
