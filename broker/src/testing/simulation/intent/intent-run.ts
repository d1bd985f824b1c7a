/**
 * The part of a simulation that concerns the desired state. Brokers start late and with differing files, and commands
 * arrive during the faults. Afterwards the cluster must be as the model says, and stay so.
 */

import type { FailureTolerance } from '@stratalog/proto/http-api'
import type { Random } from 'raft-ts/testing'
import { nullOnError } from '../../../cluster/leader-requests.ts'
import { FEATURE_LEVEL_MAX } from '../../../config/feature-levels.ts'
import type { MetadataImage, TopicImage } from '../../../metadata/metadata-image.ts'
import { brokerIdsOf } from '../../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../../metadata/metadata-topic.ts'
import { raftGroupKey } from '../../../replication/raft-group-state-store.ts'
import type { ReplicaId } from '../../../replication/raft-ids.ts'
import { brokerOfNode } from '../../../replication/raft-ids.ts'
import { intentProblems } from '../../../service/health/intent-problems.ts'
import type { Problem } from '../../../service/health/problem.ts'
import { toleranceOf } from '../../../service/health/tolerance.ts'
import type { Observer } from '../observer.ts'
import type { Operator } from '../operator.ts'
import type { SimBroker } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { IntentCommands, isAssignment } from './intent-commands.ts'
import type { Dimension } from './intent-model.ts'
import { IntentModel } from './intent-model.ts'
import type { IntentSimOptions } from './intent-options.ts'
import { IntentCoverage } from './intent-options.ts'

const COMMAND_EVERY_MS = 900
const SAMPLE_EVERY_MS = 200
const HEALTH_EVERY_MS = 1000
/** A report may rest on knowledge of this age, such as that of a deposed leader or of a link without power. */
const REPORT_LAG_MS = 6000
/** Longer than the planner pauses between two attempts while nothing is blocked. */
const QUIET_MS = 4000
const DIMENSIONS: readonly Dimension[] = ['zones', 'hosts', 'brokers']

/** The voters of each Raft group, and the brokers that were running. */
interface Sample {
  readonly atMs: number
  readonly liveIds: readonly number[]
  readonly memberships: ReadonlyMap<string, readonly (readonly number[])[]>
}

export class IntentRun {
  readonly coverage: IntentCoverage = new IntentCoverage()
  readonly #cluster: SimCluster
  readonly #observer: Observer
  readonly #operator: Operator
  readonly #commands: IntentCommands
  readonly #model: IntentModel
  readonly #random: Random
  readonly #samples: Sample[] = []
  #lastChange = { assignment: '', atMs: 0 }

  /** Must be called before the brokers start. */
  constructor(cluster: SimCluster, observer: Observer, operator: Operator, options: IntentSimOptions) {
    this.#cluster = cluster
    this.#observer = observer
    this.#operator = operator
    this.#commands = new IntentCommands(cluster, operator, this.coverage)
    this.#model = new IntentModel(options)
    this.#random = cluster.world.random(182)
    for (const broker of cluster.brokers.values()) {
      if (broker.id > options.founderCount && options.founderCount === 1) broker.joinId = 1
      broker.isHeldDown = true
      cluster.world.after(options.brokers[broker.id - 1]!.startsAtMs, () => {
        broker.isHeldDown = false
        broker.start()
      })
    }
  }

  start(): void {
    this.#repeat(SAMPLE_EVERY_MS, () => this.#sample())
    this.#repeat(HEALTH_EVERY_MS, () => this.#askHealth(() => undefined))
    this.#repeat(COMMAND_EVERY_MS, () => this.#cluster.isHealed || this.#commands.sendRandom())
  }

  /** Describes how the newest metadata differs from the model; null if it does not, and has been at rest for a while. */
  problem(): string | null {
    const image = this.#image
    if (this.#commands.isWaiting) return 'a command is in flight'
    if (image.featureLevel !== FEATURE_LEVEL_MAX) return `the feature level is ${image.featureLevel}`
    const memberIds = brokerIdsOf([...image.brokers.values()].filter(({ site = null }) => site === image.sites.active))
    const controllerIds = brokerIdsOf(image.controllers)
    const ofControllers = this.#commands.controllerCounts.map((count) =>
      this.#model.controllerProblem(controllerIds, count, memberIds),
    )
    if (!ofControllers.includes(null)) return `the controllers ${ofControllers[0]}`
    const mayAbandon = this.#cluster.options.balance.lostBrokerMs > 0
    for (const { name, partitions } of image.topicsById.values()) {
      for (const { partition, replicas, placement } of partitions) {
        const isManual = this.#commands.manualTopics.has(name) && placement !== 'spread'
        const problems = (this.#commands.wishes.get(name) ?? [null]).map((wish) =>
          // The replicas on a broker that was down for long have been re-created elsewhere.
          mayAbandon && isAssignment(wish) && wish.length === replicas.length
            ? null
            : this.#model.partitionProblem(name, brokerIdsOf(replicas), wish, memberIds, isManual),
        )
        if (!problems.includes(null)) return `${name}-${partition} ${problems[0]}`
      }
    }
    return this.#cluster.world.now < this.#lastChange.atMs + QUIET_MS ? 'the moves have not stopped' : null
  }

  /** Checks that the converged cluster has kept all records and reports exactly what it tolerates. */
  async checkAtRest(): Promise<FailureTolerance | null> {
    const { world, brokers } = this.#cluster
    const { topicsById } = this.#image
    for (const broker of brokers.values()) {
      const trimmed = [...broker.partitions()].find(
        (each) => each.topic.startsWith('topic-') && each.bounds().logStartOffset > 0,
      )
      if (trimmed !== undefined)
        world.violate('one-configuration', `broker ${broker.id} has deleted records of ${trimmed.topic}`)
    }
    const actual = this.#toleranceSince(world.now - SAMPLE_EVERY_MS, [...topicsById.values()], 'brokers')
    let claimed = await this.#healthAtRest()
    // A report errs on the low side while a leadership returns to the preferred leader.
    for (let count = 0; count < 3 && claimed !== null && claimed.brokers < actual; count++) {
      await world.runFor(HEALTH_EVERY_MS)
      claimed = await this.#healthAtRest()
    }
    if (claimed !== null && claimed.brokers !== actual)
      world.violate('health-is-true', `it claims ${claimed.brokers} of ${actual} broker failures`)
    return claimed
  }

  async #healthAtRest(): Promise<FailureTolerance | null> {
    const { world } = this.#cluster
    let claimed: FailureTolerance | null = null
    this.#askHealth((tolerance, problems) => {
      claimed = tolerance
      if (problems.length > 0) world.violate('health-is-true', `the converged cluster reports: ${problems[0]!.title}`)
    })
    await world.run(() => claimed !== null)
    return claimed
  }

  /** Chooses as many zones, hosts or brokers as the cluster claims to tolerate, and returns their brokers. */
  victims(tolerance: FailureTolerance): SimBroker[] {
    const dimension = DIMENSIONS.find((each) => (tolerance[each] ?? 0) > 0)
    if (dimension === undefined) return []
    this.coverage.toleratedFailures++
    const voters = this.#cluster.members().filter(({ site = null }) => site === this.#image.sites.active)
    const domains = this.#random.shuffled([...new Set(voters.map(({ id }) => this.#model.domainOf(id, dimension)))])
    const failed = domains.slice(0, tolerance[dimension]!)
    return voters.filter(({ id }) => failed.includes(this.#model.domainOf(id, dimension)))
  }

  get #image(): MetadataImage {
    return this.#observer.deletions.newestImage!
  }

  #repeat(intervalMs: number, run: () => void): void {
    this.#cluster.world.after(intervalMs, () => {
      this.#repeat(intervalMs, run)
      run()
    })
  }

  #sample(): void {
    const { leavingId } = this.#commands
    const leaving = this.#cluster.brokers.get(leavingId ?? -1)
    if (leaving?.isRetired === false && !this.#image.brokers.has(leaving.id)) {
      leaving.isRetired = true
      leaving.kill()
      this.coverage.decommissions++
    }
    const { controllers, topicsById } = this.#image
    const partitions = [...topicsById.keys()].sort().flatMap((id) => topicsById.get(id)!.partitions)
    const assignment = JSON.stringify([
      controllers,
      partitions.map(({ replicas, target, standbys }) => [replicas, target, standbys]),
    ])
    if (assignment !== this.#lastChange.assignment) this.#lastChange = { assignment, atMs: this.#cluster.world.now }
    const memberships = new Map<string, number[][]>()
    for (const [group, { voters, votersOutgoing }] of this.#observer.deletions.memberships()) {
      const sets = [voters, votersOutgoing].filter((nodes) => nodes.length > 0)
      memberships.set(
        group,
        sets.map((nodes) => nodes.map(brokerOfNode)),
      )
    }
    const group = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)
    const previous = this.#samples.at(-1)?.memberships.get(group)
    if (previous !== undefined && String(previous) !== String(memberships.get(group))) this.coverage.controllerChanges++
    this.#samples.push({
      atMs: this.#cluster.world.now,
      liveIds: this.#cluster.running().map(({ id }) => id),
      memberships,
    })
  }

  /** Asks a random broker, and compares its claims with the model. */
  #askHealth(onReport: (tolerance: FailureTolerance, problems: readonly Problem[]) => void): void {
    const { world } = this.#cluster
    const sinceMs = world.now - REPORT_LAG_MS
    this.#operator.sendCommand(async (core) => {
      const { status } = core
      const topics = [...core.image.topicsById.values()]
      const reports = await Promise.all([
        status.brokerStatuses(),
        status.partitionStatuses(),
        nullOnError(status.quorum()),
      ])
      const tolerance = toleranceOf(core.image, ...reports)
      this.#sample()
      if (tolerance.brokers > 0) this.coverage.toleranceClaims++
      for (const dimension of DIMENSIONS) {
        const claimed = tolerance[dimension] ?? 0
        if (claimed > 0 && claimed > this.#toleranceSince(sinceMs, topics, dimension))
          world.violate('health-is-true', `the cluster claims to tolerate the failure of ${claimed} ${dimension}`)
      }
      onReport(tolerance, intentProblems(core.image, ...reports))
    })
  }

  /** The tolerance of the weakest Raft group of the metadata and the topics, each at its best since that time. */
  #toleranceSince(sinceMs: number, topics: readonly TopicImage[], dimension: Dimension): number {
    const samples = this.#samples.filter(({ atMs }) => atMs >= sinceMs)
    // A group that has committed nothing yet has its initial voters.
    const bestOf = (group: string, initialVoters: readonly ReplicaId[]): number => {
      const byText = new Map<string, number>()
      for (const { memberships, liveIds } of samples) {
        const sets = memberships.get(group) ?? [brokerIdsOf(initialVoters)]
        const text = `${sets.join('|')} ${liveIds}`
        if (!byText.has(text)) byText.set(text, this.#model.tolerance(sets, liveIds, dimension))
      }
      return Math.max(...byText.values())
    }
    const ofPartitions = topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ partition, replicas }) => bestOf(raftGroupKey(topicId, partition), replicas)),
    )
    return Math.min(bestOf(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION), []), ...ofPartitions)
  }
}
