/**
 * Detects unresponsive brokers and partitions. A session that receives no response for the stall timeout is closed.
 * Much earlier, after a second or two of silence, the client checks whether the session's partitions have a new leader.
 * A session is the fetch stream to one broker, and a partition is attached to the session that fetches it.
 */
import { afterPendingIo, type Client, formatAddress, UNRESPONSIVE_AFTER_MS } from '@stratalog/client'
import { FetchSession } from './fetch-session.ts'
import type { PartitionState } from './partition-state.ts'
import { StreamProgress } from './stream-progress.ts'
import type { SubscriptionState } from './subscription-state.ts'
import { Watchdog } from './watchdog.ts'

/** If a session has no first response after this time, its broker may no longer be the leader. */
const FIRST_RESPONSE_MS = 1_000
/**
 * How often silent sessions are checked for a new leader. The interval is short because it adds to the failover time.
 */
const LEADER_CHECK_INTERVAL_MS = 250

export interface SilentBrokersOptions {
  readonly client: Client
  readonly subscriptionState: SubscriptionState
  readonly sessions: ReadonlyMap<number, FetchSession>
  readonly stallTimeoutMs: number
  readonly signal: AbortSignal
  readonly onStalled: (sessions: readonly FetchSession[], partitions: readonly PartitionState[]) => void
  /** Called after partitions were detached because another broker leads them. */
  readonly onLeaderChange: () => void
}

export class SilentBrokers {
  readonly #options: SilentBrokersOptions
  readonly #watchdog: Watchdog<FetchSession | PartitionState>
  readonly #progress = new StreamProgress<FetchSession, FetchSession | PartitionState>()
  /** Sessions whose partitions' leaders are being looked up. */
  readonly #lookupsInFlight = new Set<FetchSession>()
  #timers: readonly NodeJS.Timeout[] = []

  constructor(options: SilentBrokersOptions) {
    this.#options = options
    this.#watchdog = new Watchdog(options.stallTimeoutMs)
  }

  start(): void {
    this.#timers = [
      setInterval(() => afterPendingIo(() => this.#tick()), this.#watchdog.tickMs),
      setInterval(() => this.#checkSilentSessions(), LEADER_CHECK_INTERVAL_MS),
    ]
  }

  stop(): void {
    for (const timer of this.#timers) clearInterval(timer)
  }

  onResponse(item: FetchSession | PartitionState): void {
    this.#watchdog.restart(item)
    this.#progress.clear(item)
  }

  unwatch(item: FetchSession | PartitionState): void {
    this.#watchdog.unwatch(item)
    this.#progress.clear(item)
  }

  #tick(): void {
    if (this.#options.signal.aborted) return
    this.#updateWatched()
    const stalled = this.#watchdog.tick(performance.now())
    if (stalled.length === 0) return
    this.#options.onStalled(
      stalled.filter((item) => item instanceof FetchSession),
      stalled.filter((item): item is PartitionState => !(item instanceof FetchSession)),
    )
  }

  /**
   * Watches the partitions that should be fetched, whether attached or not, and the sessions with attached partitions.
   */
  #updateWatched(): void {
    const { subscriptionState, sessions } = this.#options
    const busySessions = this.#progress.busyStreams(sessions.values())
    const sessionsWithPartitions = new Set<FetchSession>()
    for (const partition of subscriptionState.partitions) {
      const { phase, sessionId } = partition
      const session = sessionId === null ? undefined : sessions.get(sessionId)
      if (session !== undefined) sessionsWithPartitions.add(session)
      if (phase === 'detached' || phase === 'attached') this.#watchdog.watch(partition)
      else this.#watchdog.unwatch(partition)
      // On a slow link, the partition's response may be queued behind other data.
      if (session !== undefined && busySessions.has(session) && this.#progress.mayBeQueuedBehind(session, partition)) {
        this.#watchdog.restart(partition)
      }
    }
    for (const session of sessions.values()) {
      if (!sessionsWithPartitions.has(session)) this.#watchdog.unwatch(session)
      else if (busySessions.has(session)) this.#watchdog.restart(session)
      else this.#watchdog.watch(session)
    }
  }

  #checkSilentSessions(): void {
    for (const session of this.#options.sessions.values()) {
      if (!this.#isSilent(session) || this.#lookupsInFlight.has(session)) continue
      this.#lookupsInFlight.add(session)
      void this.#checkLeaders(session).finally(() => this.#lookupsInFlight.delete(session))
    }
  }

  #isSilent(session: FetchSession): boolean {
    if (session.hasResponded) return this.#options.client.silentMs(session.address) >= UNRESPONSIVE_AFTER_MS
    return performance.now() - session.openedMs >= FIRST_RESPONSE_MS
  }

  async #checkLeaders(session: FetchSession): Promise<void> {
    const { client, subscriptionState, signal, onLeaderChange } = this.#options
    const attachedPartitions = subscriptionState.partitions.filter(({ sessionId }) => sessionId === session.id)
    try {
      await client.metadata.refresh([...new Set(attachedPartitions.map(({ topic }) => topic))], { signal })
    } catch {
      return
    }
    for (const partition of attachedPartitions) {
      const leader = client.metadata.peekLeader(partition.topic, partition.partition)
      if (partition.sessionId !== session.id || !this.#isSilent(session) || leader === null) continue
      if (formatAddress(leader) !== session.name) subscriptionState.detach(partition)
    }
    onLeaderChange()
  }
}
