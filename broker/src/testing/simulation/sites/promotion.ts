/**
 * Simulates the loss of the active site, which is killed or only cut off, and the promotion of the standby site.
 *
 * The observer keeps each group's committed batches below the loss that the plan reports. Its usual checks then show
 * that every log continues a prefix of the old one, and that nothing more is lost.
 */
import type { Random } from 'raft-ts/testing'
import { isRemovedDirectory } from '../../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../../metadata/topic-name.ts'
import { raftGroupKey } from '../../../replication/raft-group-state-store.ts'
import type { RecoveryPlan } from '../../../service/recovery/cluster-recovery.ts'
import { METADATA_GROUP } from '../observed-broker.ts'
import type { Observer } from '../observer.ts'
import { RecoveryAttempts } from '../recovery-attempts.ts'
import type { SimBroker } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import type { TieringObserver } from '../tiering/tiering-observer.ts'
import { assertInvariant } from '../violation.ts'
import { otherSite } from './site-options.ts'
import type { SiteRun } from './site-run.ts'

/** Time for requests in flight to end, and for the survivors to notice the loss. */
const SETTLE_MS = 5000
const FENCING_MS_MAX = 20_000
/** Time for a site that is only cut off to upload its last records. */
const UPLOADS_MS = 10_000
/** Several times what empty controllers need to found a cluster. */
const EMPTY_RUN_MS = 8000

export class Promotion {
  readonly #cluster: SimCluster
  readonly #observer: Observer
  readonly #sites: SiteRun
  readonly #tiering: TieringObserver | null
  readonly #random: Random
  readonly #recoveredGroups = new Set<string>()
  #isPromotionPlanned = false

  constructor(cluster: SimCluster, observer: Observer, sites: SiteRun, tiering: TieringObserver | null) {
    this.#tiering = tiering
    this.#cluster = cluster
    this.#observer = observer
    this.#sites = sites
    this.#random = cluster.world.random(174)
  }

  /** Often cuts the link shortly before the fault phase ends. Call it at the start of that phase. */
  start(): void {
    const { world, options } = this.#cluster
    world.after(options.faultyMs - this.#random.pick([0, 300, 3000]), () => {
      this.#sites.stop()
      this.#sites.setLink({ isCut: true })
    })
  }

  /** Runs until the site is promoted, and the brokers of the other one are ready to rejoin with empty disks. */
  async run(): Promise<void> {
    const { world, options } = this.#cluster
    const sites = this.#sites
    const { active, switch: pending } = sites.checks.image.sites
    const promotedSite = otherSite(pending === null ? active : this.#random.pick(['A', 'B']))
    const survivors = sites.brokersIn(promotedSite)
    const lost = sites.brokersIn(otherSite(promotedSite))
    world.addTrace(null, () => `---- only site ${promotedSite} survives`)
    this.#loseSite(lost)
    await world.runFor(SETTLE_MS + (this.#tiering === null ? 0 : UPLOADS_MS))
    sites.checks.isSuspended = true
    // The ledgers must follow a site that can still upload.
    const observed = this.#tiering === null || lost[0]!.isHeldDown ? [] : [...lost]
    for (const broker of lost) if (!observed.includes(broker)) broker.exileWithReplicas()
    if (options.sites?.hasEmptyRestart && active === 'A' && pending === null && lost[0]!.isHeldDown)
      await this.#restartEmpty(lost, survivors[0]!)
    const scope = { includesControllers: true, topic: null, partitions: [], promotedSite }
    const exile = (): void => {
      for (const broker of observed.splice(0)) broker.exileWithReplicas()
    }
    const attempts = new RecoveryAttempts(this.#cluster, this.#random, survivors, scope, (plan) => {
      exile()
      this.#record(plan)
    })
    // A recovery continues from the newest manifest, and the ledgers cannot follow it beyond the end in its plan.
    if (this.#tiering !== null) this.#tiering.rejectedWriterIds = observed.map(({ id }) => id)
    await attempts.run()
    exile()
    await world.runFor(SETTLE_MS)
    if (this.#tiering !== null) this.#tiering.rejectedWriterIds = []
    if (world.violation !== null) return
    const isPromoted = this.#isPromoted(attempts, lost)
    if (isPromoted && this.#tiering !== null) this.#checkFencedByBucket(lost)
    sites.forgetLostTopics()
    sites.heal(promotedSite)
    if (isPromoted) await this.#awaitFencing(lost)
    sites.coverage.promotions += Number(isPromoted)
    for (const broker of lost) {
      broker.kill()
      broker.isHeldDown = false
      broker.replaceHost(survivors[0]!.id)
    }
  }

  /** A switch may complete without the lost site, even after a promotion was planned. Nothing is promoted then. */
  #isPromoted({ completedPlans }: RecoveryAttempts, lost: readonly SimBroker[]): boolean {
    if (this.#recoveredGroups.has(METADATA_GROUP) || completedPlans.some(({ promotion }) => promotion)) return true
    // An interrupted run may have taken effect.
    return (
      this.#isPromotionPlanned &&
      lost.some(({ disk }) => isRemovedDirectory(this.#sites.checks.image, disk.directoryId))
    )
  }

  #loseSite(lost: readonly SimBroker[]): void {
    const { network, brokers, options } = this.#cluster
    network.heal()
    network.setConditions({ ...options.link, loss: 0 })
    this.#sites.setLink({ isCut: true })
    for (const broker of this.#random.chance(0.5) ? lost : []) {
      broker.isHeldDown = true
      broker.losePower()
    }
    for (const broker of brokers.values()) {
      broker.heal()
      broker.start()
    }
  }

  /** Starts the lost site with empty disks and its usual settings. It must wait for the survivors, which have the data. */
  async #restartEmpty(lost: readonly SimBroker[], contact: SimBroker): Promise<void> {
    const { world } = this.#cluster
    const copies = lost.map(({ disk }) => disk.copy())
    this.#sites.setLink({})
    await world.run(() => contact.startingCore?.image.clusterId != null)
    for (const broker of lost) {
      broker.disk.wipe()
      broker.contactId = contact.id
      broker.isHeldDown = false
      broker.start()
    }
    await world.runFor(EMPTY_RUN_MS)
    const founder = lost.find(({ startingCore }) => startingCore?.image.clusterId != null)
    if (founder !== undefined) world.violate('founded-once', `broker ${founder.id} is part of a second cluster`)
    for (const [index, broker] of lost.entries()) {
      broker.isHeldDown = true
      broker.losePower()
      broker.disk.restore(copies[index]!)
    }
    this.#sites.setLink({ isCut: true })
    this.#sites.coverage.emptyRestarts++
  }

  /** The link is still cut, so only the bucket can tell a running broker of the promotion. */
  #checkFencedByBucket(lost: readonly SimBroker[]): void {
    const unfenced = lost.find(({ core, wasRemoved }) => core !== null && !wasRemoved)
    if (unfenced !== undefined)
      this.#cluster.world.violate('lost-brokers-fenced', `broker ${unfenced.id} ignores the fence in the bucket`)
    this.#sites.coverage.brokersFencedByBucket += lost.filter(({ wasRemoved }) => wasRemoved).length
  }

  #record({ controllers, promotion, partitions, survivorIds }: RecoveryPlan): void {
    this.#isPromotionPlanned ||= promotion !== undefined
    if (controllers !== null && !this.#recoveredGroups.has(METADATA_GROUP)) {
      this.#recoveredGroups.add(METADATA_GROUP)
      this.#observer.deletions.forgetMetadata()
      this.#observer.forgetHistory(METADATA_GROUP, true)
    }
    for (const { topic, topicId, partition, brokerId, endOffset, unconfirmedOffset, bucket } of partitions) {
      const group = raftGroupKey(topicId, partition)
      if (this.#recoveredGroups.has(group)) continue
      this.#recoveredGroups.add(group)
      for (const id of survivorIds) {
        const replica = this.#cluster.brokers.get(id)!.startingCore?.registry.get(topic, partition)
        if (replica === undefined || replica instanceof Error || replica.problem() !== null) continue
        assertInvariant(
          replica.committedEnd <= endOffset,
          'recovery-uses-best-replica',
          () => `the plan keeps ${group} up to ${endOffset}, but broker ${id} has it up to ${replica.committedEnd}`,
        )
      }
      if (this.#observer.deletions.highWatermarkOf(group) > endOffset) this.#sites.coverage.truncatedLogs++
      const model = isInternalTopic(topic) ? undefined : this.#tiering?.partitionOf(group)
      const uploadedEnd = model?.current?.manifest.endOffset ?? 0
      assertInvariant(
        uploadedEnd <= endOffset,
        'recovery-uses-best-replica',
        () => `the plan keeps ${group} up to ${endOffset}, but the bucket has it up to ${uploadedEnd}`,
      )
      const keptEnd = Math.min(endOffset, bucket?.isSource ? uploadedEnd : this.#committedEnd(brokerId, group))
      const promisedEnd = unconfirmedOffset ?? endOffset
      assertInvariant(
        keptEnd >= promisedEnd,
        'recovery-keeps-promise',
        () => `the plan promises ${group} up to ${promisedEnd}, but its committed prefix ends at ${keptEnd}`,
      )
      if (model === undefined) {
        this.#observer.truncateHistory(group, keptEnd)
        continue
      }
      const kept = model.ledger.batches.filter(({ end }) => end <= keptEnd)
      this.#observer.forgetHistory(group, false)
      this.#tiering!.goBack(model, kept, endOffset, bucket?.isSource ? 'forgets-producers' : 'keeps-producers')
      this.#sites.coverage.logsFromBucket += Number(bucket?.isSource === true)
    }
  }

  /** The end of the last committed batch in a broker's files. */
  #committedEnd(brokerId: number, group: string): number {
    const ledger = this.#observer.compactedLedgerOf(group) ?? this.#observer.ledgerOf(group)
    const log = this.#observer.contentOf(this.#cluster.brokers.get(brokerId)!, group)
    return log?.batches.findLast((batch) => ledger.has(batch))?.end ?? log?.start ?? 0
  }

  async #awaitFencing(lost: readonly SimBroker[]): Promise<void> {
    const { world } = this.#cluster
    const runningCount = lost.filter(({ core }) => core !== null).length
    for (const broker of lost) {
      broker.isHeldDown = false
      broker.start()
    }
    const deadlineMs = world.now + FENCING_MS_MAX
    await world.run(() => {
      for (const broker of lost) broker.isHeldDown = broker.wasRemoved
      const unfenced = lost.find(({ wasRemoved }) => !wasRemoved)
      if (unfenced !== undefined && world.now > deadlineMs)
        world.violate('lost-brokers-fenced', `broker ${unfenced.id} of the lost site does not stop`)
      return unfenced === undefined
    })
    this.#sites.coverage.fencedRunningBrokers += runningCount
  }
}
