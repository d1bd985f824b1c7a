/**
 * Checks whether a cluster has recovered: every broker is up, every partition has a leader, and every replica has
 * caught up.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { PartitionDescription } from '@stratalog/client'
import type { BenchCluster } from './bench-cluster.ts'

export interface WatchedPartition {
  readonly topic: string
  readonly partition: number
}

/** All partitions of a topic. */
export function partitionsOf(topic: string, partitionCount: number): readonly WatchedPartition[] {
  return Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }))
}

const POLL_INTERVAL_MS = 100
const CALL_TIMEOUT_MS = 5000

/** Describes the cluster's problems; empty if it is healthy. */
export async function clusterProblems(
  cluster: BenchCluster,
  partitions: readonly WatchedPartition[],
): Promise<readonly string[]> {
  const { admin } = cluster.client
  const options = { timeoutMs: CALL_TIMEOUT_MS }
  try {
    const description = await admin.describeCluster(options)
    const problems = [...description.problems]
    for (const brokerId of cluster.ids) {
      const broker = description.brokers.find((each) => each.brokerId === brokerId)
      if (broker?.state !== 'running') problems.push(`broker ${brokerId} is ${broker?.state ?? 'not registered'}`)
    }
    const topics = [...new Set(partitions.map(({ topic }) => topic))]
    const described = await admin.describePartitions({ topics, includeInternal: true }, options)
    for (const { topic, partition } of partitions) {
      const found = described.find((each) => each.topic === topic && each.partition === partition)
      const replicaCount = Math.min(3, cluster.ids.length)
      problems.push(
        ...(found === undefined ? [`${topic}-${partition} is missing`] : partitionProblems(found, replicaCount)),
      )
    }
    const quorum = await admin.describeQuorum({ ...options, retryTimeoutMs: 0 })
    for (const { brokerId, live, caughtUp } of [...quorum.voters, ...quorum.observers]) {
      if (!live || !caughtUp) problems.push(`the metadata on broker ${brokerId} lags`)
    }
    return problems
  } catch (error) {
    return [`the cluster does not respond: ${String(error)}`]
  }
}

function partitionProblems(found: PartitionDescription, replicaCount: number): string[] {
  const name = `${found.topic}-${found.partition}`
  const problems: string[] = found.problems.map((problem) => `${name} is ${problem}`)
  if (found.leaderId === null) problems.push(`${name} has no leader`)
  if (found.targetReplicas.length > 0) problems.push(`${name} is being moved to ${found.targetReplicas.join(' ')}`)
  if (found.replicas.length !== replicaCount) problems.push(`${name} has ${found.replicas.length} replicas`)
  for (const { brokerId, role, live, caughtUp } of found.replicas) {
    if (role === 'learner' || role === 'missing') problems.push(`${name} on broker ${brokerId} is ${role}`)
    else if (!live || !caughtUp) problems.push(`${name} on broker ${brokerId} is ${live ? 'behind' : 'offline'}`)
  }
  return problems
}

export interface Recovery {
  readonly isHealthy: boolean
  readonly tookMs: number
  /** The remaining problems. If the cluster is healthy, the problems of the last failed check. */
  readonly problems: readonly string[]
}

/** Waits until the cluster is healthy. Throws after `timeoutMs`. */
export async function waitForHealth(
  cluster: BenchCluster,
  partitions: readonly WatchedPartition[],
  timeoutMs: number,
): Promise<void> {
  const { isHealthy, problems } = await pollUntilHealthy(cluster, partitions, timeoutMs)
  if (!isHealthy) throw new Error(`the cluster does not recover: ${problems.join('; ')}`)
}

/** Polls until the cluster is healthy or `timeoutMs` has passed, and returns the outcome without throwing. */
export async function pollUntilHealthy(
  cluster: BenchCluster,
  partitions: readonly WatchedPartition[],
  timeoutMs: number,
): Promise<Recovery> {
  const startedMs = performance.now()
  let lastProblems: readonly string[] = []
  for (;;) {
    const checkStartedMs = performance.now()
    const problems = await clusterProblems(cluster, partitions)
    const tookMs = performance.now() - startedMs
    if (problems.length === 0) return { isHealthy: true, tookMs, problems: lastProblems }
    lastProblems = problems
    if (tookMs > timeoutMs) return { isHealthy: false, tookMs, problems }
    // Describing thousands of partitions loads the brokers, so wait at least as long as the check took.
    await sleep(Math.max(POLL_INTERVAL_MS, performance.now() - checkStartedMs))
  }
}
