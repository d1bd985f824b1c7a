/**
 * The demo's consumer group: two long-running members, each with its own client, that share the flights topic.
 * Disposing of it makes the members leave the group.
 */
import { type Client, createClient, delay, type GroupDescription, isStratalogError } from '@stratalog/client'
import { type Consumer, createConsumer, type GroupSubscription } from '@stratalog/consumer'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { FLIGHTS_TOPIC } from './load-flights.ts'
import { ReadCounter } from './read-counter.ts'

export const FLIGHTS_GROUP = 'flight-readers'

const MEMBER_NAMES = ['reader-1', 'reader-2'] as const
/** The session timeout is short, because the next demo must wait for the sessions of a killed demo to expire. */
const SESSION_TIMEOUT_MS = 6_000
const COMMIT_INTERVAL_MS = 1_000
const POLL_INTERVAL_MS = 20
const ASSIGNMENT_TIMEOUT_MS = 60_000
/** Longest wait for the members to leave: the brokers may be stopping too. */
const LEAVE_TIMEOUT_MS = 2_000

export interface MemberSummary {
  readonly name: string
  readonly partitions: readonly number[]
  readonly recordCount: number
}

export interface ReadResult extends Pick<ReadCounter, 'recordCount' | 'bytes' | 'duplicateCount' | 'samples'> {
  readonly durationMs: number
  /** Whether the group had committed anything before. */
  readonly resumed: boolean
  readonly members: readonly MemberSummary[]
}

interface Member {
  readonly name: string
  readonly client: Client
  readonly consumer: Consumer
  readonly subscription: GroupSubscription
}

export class FlightReaders implements AsyncDisposable {
  readonly #members: readonly Member[]
  readonly #readCounter = new ReadCounter()
  readonly #failure = Promise.withResolvers<never>()
  /** Rejects when a member fails; never resolves. */
  readonly failed: Promise<never> = this.#failure.promise
  #isLeaving = false

  private constructor(members: readonly Member[]) {
    this.#members = members
    // Avoids an unhandled rejection if the caller ignores this promise.
    this.failed.catch(() => {})
  }

  static async join(bootstrap: string, signal: AbortSignal): Promise<FlightReaders> {
    const joined = await Promise.allSettled(MEMBER_NAMES.map((name) => joinAs(name, bootstrap, signal)))
    const readers = new FlightReaders(joined.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : [])))
    const failed = joined.find((each) => each.status === 'rejected')
    if (failed === undefined) return readers
    await readers[Symbol.asyncDispose]()
    throw failed.reason
  }

  /** Reads up to the current ends of the partitions and commits. */
  async readAll(admin: Client['admin'], signal: AbortSignal): Promise<ReadResult> {
    const committed = await admin.fetchOffsets(FLIGHTS_GROUP, [], { signal })
    await this.#waitForAssignment(admin, signal)
    const startedAtMs = performance.now()
    const ends = await fetchEndOffsets(admin, signal)
    for (const member of this.#members) void this.#read(member)
    await Promise.race([this.failed, this.#untilRead(ends, signal)])
    const durationMs = performance.now() - startedAtMs
    await Promise.all(this.#members.map(({ subscription }) => subscription.commit()))
    const { recordCount, bytes, duplicateCount, samples } = this.#readCounter
    const resumed = committed.some(({ offset }) => offset !== null && offset > 0)
    return {
      recordCount,
      bytes,
      durationMs,
      duplicateCount,
      resumed,
      samples,
      members: this.#memberSummaries(),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isLeaving = true
    const closed = Promise.all(
      this.#members.map(async ({ consumer, client }) => {
        await consumer.close()
        await client.close()
      }),
    )
    // If the brokers are stopping too, there is no response, and the members' sessions expire.
    const timeout = new AbortController()
    await Promise.race([closed, delay(LEAVE_TIMEOUT_MS, timeout.signal).catch(() => {})])
    timeout.abort()
    await Promise.all(this.#members.map(({ client }) => client.close()))
    await closed
  }

  async #read({ name, subscription }: Member): Promise<void> {
    try {
      for await (const record of subscription) this.#readCounter.add(name, record)
    } catch (error) {
      if (!this.#isLeaving) this.#failure.reject(error)
    }
  }

  /** Resolves when both members have partitions and the group is stable. */
  async #waitForAssignment(admin: Client['admin'], signal: AbortSignal): Promise<void> {
    const deadlineMs = performance.now() + ASSIGNMENT_TIMEOUT_MS
    for (;;) {
      const description = await admin.describeGroup(FLIGHTS_GROUP, { signal }).catch((error: unknown) => {
        // Right after a start there may be no coordinator yet.
        if (isStratalogError(error) && error.retriable) return error
        throw error
      })
      if (!isStratalogError(description) && this.#isAssignedIn(description)) return
      if (performance.now() > deadlineMs) {
        const why = isStratalogError(description)
          ? description.message
          : description.reasons.join(' ') || description.state
        const text = `the members of group ${FLIGHTS_GROUP} were not assigned partitions: ${why}`
        throw new CommandError('UNHEALTHY', text, `see: stratalog group describe ${FLIGHTS_GROUP}`, EXIT_STATUS.failure)
      }
      await delay(POLL_INTERVAL_MS, signal)
    }
  }

  #isAssignedIn({ state, members }: GroupDescription): boolean {
    const isEachMemberAssigned = this.#members.every(({ subscription }) => {
      const described = members.find(({ memberId }) => memberId === subscription.memberId)
      return (
        described !== undefined &&
        described.assigned.length > 0 &&
        described.assigned.length === subscription.assignment.length
      )
    })
    return isEachMemberAssigned && state === 'stable'
  }

  async #untilRead(ends: ReadonlyMap<number, number>, signal: AbortSignal): Promise<void> {
    const isRead = (): boolean =>
      this.#members.every(({ subscription }) =>
        subscription.assignment.every(({ partition, position }) => position >= (ends.get(partition) ?? 0)),
      )
    while (!isRead()) await delay(POLL_INTERVAL_MS, signal)
  }

  #memberSummaries(): MemberSummary[] {
    return this.#members.map(({ name, subscription }) => ({
      name,
      partitions: subscription.assignment.map(({ partition }) => partition),
      recordCount: this.#readCounter.countOf(name),
    }))
  }
}

async function joinAs(name: string, bootstrap: string, signal: AbortSignal): Promise<Member> {
  const client = createClient({ bootstrap, clientId: name })
  try {
    const consumer = createConsumer(client)
    const subscription = await consumer.subscribe(
      {
        group: FLIGHTS_GROUP,
        topics: [FLIGHTS_TOPIC],
        from: 'earliest',
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        autoCommitIntervalMs: COMMIT_INTERVAL_MS,
        closeTimeoutMs: LEAVE_TIMEOUT_MS,
      },
      { signal },
    )
    return { name, client, consumer, subscription }
  } catch (error) {
    await client.close()
    throw error
  }
}

async function fetchEndOffsets(admin: Client['admin'], signal: AbortSignal): Promise<Map<number, number>> {
  const [topic] = await admin.describeTopics([FLIGHTS_TOPIC], { signal })
  const queries = (topic?.partitions ?? []).map(({ partition }) => {
    return { topic: FLIGHTS_TOPIC, partition, position: 'latest' as const }
  })
  const results = await admin.listOffsets(queries, { signal })
  const failed = results.find(({ error }) => error !== null)
  if (failed?.error) throw failed.error
  return new Map(results.map(({ partition, visibleEnd }) => [partition, visibleEnd]))
}
