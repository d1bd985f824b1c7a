/**
 * `stratalog cluster ready`: checks that a rolling restart can continue with the next broker. Unlike `cluster health`,
 * it ignores problems that a restart does not make worse, such as a filling disk or an expiring certificate.
 */

import { type AdminClient, type ClusterDescription, delay, isStratalogError } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { printDone } from '../output/printer.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { brokersUpText } from './broker-table.ts'
import { type ClusterOptions, withClient } from './connect.ts'

const POLL_INTERVAL_MS = 500

interface ReadyOptions extends ClusterOptions {
  /** How long to wait for the cluster, in ms. */
  readonly wait?: number
}

interface ReadyConditions {
  /** Returns further reasons to wait. */
  readonly obstaclesOf: (brokers: ClusterDescription['brokers']) => string[]
  readonly hint: string
}

const NEXT_BROKER: ReadyConditions = {
  obstaclesOf: () => [],
  hint: 'do not stop another broker yet; `stratalog cluster health` shows the causes',
}

/** Errors: `UNHEALTHY` (exit status 6) with the reasons; the client's error if no broker responds. */
export async function checkReady(options: ReadyOptions): Promise<void> {
  const { brokers, partitions } = await withClient(options, ({ admin }) => waitUntilReady(admin, options))
  const text = `ready: ${brokersUpText(brokers)}, ${pluralize(partitions.total, 'partition')} in sync`
  printDone(text, { ready: true, brokerCount: brokers.length, partitions }, options.output)
}

export async function waitUntilReady(
  admin: AdminClient,
  { wait = 0, output }: Pick<ReadyOptions, 'wait' | 'output'>,
  conditions: ReadyConditions = NEXT_BROKER,
): Promise<ClusterDescription> {
  const deadlineMs = performance.now() + wait
  let lastReason = ''
  for (;;) {
    try {
      return await describeReadyCluster(admin, conditions)
    } catch (error) {
      const isTransient = error instanceof CommandError || (isStratalogError(error) && error.retriable)
      if (!isTransient || performance.now() >= deadlineMs) throw error
      if (output === 'table' && error.message !== lastReason) writeDiagnostic(`waiting: ${escapeLine(error.message)}\n`)
      lastReason = error.message
    }
    await delay(POLL_INTERVAL_MS)
  }
}

async function describeReadyCluster(
  admin: AdminClient,
  { obstaclesOf, hint }: ReadyConditions,
): Promise<ClusterDescription> {
  const cluster = await admin.describeCluster()
  const reasons = [...brokerObstacles(cluster), ...obstaclesOf(cluster.brokers), ...partitionObstacles(cluster)]
  if (cluster.controllerId === null) reasons.push('there is no active controller')
  // The quorum is queried last, because the query times out while the controllers have no majority.
  if (reasons.length === 0) reasons.push(...(await quorumObstacles(admin)))
  if (reasons.length === 0) return cluster
  throw new CommandError('UNHEALTHY', reasons.join('; '), hint)
}

function* brokerObstacles({ brokers }: ClusterDescription): Generator<string> {
  for (const { brokerId, state, drained, standby } of brokers) {
    // The standby site is not part of any majority.
    if (standby) continue
    if (state === 'unreachable') yield `broker ${brokerId} is unreachable`
    // A broker that is shutting down has the same state as a drained one.
    else if (state === 'draining' && !drained) yield `broker ${brokerId} is stopping`
  }
}

function* partitionObstacles({ partitions }: ClusterDescription): Generator<string> {
  const { leaderless, underReplicated } = partitions
  if (leaderless > 0) yield `${pluralize(leaderless, 'partition')} without a leader`
  if (underReplicated > 0) yield `${pluralize(underReplicated, 'partition')} under-replicated`
}

async function quorumObstacles(admin: AdminClient): Promise<string[]> {
  const { voters } = await admin.describeQuorum({ retryTimeoutMs: 0 })
  return voters
    .filter(({ live, caughtUp }) => !live || !caughtUp)
    .map(({ brokerId }) => `controller ${brokerId} has not caught up with the metadata log`)
}
