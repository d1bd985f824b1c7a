/**
 * Finds this broker's replicas that lack records at the start of their log which other replicas retain. Raft compares
 * only the ends of logs, so such a replica looks caught up. A release before 0.4.0 leaves one if its clock is ahead.
 *
 * Each log start is checked once per leader epoch: a follower's by its leader, and a leader's by its followers. A short
 * leader transfers its leadership. A short follower is rebuilt as soon as the partition can spare it, and is reported
 * and not caught up until then.
 */
import { joinFirst, StratalogError } from '@stratalog/proto'
import { isInternalTopic } from '../metadata/topic-name.ts'
import type { LogStart, LogStartVerdict } from '../partition/log-start-check.ts'
import type { Partition } from '../partition/partition.ts'
import { brokerOfNode, nodeOfReplica } from '../replication/raft-ids.ts'
import { LoopSlices } from '../runtime/loop-slices.ts'
import { type ReportedProblem, reported } from '../runtime/reported-problem.ts'
import type { BrokerContext } from './broker-context.ts'
import { nullOnError } from './leader-requests.ts'
import { CHECK_LOG_STARTS, type LogStartQuery } from './peer-requests.ts'
import { partitionImageOf } from './replica-reconciler.ts'

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger' | 'registry' | 'requests'>

interface Check {
  /** Identifies what is checked: the log start, the settings and the leader epoch. */
  readonly subject: string
  readonly start: LogStart
  /** The replicas that have not accepted the log start yet. */
  readonly pendingNodes: Set<number>
}

const INTERVAL_MS = 2000
/** After a rebuild has been requested, the metadata gets this long to show it. */
const REBUILD_PAUSE_MS = 30_000
/** With fewer voters, the others are no majority without the replica that is rebuilt. */
const REBUILD_VOTERS_MIN = 3

export class ShortReplicas {
  readonly #context: Context
  readonly #checks = new WeakMap<Partition, Check>()
  readonly #short = new WeakSet<Partition>()
  /** Monotonic times. */
  readonly #rebuildRequestedAtMs = new WeakMap<Partition, number>()
  /** The brokers to which a request is in flight. */
  readonly #busyBrokerIds = new Set<number>()

  constructor(context: Context) {
    this.#context = context
    context.requests.serve(CHECK_LOG_STARTS, async (queries) => {
      const verdicts: LogStartVerdict[] = []
      for (const query of queries) verdicts.push((await nullOnError(this.#judge(query))) ?? 'unknown')
      return verdicts
    })
  }

  /** @returns a function that stops the checks. */
  start(onFatal: (error: unknown) => void): () => void {
    return this.#context.clock.every(INTERVAL_MS, () => void this.#checkAll().catch(onFatal))
  }

  problems(): readonly ReportedProblem[] {
    const short = [...this.#context.registry.all()].filter((replica) => this.#short.has(replica))
    if (short.length === 0) return []
    const names = joinFirst(
      short.map(({ topic, partition }) => `${topic}-${partition}`),
      1,
    )
    const remedy =
      'it is rebuilt if there are at least three replicas and all are up; otherwise move it to another broker'
    return reported('replicas-lacking', `its replica of ${names} lacks records that others retain: ${remedy}`)
  }

  async #checkAll(): Promise<void> {
    const byBroker = new Map<number, { replica: Partition; check: Check; node: number }[]>()
    const slices = new LoopSlices()
    for (const replica of this.#context.registry.all()) {
      const turn = slices.take()
      if (turn !== null) await turn
      const check = this.#currentCheck(replica)
      if (check === null) continue
      if (check.pendingNodes.size === 0) this.#short.delete(replica)
      for (const node of check.pendingNodes) byBroker.getOrInsert(brokerOfNode(node), []).push({ replica, check, node })
    }
    const requests = [...byBroker].map(async ([brokerId, entries]) => {
      if (this.#busyBrokerIds.has(brokerId)) return
      this.#busyBrokerIds.add(brokerId)
      const queries = entries.map(({ replica: { topicId, partition }, check }) => {
        return { topicId: topicId.toString('hex'), partition, ...check.start }
      })
      const verdicts = await nullOnError(this.#context.requests.send(brokerId, CHECK_LOG_STARTS, queries))
      this.#busyBrokerIds.delete(brokerId)
      for (const [index, { replica, check, node }] of entries.entries()) {
        if (verdicts?.[index] === 'justified') check.pendingNodes.delete(node)
        else if (verdicts?.[index] === 'too-late') this.#onTooLate(replica, check, node)
      }
    })
    await Promise.all(requests)
  }

  /** Null while there is nothing to check, or no leader. */
  #currentCheck(replica: Partition): Check | null {
    const start = isInternalTopic(replica.topic) ? null : replica.logStart.own()
    if (start === null) {
      this.#short.delete(replica)
      return null
    }
    const others = replica.members().voters.filter((node) => node !== start.nodeId)
    const judges = others.filter((node) => replica.isServing || brokerOfNode(node) === replica.inspection.leaderId)
    if (judges.length === 0 && others.length > 0) return null
    const { leaderEpoch } = replica.bounds()
    const subject = [start.offset, start.retentionMs, start.retentionBytes, leaderEpoch, ...judges].join()
    const known = this.#checks.get(replica)
    if (known?.subject === subject) return known
    const check = { subject, start, pendingNodes: new Set(judges) }
    this.#checks.set(replica, check)
    return check
  }

  #onTooLate(replica: Partition, { start }: Check, node: number): void {
    const { topic, partition } = replica
    if (!this.#short.has(replica)) {
      const fields = { topic, partition, logStartOffset: start.offset, retainedBy: brokerOfNode(node) }
      this.#context.logger.error(fields, 'this replica lacks records that another replica retains')
    }
    this.#short.add(replica)
    if (replica.isServing) replica.transferLeadership(node)
  }

  async #judge({ topicId, partition, ...start }: LogStartQuery): Promise<LogStartVerdict> {
    const { image, registry } = this.#context
    const topic = image().topicsById.get(topicId)
    const replica = topic === undefined ? null : registry.get(topic.name, partition)
    if (replica === null || replica instanceof StratalogError) return 'unknown'
    const verdict = await replica.logStart.judge(start)
    if (verdict === 'too-late' && this.#canSpare(replica, start.nodeId)) {
      this.#rebuildRequestedAtMs.set(replica, this.#context.clock.monotonicMs())
      replica.reportLost(start.nodeId, `its log starts at ${start.offset}, and the leader retains earlier records`)
    }
    return verdict
  }

  /** Whether this broker leads the partition, all other voters are up to date, and no replica is moving or rebuilt. */
  #canSpare(replica: Partition, nodeId: number): boolean {
    const { clock, image } = this.#context
    const requestedAtMs = this.#rebuildRequestedAtMs.get(replica) ?? Number.NEGATIVE_INFINITY
    const assigned = partitionImageOf(image(), replica)
    if (!replica.isServing || assigned?.target !== null) return false
    const { voters, votersOutgoing } = replica.members()
    const states = replica.replicaStates()
    const isStandby = states.some((each) => each.nodeId === nodeId && each.isStandby === true)
    return (
      clock.monotonicMs() - requestedAtMs >= REBUILD_PAUSE_MS &&
      (isStandby || (voters.length >= REBUILD_VOTERS_MIN && voters.includes(nodeId))) &&
      votersOutgoing.length === 0 &&
      assigned.replicas.every((each) => voters.includes(nodeOfReplica(each))) &&
      states
        .filter((each) => each.isStandby !== true)
        .every((each) => each.isLive && (each.isCaughtUp || replica.logStart.lacksRecords(each.nodeId)))
    )
  }
}
