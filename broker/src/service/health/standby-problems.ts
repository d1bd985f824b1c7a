/** Finds the problems of the standby site. None of them affects reads or writes in the active site. */

import { pluralize } from '@stratalog/proto'
import { formatDuration } from '@stratalog/proto/duration'
import type { BrokerStatus, PartitionStatus, QuorumStatus } from '../../cluster/cluster-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { roleOf, standbySiteOf } from '../../metadata/sites.ts'
import { capitalize, formatBrokerIds, joinNames } from '../format-text.ts'
import { knownLag, metadataStandby, partitionStandby } from '../sites/standby-lag.ts'
import { isDown } from './partition-causes.ts'
import type { Problem, ProblemKind } from './problem.ts'

/** The alert StratalogStandbyLagging has the same threshold. */
const LAG_MAX_MS = 60_000
const LAG_EFFECT = 'A promotion would lose the records that the standby site lacks.'

export function* standbyProblems(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  quorum: QuorumStatus | null,
): Generator<Problem> {
  const site = standbySiteOf(image)
  if (site === null) return
  const members = brokers.filter(({ brokerId }) => roleOf(image, brokerId) === 'standby')
  const downIds = members.filter(isDown).map(({ brokerId }) => brokerId)
  if (downIds.length > 0) {
    const title = `${capitalize(formatBrokerIds(downIds))} of standby site ${site} cannot be reached`
    yield problem('standby-unreachable', title, LAG_EFFECT)
  }
  const active = brokers.filter(({ brokerId }) => roleOf(image, brokerId) === 'active')
  if (active.length > 0 && active.every(isDown)) {
    const title = `Standby site ${site} cannot reach the active site ${image.sites.active}`
    const text = 'That site may still accept writes. If it is lost, see "The active site is lost" in docs/runbook.md.'
    yield { ...problem('standby-unreachable', title, ''), text }
  }
  const standbys = partitions.map((status) => partitionStandby(image, status))
  const missing = standbys.filter(({ state }) => state === 'missing')
  if (missing.length > 0) {
    const title = `Standby site ${site} has no replica of ${pluralize(missing.length, 'partition')}`
    const names = missing.map(({ topic, partition }) => `${topic}-${partition}`)
    yield problem('standby-missing', title, `A promotion would lose the records of ${joinNames(names, 3)}.`)
  }
  const reachable = [...standbys, metadataStandby(image, quorum)].filter(
    ({ brokerId }) => !downIds.includes(brokerId ?? -1),
  )
  // A partition without a leader or a standby is reported as such. During a switch, the copies are reported as moves.
  const unmeasured = reachable.filter(
    ({ state, lagBytes }) => lagBytes === null && state !== 'unknown' && state !== 'missing',
  )
  if (unmeasured.length > 0 && image.sites.switch === null) {
    const names = unmeasured.map(({ topic, partition }) => `${topic}-${partition}`)
    const title = `Standby site ${site} has not confirmed its copy of ${pluralize(names.length, 'partition')}`
    yield problem('standby-lagging', title, `The lag of ${joinNames(names, 3)} is unknown. ${LAG_EFFECT}`)
  }
  const { lagMs } = knownLag(reachable)
  if (lagMs > LAG_MAX_MS) {
    yield problem('standby-lagging', `Standby site ${site} is ${formatDuration(lagMs)} behind`, LAG_EFFECT)
  }
  for (const { brokerId, report } of members) {
    if (report === null || report.problems.length === 0) continue
    const title = `Broker ${brokerId} of standby site ${site} reports ${pluralize(report.problems.length, 'problem')}`
    yield {
      ...problem('standby-broker', title, `${capitalize(joinNames(report.problems, 3)).replace(/\.$/, '')}.`),
      place: { brokerId },
    }
  }
}

function problem(kind: ProblemKind, title: string, effect: string): Problem {
  const text = `${effect} The active site is not affected.`
  return { kind, consequence: 'degraded', title, text, sinceAtMs: null, place: {}, command: 'stratalog site status' }
}
