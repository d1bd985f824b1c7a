/**
 * Drives the Membership state machine with a clock and a network. Heartbeats run on their own timer, independently of
 * the application. Effects are forwarded in order.
 *
 * When a new heartbeat supersedes one in flight, the old call is cancelled, because the coordinator may be holding it
 * as a long poll.
 */
import { randomUUID } from 'node:crypto'
import { afterPendingIo, type Client, CloseTimer, isStratalogError, StratalogError } from '@stratalog/client'
import { fromErrorDetail, GroupsService, type stratalog } from '@stratalog/proto'
import type { Heartbeat, HeartbeatResponse, MemberEffect, MemberPartition } from './member-effects.ts'
import { Membership } from './membership.ts'
import type { ResolvedSubscribeOptions } from './subscribe-options.ts'

/** Timeout of a leave request. If it fails, the coordinator removes the member when its session times out. */
const LEAVE_TIMEOUT_MS = 1_000
const HEARTBEAT_TIMEOUT_MIN_MS = 10_000
/**
 * Fraction of the timeout for which the coordinator may hold a heartbeat. The rest is for the coordinator lookup and
 * the network.
 */
const LONG_POLL_FRACTION = 0.5

export class MemberDriver {
  readonly client: Client
  readonly group: string
  readonly memberId: string = randomUUID()
  readonly #membership: Membership
  readonly #options: ResolvedSubscribeOptions
  readonly #onEffect: (effect: Exclude<MemberEffect, { readonly kind: 'send' }>) => void
  readonly #getStalls: () => stratalog.v1.MemberStall.$Properties[]
  readonly #pendingEffects: MemberEffect[] = []
  #isDraining = false
  #isStopped = false
  #timer: NodeJS.Timeout | undefined
  #inFlight: AbortController | null = null
  /** The error of the last heartbeat; null after a successful one. */
  lastError: StratalogError | null = null
  #failingSinceMs: number | null = null
  #closing: CloseTimer | null = null

  /**
   * @param onEffect receives every effect except `send`, which is handled here.
   * @param stalls returns the records whose processing is slow, for DescribeGroup.
   */
  constructor(
    client: Client,
    options: ResolvedSubscribeOptions,
    onEffect: (effect: Exclude<MemberEffect, { readonly kind: 'send' }>) => void,
    stalls: () => stratalog.v1.MemberStall.$Properties[],
  ) {
    const { group, instanceId, sessionTimeoutMs, rebalanceTimeoutMs } = options
    this.client = client
    this.group = group
    this.#options = options
    this.#onEffect = onEffect
    this.#getStalls = stalls
    this.#membership = new Membership({
      isStatic: instanceId !== '',
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      random: Math.random,
    })
  }

  /** The member epoch in the coordinator's last response; 0 while it is not a member. */
  get memberEpoch(): number {
    return this.#membership.memberEpoch
  }

  isOwned(partition: MemberPartition): boolean {
    return this.#membership.isOwned(partition)
  }

  /** Sends a heartbeat immediately, because the coordinator and this member seem to disagree about its partitions. */
  heartbeatNow(): void {
    this.dispatch((membership, nowMs) => membership.heartbeatNow(nowMs))
  }

  /** Passes an event and the current time to the state machine, and executes the resulting effects. */
  dispatch(event: (membership: Membership, nowMs: number) => MemberEffect[]): void {
    if (this.#isStopped) return
    this.#pendingEffects.push(...event(this.#membership, performance.now()))
    if (this.#isDraining) return
    this.#isDraining = true
    try {
      for (let effect = this.#pendingEffects.shift(); effect !== undefined; effect = this.#pendingEffects.shift()) {
        if (effect.kind === 'send') this.#send(effect.heartbeat)
        else this.#onEffect(effect)
      }
    } finally {
      this.#isDraining = false
    }
    if (!this.#isStopped) this.#scheduleTick()
  }

  /**
   * Releases all partitions and leaves the group.
   * @param timeoutMs undefined = the default. A later call may shorten it.
   */
  close(timeoutMs: number | undefined): void {
    if (this.#closing !== null) {
      this.#closing.shorten(timeoutMs)
      return
    }
    const joinInFlight = this.#membership.isMember ? null : this.#inFlight
    this.#closing = new CloseTimer(timeoutMs, {
      silentMs: () => this.#unresponsiveMs(),
      onOver: () => this.#onCloseTimeout(),
    })
    this.dispatch((membership, nowMs) => membership.close(nowMs, Number.POSITIVE_INFINITY))
    // A join without a response must not delay the close.
    if (joinInFlight !== null && !this.#membership.isDone)
      setTimeout(() => joinInFlight.abort(), LEAVE_TIMEOUT_MS).unref()
  }

  /** Returns the time by which a revocation that began at `startMs` should be complete. */
  revocationEndMs(startMs: number): number {
    return Math.min(startMs + this.#membership.revocationMs, this.#closing?.endMs ?? Number.POSITIVE_INFINITY)
  }

  stop(): void {
    this.#isStopped = true
    this.#closing?.end()
    clearTimeout(this.#timer)
    this.#inFlight?.abort()
  }

  /** Time since the coordinator stopped responding, in ms; 0 while it responds. */
  #unresponsiveMs(): number {
    const coordinator = this.client.groups.peekCoordinator(this.group)
    const silentMs = coordinator === null ? 0 : this.client.silentMs(coordinator)
    return Math.max(silentMs, this.#failingSinceMs === null ? 0 : performance.now() - this.#failingSinceMs)
  }

  #onCloseTimeout(): void {
    const { client, memberId, group, lastError } = this
    const partitions = this.#membership.owned.map(({ topic, partition }) => `${topic}-${partition}`)
    const explanation = lastError === null ? 'processing a record, a commit or a hook took too long' : lastError.message
    const text = `the member left group ${group} before it had released its partitions: ${explanation}`
    const hint =
      'Records that were processed but not committed will be redelivered. Close with a longer timeoutMs to wait for the commit.'
    if (partitions.length > 0) {
      const details = { group, memberId, partitions }
      client.notices.report({ code: 'OFFSETS_NOT_COMMITTED', message: text, hint, details })
    }
    const reason = new StratalogError('REQUEST_TIMED_OUT', text, { hint, cause: lastError ?? undefined })
    this.dispatch((membership, nowMs) => membership.abandonRemaining(reason, nowMs))
  }

  #scheduleTick(): void {
    clearTimeout(this.#timer)
    const deadlineMs = this.#membership.nextDeadlineMs
    if (deadlineMs === Number.POSITIVE_INFINITY || this.#membership.isDone) return
    const waitMs = Math.max(0, Math.ceil(deadlineMs - performance.now()))
    // After a process pause, handle responses that have arrived before deadlines that have passed.
    this.#timer = setTimeout(
      () => afterPendingIo(() => this.dispatch((membership, nowMs) => membership.tick(nowMs))),
      waitMs,
    )
  }

  #send(heartbeat: Heartbeat): void {
    this.#inFlight?.abort()
    const inFlight = new AbortController()
    this.#inFlight = inFlight
    void this.#call(heartbeat, inFlight.signal).then(
      (response) => {
        this.lastError = null
        this.#failingSinceMs = null
        this.dispatch((membership, nowMs) => membership.onHeartbeatResponse(heartbeat.id, response, nowMs))
      },
      (error: unknown) => {
        if (!isStratalogError(error)) throw error
        if (!inFlight.signal.aborted) this.#recordFailure(heartbeat, error)
        this.dispatch((membership, nowMs) => membership.onHeartbeatFailed(heartbeat.id, error, nowMs))
      },
    )
  }

  async #call(heartbeat: Heartbeat, signal: AbortSignal): Promise<HeartbeatResponse> {
    const { client, group, memberId } = this
    const { instanceId, sessionTimeoutMs } = this.#options
    const isLeave = heartbeat.memberEpoch < 0
    const timeoutMs = isLeave ? LEAVE_TIMEOUT_MS : Math.max(HEARTBEAT_TIMEOUT_MIN_MS, sessionTimeoutMs)
    const request: stratalog.v1.GroupHeartbeatRequest.$Properties = {
      groupId: group,
      memberId,
      memberEpoch: heartbeat.memberEpoch,
      instanceId,
      ...(heartbeat.isFull ? { subscription: subscriptionOf(this.#options, client.options.clientId) } : {}),
      ...(heartbeat.owned === null ? {} : { owned: { partitions: byTopic(heartbeat.owned) } }),
      stalls: isLeave ? [] : this.#getStalls(),
      maxWaitMs: isLeave ? 0 : Math.floor(timeoutMs * LONG_POLL_FRACTION),
    }
    const response = await client.groups.call(group, GroupsService.heartbeat, request, {
      signal,
      timeoutMs,
      errorOf: ({ error }) => (error ? fromErrorDetail(error) : null),
      onRetry: (error) => signal.aborted || this.#recordFailure(heartbeat, error),
    })
    const { memberEpoch, heartbeatIntervalMs, assignment } = response
    return { memberEpoch, heartbeatIntervalMs, assignment: assignment ? fromTopics(assignment.partitions) : null }
  }

  #recordFailure({ memberEpoch }: Heartbeat, error: StratalogError): void {
    const { client, group, memberId } = this
    const level = this.lastError?.code === error.code ? 'debug' : 'warn'
    this.lastError = error
    this.#failingSinceMs ??= performance.now()
    client.options.logger[level](
      { group, memberId, memberEpoch, code: error.code },
      `heartbeat failed: ${error.message}`,
    )
  }
}

export function byTopic(
  partitions: readonly MemberPartition[],
): { topic: string; topicId: Uint8Array; partitions: number[] }[] {
  const topics = new Map<string, { topic: string; topicId: Uint8Array; partitions: number[] }>()
  for (const { topic, topicId, partition } of partitions) {
    const id = Buffer.from(topicId).toString('hex')
    topics.getOrInsert(id, { topic, topicId, partitions: [] }).partitions.push(partition)
  }
  return [...topics.values()]
}

function fromTopics(topics: readonly stratalog.v1.TopicPartitions[]): MemberPartition[] {
  return topics.flatMap(({ topic, topicId, partitions }) =>
    partitions.map((partition) => ({ topic, topicId: Buffer.from(topicId), partition })),
  )
}

function subscriptionOf(
  options: ResolvedSubscribeOptions,
  clientId: string,
): stratalog.v1.GroupSubscription.$Properties {
  const { topics, topicPattern, rack, rebalanceTimeoutMs, sessionTimeoutMs, assignor } = options
  return { topics: [...topics], topicPattern, rack, clientId, rebalanceTimeoutMs, sessionTimeoutMs, assignor }
}
