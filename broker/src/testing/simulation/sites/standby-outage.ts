/** Takes the standby site away from a healthy cluster, and checks that writes and retention do not wait for it. */
import { isInternalTopic } from '../../../metadata/topic-name.ts'
import type { Clients } from '../clients.ts'
import { COMPACTED_TOPIC } from '../compacted-ledger.ts'
import { groupOf } from '../observer.ts'
import type { SimBroker } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { assertInvariant } from '../violation.ts'
import type { SiteRun } from './site-run.ts'

const WRITING_MS = 3000
const WRITE_EVERY_MS = 150
/** Allows for a leader transfer and a client's backoff, but is less than the time in which an outage is detected. */
const ACKNOWLEDGEMENT_MS_MAX = 900
const RETENTION_MS_MAX = 2500

export async function runStandbyOutage(cluster: SimCluster, clients: Clients, sites: SiteRun): Promise<void> {
  const { world } = cluster
  const standbys = sites.brokersIn(sites.standbySite)
  const kind = world.random(173).pick(['cut', 'slow', 'paused'])
  world.addTrace(null, () => `---- the standby site is ${kind}`)
  if (kind === 'paused') for (const { process } of standbys) process?.pause()
  else sites.setLink(kind === 'cut' ? { isCut: true } : { delayMs: 600, bytesPerSecond: 200 })
  clients.avoidedSite = sites.standbySite
  for (const endMs = world.now + WRITING_MS; world.now < endMs && world.violation === null;) {
    const sentAtMs = world.now
    clients.produceToAllPartitions()
    await world.run(() => world.now >= sentAtMs + (clients.pendingCount > 0 ? ACKNOWLEDGEMENT_MS_MAX : WRITE_EVERY_MS))
    if (clients.pendingCount > 0)
      world.violate('standby-never-delays', `a write takes more than ${ACKNOWLEDGEMENT_MS_MAX} ms`)
  }
  // A change of the leader may still append a batch, which the next retention check need not have seen.
  const segments = cluster.running().flatMap((broker) => (standbys.includes(broker) ? [] : expirableSegments(broker)))
  const checkAtMs = world.now + RETENTION_MS_MAX
  await world.run(() => world.now >= checkAtMs)
  for (const segment of segments) world.check(() => checkDeleted(segment))
  sites.setLink({})
  for (const broker of standbys) broker.heal()
  clients.avoidedSite = null
  sites.coverage.standbyOutages++
}

interface ExpirableSegment {
  readonly broker: SimBroker
  readonly directory: string
  readonly name: string
  readonly followingBytes: number
}

/** Returns the broker's segments that are followed by at least `retention.bytes`. */
function expirableSegments(broker: SimBroker): ExpirableSegment[] {
  const { retentionBytes } = broker.cluster.options.sites!
  const { fileSystem } = broker.disk
  const segments: ExpirableSegment[] = []
  for (const partition of broker.core?.registry.all() ?? []) {
    if (retentionBytes < 0 || isInternalTopic(partition.topic) || partition.topic === COMPACTED_TOPIC) continue
    const directory = broker.directoryOf(groupOf(partition))!
    let followingBytes = 0
    for (const name of fileSystem.namesIn(directory).toReversed()) {
      if (!name.endsWith('.log')) continue
      if (followingBytes >= retentionBytes) segments.push({ broker, directory, name, followingBytes })
      followingBytes += fileSystem.contentOf(`${directory}/${name}`).length
    }
  }
  return segments
}

function checkDeleted({ broker, directory, name, followingBytes }: ExpirableSegment): void {
  assertInvariant(
    !broker.disk.fileSystem.namesIn(directory).includes(name),
    'standby-never-delays',
    () => `broker ${broker.id} keeps ${directory}/${name}, although ${followingBytes} bytes follow it`,
  )
}
