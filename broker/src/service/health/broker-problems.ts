/**
 * Finds problems with brokers and their partitions: unreachable brokers, failed replicas, and problems that brokers
 * report themselves.
 */

import { pluralize } from '@stratalog/proto'
import { isCorrupt } from '../../cluster/broker-report.ts'
import type { BrokerStatus, UnservedReplica } from '../../cluster/cluster-types.ts'
import { rankOf } from '../../runtime/reported-problem.ts'
import { capitalize, formatBrokerIds, joinNames } from '../format-text.ts'
import { blockedMoveSentences, type Impact, isDown, type Outage, type PartitionCauses } from './partition-causes.ts'
import type { Problem } from './problem.ts'

export const PARTITION_PROBLEMS_COMMAND = 'stratalog partition list --problems'
const BROKER_LIST_COMMAND = 'stratalog broker list'
const LOWER_TOLERANCE = 'Another failure can cause an outage or lose records.'
const NO_CONTROLLER_EFFECT = 'topics, settings and cluster membership cannot be changed'

export function brokerProblems(brokers: readonly BrokerStatus[], causes: PartitionCauses): Problem[] {
  const up = brokers.filter((broker) => !isDown(broker))
  return [
    ...causes.outages.map((outage) => outageProblem(outage, unreachableSinceByBroker(brokers))),
    ...up.flatMap((broker) => replicaProblems(broker, causes.impactByBroker.get(broker.brokerId))),
    ...reportedProblems(up),
    ...unexplainedProblems(causes),
  ]
}

/** The time at which each unreachable broker became unreachable, according to the first broker that noticed. */
export function unreachableSinceByBroker(brokers: readonly BrokerStatus[]): ReadonlyMap<number, number> {
  const times = new Map<number, number>()
  for (const { report } of brokers) {
    for (const { brokerId, sinceMs } of report?.health?.lost ?? []) {
      times.set(brokerId, Math.min(sinceMs, times.get(brokerId) ?? Number.POSITIVE_INFINITY))
    }
  }
  return times
}

function outageProblem(outage: Outage, times: ReadonlyMap<number, number>): Problem {
  // `leaderless` and `lacking` are partition counts. A `lacking` partition has a leader but is under-replicated.
  const { brokerIds, leaderless, lacking, stopsController } = outage
  const knownLossTimes = brokerIds.flatMap((id) => times.get(id) ?? [])
  const subject = formatBrokerIds(brokerIds)
  const isSingular = brokerIds.length === 1
  const cause = `${subject} ${isSingular ? 'is' : 'are'} unreachable`
  const recoveryText = isSingular ? 'it is back' : 'enough of them are back'
  const underReplicatedText = `${leaderless > 0 ? 'A further ' : ''}${pluralize(lacking, 'partition')}`
  const common = {
    // The problem started when the last of these brokers was lost.
    sinceAtMs: knownLossTimes.length === brokerIds.length ? Math.max(...knownLossTimes) : null,
    place: isSingular ? { brokerId: brokerIds[0]! } : {},
    command: BROKER_LIST_COMMAND,
  }
  const sentences = [
    ...(leaderless > 0 ? [`These partitions are unavailable for reads and writes until ${recoveryText}.`] : []),
    ...(stopsController ? [`Without an active controller ${NO_CONTROLLER_EFFECT}.`] : []),
    ...(lacking > 0
      ? [
          `${underReplicatedText} ${lacking === 1 ? 'has' : 'have'} fewer replicas, but reads and writes still work.`,
          LOWER_TOLERANCE,
        ]
      : []),
  ]
  if (sentences.length === 0) sentences.push('All partitions are fully replicated.')
  const text = [...sentences, ...blockedMoveSentences(outage.blockedMoves)].join(' ')
  if (leaderless > 0) {
    const title = `${pluralize(leaderless, 'partition')} ${leaderless === 1 ? 'has' : 'have'} no leader, as ${cause}`
    return { kind: 'leaderless-partitions', consequence: 'unavailable', title, text, ...common }
  }
  if (stopsController) {
    const title = `The cluster has no active controller, as ${cause}`
    return { kind: 'no-controller', consequence: 'unavailable', title, text, ...common }
  }
  const consequence = lacking > 0 ? 'at-risk' : 'degraded'
  return { kind: 'broker-unreachable', consequence, title: capitalize(cause), text, ...common }
}

function replicaProblems({ brokerId, report }: BrokerStatus, impact: Impact | undefined): Problem[] {
  const { damagedCount = 0, damaged = [], rebuild = null } = report?.health ?? {}
  const { leaderless = 0, lacking = 0 } = impact ?? {}
  const problems: Problem[] = []
  const place = { brokerId }
  if (damagedCount > 0) {
    const [first] = damaged
    const hasLeaderlessPartitions = leaderless > 0
    const title =
      damagedCount === 1 && first !== undefined
        ? `The replica of ${first.topic}-${first.partition} on broker ${brokerId} is not served${corruptionText(damaged, 1)}`
        : `${pluralize(damagedCount, 'replica')} on broker ${brokerId} are not served${corruptionText(damaged, damagedCount)}`
    const impactText = hasLeaderlessPartitions
      ? `${pluralize(leaderless, 'partition')} cannot be written or read as a result.`
      : `Other brokers serve these partitions. ${LOWER_TOLERANCE}`
    problems.push({
      kind: 'damaged-replicas',
      consequence: hasLeaderlessPartitions ? 'unavailable' : 'at-risk',
      title,
      text: `${impactText}${first === undefined ? '' : ` ${sentenceOf(first.reason)}`}`,
      sinceAtMs: null,
      place: damagedCount === 1 && first ? { ...place, topic: first.topic, partition: first.partition } : place,
      command: PARTITION_PROBLEMS_COMMAND,
    })
  }
  if (rebuild !== null) {
    const title = `Broker ${brokerId} is rebuilding its replicas`
    const impactText = `Until it is done, ${pluralize(lacking, 'partition')} ${lacking === 1 ? 'has' : 'have'} fewer replicas.`
    const text = `${sentenceOf(rebuild)} ${impactText} ${LOWER_TOLERANCE}`
    problems.push({
      kind: 'broker',
      consequence: 'at-risk',
      title,
      text,
      sinceAtMs: null,
      place,
      command: BROKER_LIST_COMMAND,
    })
  }
  return problems
}

/**
 * Returns a title suffix that mentions corruption, or '' if no replica is corrupt. Corruption is mentioned in the title
 * because several views show only the title.
 * @param count the number of failed replicas; `listed` may contain only the first ones.
 */
function corruptionText(listed: readonly UnservedReplica[], count: number): string {
  const corrupt = listed.filter(isCorrupt)
  if (corrupt.length === 0) return ''
  if (count === 1) return ' because of corruption or data loss'
  const names = corrupt.map(({ topic, partition }) => `${topic}-${partition}`)
  return `, ${joinNames(names, 3)} because of corruption or data loss`
}

/** Other problems that brokers report, deduplicated, each with the brokers that report it. */
function reportedProblems(brokers: readonly BrokerStatus[]): Problem[] {
  const byText = new Map<string, { readonly ids: readonly number[]; readonly kind: string | undefined }>()
  for (const { brokerId, report } of brokers) {
    const health = report?.health
    for (const [index, text] of (health?.others ?? []).entries()) {
      const known = byText.get(text)
      byText.set(text, { ids: [...(known?.ids ?? []), brokerId], kind: known?.kind ?? health?.otherKinds?.[index] })
    }
  }
  return Array.from(byText, ([message, { ids, kind }]): Problem => {
    const [head = message, ...detailParts] = message.split(': ')
    const { consequence, effect, title = head, command = BROKER_LIST_COMMAND } = rankOf(kind)
    return {
      kind: 'broker',
      consequence,
      title: `${capitalize(formatBrokerIds(ids))}: ${title}`,
      text: detailParts.length === 0 ? effect : `${sentenceOf(detailParts.join(': '))} ${effect}`,
      sinceAtMs: null,
      place: ids.length === 1 ? { brokerId: ids[0]! } : {},
      command,
    }
  })
}

/** Problems with partitions or the controller that no unreachable broker or failed replica accounts for. */
function unexplainedProblems({
  unexplainedLeaderless,
  unexplainedLagging,
  hasControllerOrOutage,
}: PartitionCauses): Problem[] {
  const problems: Problem[] = []
  const common = { sinceAtMs: null, command: PARTITION_PROBLEMS_COMMAND }
  const [first] = unexplainedLeaderless
  if (first !== undefined) {
    const { topic, partition } = first
    const isSingular = unexplainedLeaderless.length === 1
    const title = isSingular
      ? `Partition ${topic}-${partition} has no leader`
      : `${pluralize(unexplainedLeaderless.length, 'partition')} have no leader`
    const text = `${isSingular ? 'It is' : 'They are'} unavailable for reads and writes. The brokers are up, so an election is in progress. If this persists, check the broker logs.`
    const place = isSingular ? { topic, partition } : {}
    problems.push({ kind: 'leaderless-partitions', consequence: 'unavailable', title, text, place, ...common })
  }
  if (!hasControllerOrOutage) {
    const title = 'The cluster has no active controller'
    const text = `Until one is elected, ${NO_CONTROLLER_EFFECT}. Records can still be written and read.`
    const command = 'stratalog cluster quorum'
    problems.push({ kind: 'no-controller', consequence: 'unavailable', title, text, place: {}, ...common, command })
  }
  for (const [brokerId, count] of unexplainedLagging) {
    const title = `${pluralize(count, 'replica')} on broker ${brokerId} ${count === 1 ? 'is' : 'are'} behind`
    const text = 'They are catching up. Their partitions can be written and read.'
    const place = { brokerId }
    problems.push({ kind: 'under-replicated-partitions', consequence: 'degraded', title, text, place, ...common })
  }
  return problems
}

function sentenceOf(text: string): string {
  return `${capitalize(text)}${/[.!?]$/.test(text) ? '' : '.'}`
}
