/** Runs controller commands against a metadata image, without brokers. */

import assert from 'node:assert/strict'
import { StratalogError } from '@stratalog/proto'
import { surveyOf } from '../cluster/balance-survey.ts'
import type { BrokerReport, BrokerStatus, PartitionStatus } from '../cluster/cluster-types.ts'
import { NO_PROBLEMS } from '../cluster/cluster-types.ts'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import type { BrokerProfile } from '../config/shared-settings.ts'
import { DEFAULT_PROFILE } from '../config/shared-settings.ts'
import type { BrokerRegistration, Command, DecisionContext } from '../controller/commands.ts'
import { decideOnce } from '../controller/decide.ts'
import type { Observations, Plan, Reports } from '../controller/planner/plan.ts'
import { planCluster } from '../controller/planner/planner.ts'
import { replay } from '../metadata/apply-records.ts'
import { decodeMetadataRecord, encodeMetadataRecord } from '../metadata/metadata-codec.ts'
import { EMPTY_IMAGE, type MetadataImage, NO_INTENT, type TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'

type RecordType = MetadataRecord['type']

export class DecisionCluster {
  image: MetadataImage = EMPTY_IMAGE
  readonly downIds: Set<number> = new Set()
  /** The brokers whose standbys have not caught up. */
  readonly laggingIds: Set<number> = new Set()
  readonly fullIds: Set<number> = new Set()
  #serial = 0
  readonly #context: DecisionContext = {
    isBrokerUp: ({ brokerId }) => !this.downIds.has(brokerId),
    isRegisteredProcessUp: () => false,
    hasDiskSpace: (brokerId) => !this.fullIds.has(brokerId),
    hasLeader: () => true,
    hasLostStorage: () => false,
    featureLevelMaxOf: () => FEATURE_LEVEL_MAX,
    grownTopicIds: [],
    newTopicId: () => (++this.#serial).toString(16).padStart(32, '0'),
  }

  /** @param hosts the peer host of brokers 1, 2, 3 and so on. Broker 1 is the only controller. */
  constructor(hosts: readonly string[]) {
    this.run({
      type: 'found-cluster',
      clusterId: 'c',
      controllers: [{ brokerId: 1, generation: 0 }],
      featureLevel: FEATURE_LEVEL_MAX,
    })
    for (const [index, peerHost] of hosts.entries()) this.register(index + 1, { peerHost })
  }

  /**
   * Applies the command's records as decoded from the log. Throws if the command is rejected.
   * @returns the types of the records, without the one that marks the command as executed.
   */
  run(command: Command): RecordType[] {
    const decision = decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
    if (decision instanceof StratalogError) throw decision
    const records = decision.records.map((record) => decodeMetadataRecord(encodeMetadataRecord(record), 'a record'))
    this.image = replay(this.image, records)
    return records.map(({ type }) => type).filter((type) => type !== 'command-executed')
  }

  register(brokerId: number, changes: Partial<BrokerRegistration> = {}): RecordType[] {
    const addresses = { host: 'clients', port: 9400, peerHost: `host-${brokerId}`, peerPort: 9500 }
    const identity = { brokerId, clusterId: 'c', rack: '', directoryId: `d${brokerId}`, runs: ['first'] }
    const registration = { ...addresses, ...identity, ...changes }
    return this.run({ type: 'register-broker', registration, featureLevelMax: FEATURE_LEVEL_MAX })
  }

  configure(brokerId: number, changes: Partial<BrokerProfile> = {}): RecordType[] {
    return this.run({ type: 'configure-broker', brokerId, profile: { ...DEFAULT_PROFILE, ...changes } })
  }

  /** Plans with fresh reports. By default, the metadata log has the controllers as its voters. */
  plan(observations: Observations = {}): Plan {
    const { image } = this
    const statuses = { brokers: this.brokerStatuses(), partitions: this.partitionStatuses() }
    const reports: Reports = {
      activeSite: surveyOf({ image, ...statuses, abandonedBrokerId: null }),
      hasCaughtUp: (_topicId, _partition, { brokerId }) => !this.laggingIds.has(brokerId),
    }
    return planCluster(image, this.#context, { quorum: image.controllers, reports, ...observations })
  }

  /** Takes the planner's next steps. Returns the types of their records. */
  reconcile(observations: Observations = {}): RecordType[] {
    return this.run({ type: 'reconcile', plan: () => this.plan(observations).records })
  }

  /** Completes all moves and takes all steps, until there are none. */
  converge(): void {
    for (let count = 0; ; count++) {
      assert.ok(count < 1000, 'the steps must end')
      for (const name of this.image.topicsByName.keys()) this.completeMoves(name)
      if (this.reconcile().length === 0) return
    }
  }

  /** Makes the metadata look as an earlier release left it. */
  rewindTo(featureLevel: number): void {
    this.image = { ...this.image, featureLevel, intent: NO_INTENT }
  }

  brokerStatuses(reportOf: (brokerId: number) => Partial<BrokerReport> = () => ({})): BrokerStatus[] {
    const counts = { pid: 1, startedAtMs: 0, leaderCount: 0, replicaCount: 0, logBytes: 0 }
    return Array.from(this.image.brokers.values(), ({ brokerId, isDrained, isDecommissioning }) => {
      const isUp = !this.downIds.has(brokerId)
      const report = isUp
        ? {
            ...counts,
            isStopping: false,
            version: '',
            problems: [],
            notices: [],
            health: NO_PROBLEMS,
            ...reportOf(brokerId),
          }
        : null
      return { brokerId, isUp, isDrained, isDecommissioning, featureLevelMax: isUp ? FEATURE_LEVEL_MAX : null, report }
    })
  }

  /** Every partition has a leader and no problems. */
  partitionStatuses(logBytes = 0): PartitionStatus[] {
    const log = {
      logStartOffset: 0,
      highWatermark: 0,
      visibleEnd: 0,
      logBytes,
      segmentCount: 1,
      readableFrom: 0,
      recordCount: 0,
      writtenBytesPerSecond: 0,
    }
    return [...this.image.topicsById.values()].flatMap(({ name: topic, topicId, partitions }) =>
      partitions.map(({ partition, replicas }) => {
        const leader = { leaderId: replicas[0]!.brokerId, leaderEpoch: 1 }
        return { topic, topicId, partition, ...leader, replicas: [], target: null, problems: [], log }
      }),
    )
  }

  /** @returns the topic id. */
  create(name: string, partitionCount: number, replicationFactor: number | null): string {
    this.run({ type: 'create-topic', name, partitionCount, replicationFactor, configs: {} })
    return this.topic(name).topicId
  }

  /** @returns the topic id. */
  createOn(name: string, assignments: readonly (readonly number[])[]): string {
    const counts = { partitionCount: assignments.length, replicationFactor: assignments[0]!.length }
    this.run({ type: 'create-topic', name, ...counts, configs: { 'retention.ms': '1234' }, assignments })
    return this.topic(name).topicId
  }

  topic(name: string): TopicImage {
    return this.image.topicsByName.get(name) ?? assert.fail(`there is no topic ${name}`)
  }

  /** The brokers of each partition once its move is complete. */
  brokerIdsOf(name: string): number[][] {
    return this.topic(name).partitions.map(({ replicas, target }) =>
      (target ?? replicas).map(({ brokerId }) => brokerId),
    )
  }

  completeMoves(name: string): void {
    const { topicId, partitions } = this.topic(name)
    for (const { partition, target } of partitions) {
      if (target !== null) this.run({ type: 'complete-reassignment', topicId, partition, target })
    }
  }
}
