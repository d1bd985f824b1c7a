/** Explains what a switch of the active site waits for. */

import { pluralize, type SiteSwitch } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { BrokerStatus, PartitionStatus } from '../../cluster/cluster-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { formatBrokerIds, joinNames } from '../format-text.ts'
import { hasFullDisk } from '../health/partition-causes.ts'

const NAMES_MAX = 3

/** Returns null unless a switch is in progress. */
export function switchProgress(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  hasController: boolean,
): SiteSwitch | null {
  if (image.sites.switch === null) return null
  const { to, phase } = image.sites.switch
  const isInTarget = ({ brokerId }: { readonly brokerId: number }): boolean => image.brokers.get(brokerId)?.site === to
  const isCopied = ({ replicas, standbys = [], target }: PartitionStatus): boolean =>
    [...replicas, ...standbys].filter((each) => isInTarget(each) && each.isLive && each.isCaughtUp).length >=
    (target ?? replicas).length
  const isMoved = ({ replicas, target }: PartitionStatus): boolean => target === null && replicas.every(isInTarget)
  const remaining = partitions.filter((each) => !(phase === 'copying' ? isCopied(each) : isMoved(each)))
  const pending =
    remaining.length === 0
      ? `the controllers must ${phase === 'controllers' ? `move to site ${to}` : 'start the next phase'}`
      : `${pluralize(remaining.length, 'partition')} must ${phase === 'copying' ? 'catch up in' : 'move to'} site ${to}: ${namesOf(remaining)}`
  const blocker =
    (hasController ? null : findLostSite(image, brokers)) ?? findBlocker(brokers.filter(isInTarget), remaining)
  return { to, phase, remainingCount: remaining.length, ...(blocker ?? { obstacle: pending, hint: null }) }
}

/** Explains the lack of an active controller if only one site is reachable. */
function findLostSite(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
): Pick<SiteSwitch, 'obstacle' | 'hint'> | null {
  const siteOf = ({ brokerId }: BrokerStatus): string | undefined => image.brokers.get(brokerId)?.site
  const reachable = brokers.filter(({ isUp }) => isUp).map(siteOf)
  const lost = brokers.map(siteOf).find((site) => !reachable.includes(site))
  if (lost === undefined) return null
  return {
    obstacle: `site ${lost} cannot be reached, and the controllers have no majority`,
    hint: `start site ${lost}; if it is lost, run \`${cli`site promote ${reachable[0]!}`}\``,
  }
}

function findBlocker(
  targetBrokers: readonly BrokerStatus[],
  remaining: readonly PartitionStatus[],
): Pick<SiteSwitch, 'obstacle' | 'hint'> | null {
  const checks: readonly (readonly [(broker: BrokerStatus) => boolean, problem: string, remedy: string])[] = [
    [({ isUp }) => !isUp, 'cannot be reached', 'start or decommission'],
    [hasFullDisk, 'ran out of disk space', 'free disk space on'],
  ]
  const holders = remaining.flatMap(({ replicas, standbys = [] }) => [...replicas, ...standbys])
  const neededIds = new Set(holders.map(({ brokerId }) => brokerId))
  const needed = targetBrokers.filter(({ brokerId }) => remaining.length === 0 || neededIds.has(brokerId))
  for (const [isAffected, problem, remedy] of checks) {
    const ids = needed.filter(isAffected).map(({ brokerId }) => brokerId)
    if (ids.length === 0) continue
    const subject = formatBrokerIds(ids)
    return { obstacle: `${subject} ${problem}`, hint: `${remedy} ${subject}, or switch back to the other site` }
  }
  const available = targetBrokers.filter((each) => each.isUp && !each.isDrained && !each.isDecommissioning)
  const tooWide = remaining.filter(({ replicas, target }) => (target ?? replicas).length > available.length)
  if (tooWide.length > 0) {
    const obstacle = `the site has too few available brokers for the replicas of ${namesOf(tooWide)}`
    return { obstacle, hint: 'start, undrain or add brokers, or switch back to the other site' }
  }
  const offline = remaining.filter(
    ({ leaderId, replicas }) => leaderId === null && replicas.some((each) => !each.isLive),
  )
  if (offline.length === 0) return null
  return { obstacle: `no broker leads ${namesOf(offline)}`, hint: '`stratalog cluster health` shows the cause' }
}

function namesOf(partitions: readonly PartitionStatus[]): string {
  const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`)
  return joinNames(names, NAMES_MAX)
}
