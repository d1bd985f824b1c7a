/** A simulated consumer group that commits an offset and reads it back, one request at a time. */
import { isStratalogError } from '@stratalog/proto'
import { memoryConnection, memoryContext } from '../../memory-stream-call.ts'
import { newConnection } from '../client-link.ts'
import type { Clients } from '../clients.ts'
import type { BrokerCore } from '../sim-broker.ts'
import { assertInvariant } from '../violation.ts'
import type { SiteCoverage } from './site-options.ts'

const GROUP_ID = 'readers'
const TIMEOUT_MS = 3000
const COMMIT_EVERY_MS = 400
const CONNECTION_BYTES = 1e9

export class SimGroup {
  readonly #clients: Clients
  readonly #coverage: SiteCoverage
  /** Commits are identified by their metadata, which is the time at which they were sent. */
  #acknowledged: string | null = null
  /** A coordinator ignores a lower one, which the new consumers after a disaster have at first. */
  #storedOffset = 0
  /** Commits that may still take effect. */
  readonly #inDoubt = new Set<string>()

  constructor(clients: Clients, coverage: SiteCoverage) {
    this.#clients = clients
    this.#coverage = coverage
  }

  /** Commits until `isOver` returns true, and then until one more commit has succeeded. */
  async run(isOver: () => boolean): Promise<void> {
    for (;;) {
      await new Promise<void>((resolve) => this.#clients.world.after(COMMIT_EVERY_MS, resolve))
      const isLast = isOver()
      const found = await this.#call(this.#clients.randomBrokerId(), ({ groups }) =>
        groups.locator.findCoordinator(GROUP_ID),
      )
      if (found?.leaderId == null) continue
      if ((await this.#checkOffset(found.leaderId)) && (await this.#commit(found.leaderId)) && isLast) return
    }
  }

  /** Returns whether the coordinator responded. */
  async #checkOffset(brokerId: number): Promise<boolean> {
    const offsets = await this.#call(brokerId, ({ groups }) => groups.fetchOffsets(newContext(), GROUP_ID, null, []))
    if (offsets === null) return false
    const consumed = this.#clients.consumers[0]!.partition
    const stored = offsets.find(({ topic, partition }) => topic === consumed.topic && partition === consumed.partition)
    const metadata = stored?.metadata ?? 'none'
    this.#storedOffset = stored?.offset ?? 0
    assertInvariant(
      this.#acknowledged === null || metadata === this.#acknowledged || this.#inDoubt.has(metadata),
      'group-offsets-kept',
      () => `broker ${brokerId} returns the commit ${metadata}, but ${this.#acknowledged} was acknowledged`,
    )
    return true
  }

  async #commit(brokerId: number): Promise<boolean> {
    const { position, partition: consumed } = this.#clients.consumers[0]!
    const offset = Math.max(position, this.#storedOffset)
    const { topic, topicId, partition } = consumed
    const metadata = String(this.#clients.world.now)
    const offsets = [{ topic, topicId, partition, offset, leaderEpoch: -1, metadata }]
    const results = await this.#call(brokerId, ({ groups }) =>
      groups.commitOffsets(newContext(), { groupId: GROUP_ID, member: null, offsets, transaction: null }),
    )
    if (results?.[0]?.error !== null) {
      this.#inDoubt.add(metadata)
      return false
    }
    this.#acknowledged = metadata
    this.#coverage.groupCommits++
    return true
  }

  /** Resolves with null after an error or a timeout. */
  #call<Result>(brokerId: number, request: (core: BrokerCore) => Promise<Result>): Promise<Result | null> {
    return new Promise((onResponse) => {
      this.#clients.link.call<Result | null>({
        brokerId,
        connection: newConnection(),
        timeoutMs: TIMEOUT_MS,
        handle: (core, respond) => {
          request(core).then(respond, (error: unknown) => {
            if (!isStratalogError(error)) throw error
            respond(null)
          })
        },
        onResponse,
      })
    })
  }
}

function newContext(): ReturnType<typeof memoryContext> {
  return memoryContext(memoryConnection(CONNECTION_BYTES))
}
