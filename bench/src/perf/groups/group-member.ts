/** A minimal group member that sends heartbeats at the requested interval and commits offsets, but reads no records. */
import type { GroupsClient } from '@stratalog/broker/testing'
import { GroupsService, isStratalogError, type stratalog } from '@stratalog/proto'

export interface GroupMemberOptions {
  readonly client: GroupsClient
  readonly groupId: string
  readonly memberId: string
  readonly topic: string
}

type Assignment = stratalog.v1.GroupAssignment.$Properties

export class GroupMember {
  readonly groupId: string
  /** Offsets whose commit was acknowledged, by partition. */
  readonly acknowledgedOffsets = new Map<number, number>()
  readonly #options: GroupMemberOptions
  #epoch = 0
  #assignment: Assignment = { partitions: [] }
  #lastCommitOffset = 0
  #timer: NodeJS.Timeout | null = null
  #stopped = false
  /** Heartbeats that got a response. */
  heartbeatCount = 0

  constructor(options: GroupMemberOptions) {
    this.#options = options
    this.groupId = options.groupId
  }

  async join(): Promise<void> {
    await this.#sendHeartbeat()
  }

  hasPartitionCount(partitionCount: number): boolean {
    return this.#partitions().length === partitionCount
  }

  /** Commits the next offset for each assigned partition, and returns the number of partitions. */
  async commit(): Promise<number> {
    const { client, groupId, memberId, topic } = this.#options
    const offset = ++this.#lastCommitOffset
    const partitions = this.#partitions()
    const response = await client.call(GroupsService.commitOffsets, {
      groupId,
      memberId,
      memberEpoch: this.#epoch,
      offsets: partitions.map((partition) => ({ topic, partition, offset })),
    })
    for (const { partition, error } of response.offsets) {
      if (error) throw new Error(`${groupId}: ${error.message}`)
      this.acknowledgedOffsets.set(partition!, offset)
    }
    return partitions.length
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  async #sendHeartbeat(): Promise<void> {
    const { client, groupId, memberId, topic } = this.#options
    const response = await client.heartbeat({
      groupId,
      memberId,
      memberEpoch: this.#epoch,
      owned: this.#assignment,
      ...(this.#epoch === 0 ? { subscription: { topics: [topic] } } : {}),
    })
    this.heartbeatCount++
    this.#epoch = response.memberEpoch
    const isChanged = response.assignment !== null && response.assignment !== undefined
    if (isChanged) this.#assignment = response.assignment!
    // Acknowledge a new assignment immediately, as an idle client would.
    this.#scheduleHeartbeat(isChanged ? 0 : response.heartbeatIntervalMs)
  }

  #scheduleHeartbeat(delayMs: number): void {
    if (this.#stopped) return
    this.#timer = setTimeout(() => {
      this.#sendHeartbeat().catch((error: unknown) => {
        if (this.#stopped || !isStratalogError(error)) return
        process.stderr.write(`${this.#options.memberId}: ${error.code}: ${error.message}\n`)
        process.exitCode = 1
      })
    }, delayMs)
  }

  #partitions(): readonly number[] {
    return this.#assignment.partitions?.flatMap(({ partitions }) => partitions ?? []) ?? []
  }
}
