/** The subcommands of `stratalog broker` for all brokers of a host, and `broker restart`. */

import { spawn } from 'node:child_process'
import type { AdminClient, BrokerDescription } from '@stratalog/client'
import { isStratalogError, nearestName, StratalogError } from '@stratalog/proto'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { printDone } from '../output/printer.ts'
import { waitUntilDone } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'
import { isSameHost } from './broker-table.ts'
import { pendingDrain } from './broker-waits.ts'
import { waitUntilReady } from './check-ready.ts'
import { type ClusterOptions, withClient } from './connect.ts'

/** With fewer hosts, one of them has the majority of each partition. */
const TOLERANT_HOST_COUNT = 3

export type HostOptions<Switch extends string = never> = ClusterOptions<Switch> & { readonly host?: string }

/** Returns the brokers that a command names, with controllers last. Errors: `USAGE`; BROKER_ID_NOT_REGISTERED. */
export async function selectBrokers(brokerId: number | undefined, options: HostOptions): Promise<number[]> {
  const { host } = options
  if ((brokerId === undefined) === (host === undefined)) {
    throw usageError('give either a broker id or --host', '`stratalog broker list` shows both')
  }
  if (brokerId !== undefined) return [brokerId]
  return await withClient(options, async ({ admin }) => {
    const { brokers } = await admin.describeCluster()
    const ids = brokers.filter(({ hostName }) => isSameHost(hostName, host)).map((each) => each.brokerId)
    if (ids.length === 0) throw unknownHostError(host!, brokers)
    const { voters } = await admin.describeQuorum()
    const isController = (id: number): boolean => voters.some((voter) => voter.brokerId === id)
    return ids.sort((a, b) => Number(isController(a)) - Number(isController(b)) || a - b)
  })
}

/** Warns if the cluster survives the failure of a host now, but not without these brokers. */
export async function warnOfTooFewHosts(leavingIds: readonly number[], options: ClusterOptions): Promise<void> {
  const { brokers } = await withClient(options, ({ admin }) => admin.describeCluster())
  const hostCountWithout = (ids: readonly number[]): number =>
    new Set(
      brokers
        .filter((each) => !each.standby && !each.decommissioning && !ids.includes(each.brokerId))
        .map((each) => each.hostName),
    ).size
  if (hostCountWithout([]) < TOLERANT_HOST_COUNT || hostCountWithout(leavingIds) >= TOLERANT_HOST_COUNT) return
  const remaining = hostCountWithout(leavingIds) === 2 ? 'only two hosts remain' : 'fewer than two hosts remain'
  const message = `${remaining}, so the failure of one of them would take partitions offline`
  printWarning({ code: 'TOO_FEW_HOSTS', message, hint: 'add a broker on another host' }, options.output)
}

/** Warns if these are the last brokers of the standby site. */
export async function warnOfLastStandby(leavingIds: readonly number[], options: ClusterOptions): Promise<void> {
  const { brokers } = await withClient(options, ({ admin }) => admin.describeCluster())
  const standbys = brokers.filter((each) => each.standby && !each.decommissioning)
  if (standbys.length === 0 || !standbys.every(({ brokerId }) => leavingIds.includes(brokerId))) return
  const message = `this removes the standby site ${standbys[0]!.site}, because it has no other broker`
  const hint = 'a standby site that is only unreachable catches up by itself when it returns'
  printWarning({ code: 'LAST_STANDBY_BROKER', message, hint }, options.output)
}

/** Drains all of the brokers or none. Errors: those of `drainBroker`. */
export async function drainAll(
  admin: AdminClient,
  brokerIds: readonly number[],
  options: { readonly force?: boolean | undefined; readonly validateOnly?: boolean | undefined },
): Promise<(BrokerDescription | null)[]> {
  const { brokers } = brokerIds.length > 1 ? await admin.describeCluster() : { brokers: [] }
  const results: (BrokerDescription | null)[] = []
  try {
    for (const brokerId of brokerIds) results.push(await admin.drainBroker(brokerId, options))
    return results
  } catch (error) {
    for (const brokerId of options.validateOnly ? [] : brokerIds.slice(0, results.length)) {
      const wasDrained = brokers.some((each) => each.brokerId === brokerId && each.drained)
      if (!wasDrained) await admin.drainBroker(brokerId, { undo: true })
    }
    throw error
  }
}

/** Errors: `UNHEALTHY` before anything is changed; `BLOCKED` if the command fails, which leaves the brokers drained. */
export async function restartBrokers(
  command: readonly string[],
  options: HostOptions<'force'> & { readonly id?: number; readonly wait: number },
): Promise<void> {
  const brokerIds = await selectBrokers(options.id, options)
  const { force, wait, output } = options
  const undrain = `stratalog broker undrain ${options.id ?? `--host ${shellQuote(options.host!)}`}`
  await withClient(options, async ({ admin, metadata }) => {
    // The bootstrap broker may be among those that stop.
    await metadata.refresh([])
    const { brokers: before } = force ? await admin.describeCluster() : await waitUntilReady(admin, options)
    await drainAll(admin, brokerIds, { force }).catch((cause: unknown) => {
      if (!isStratalogError(cause, 'QUORUM_WOULD_BE_LOST')) throw cause
      const hint = `${cause.hint} To accept an outage during the restart, add --force.`
      throw new StratalogError(cause.code, cause.message, { cause, hint })
    })
    for (const brokerId of brokerIds) await waitUntilDone(pendingDrain(admin, brokerId))
    const outcome = await runToEnd(command)
    if (outcome !== null) {
      throw new CommandError(
        'BLOCKED',
        `${command[0]} ${outcome}`,
        `the brokers stay drained; continue, or run \`${undrain}\``,
        EXIT_STATUS.failure,
      )
    }
    const startOf = (brokers: readonly BrokerDescription[], id: number): number | undefined =>
      brokers.find(({ brokerId }) => brokerId === id)?.startedAtMs
    const hint = `the brokers stay drained; once they run, end that with \`${undrain}\``
    const obstaclesOf = (brokers: readonly BrokerDescription[]): string[] =>
      brokerIds
        .filter((id) => !startOf(brokers, id) || startOf(brokers, id) === startOf(before, id))
        .map((id) => `broker ${id} has not restarted`)
    await waitUntilReady(admin, { wait, output }, { obstaclesOf, hint })
    for (const brokerId of brokerIds) await admin.drainBroker(brokerId, { undo: true })
  })
  const subject = brokerIds.length === 1 ? `broker ${brokerIds[0]} has` : `brokers ${brokerIds.join(', ')} have`
  printDone(`${subject} restarted and caught up`, { restarted: true, brokerIds }, output)
}

/** Returns how the command has failed; null if it has succeeded. Its output goes to standard error. */
function runToEnd([program = '', ...args]: readonly string[]): Promise<string | null> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ['inherit', 2, 2] })
    child.once('error', (error) => resolve(`could not be started: ${error.message}`))
    child.once('exit', (status, signal) => resolve(status === 0 ? null : `ended with ${signal ?? `status ${status}`}`))
  })
}

function unknownHostError(host: string, brokers: readonly BrokerDescription[]): StratalogError {
  const nearest = nearestName(
    host,
    brokers.map(({ hostName = '' }) => hostName),
  )
  const hint = nearest === null ? '`stratalog broker list` shows the hosts' : `did you mean ${nearest}?`
  return new StratalogError('BROKER_ID_NOT_REGISTERED', `no broker runs on the host ${host}`, { hint })
}
