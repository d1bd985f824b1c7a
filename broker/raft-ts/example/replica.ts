/** One replica of the key-value store: it drives a Raft node, and applies the committed commands to a map. */
import { type Committed, type Message, type NodeId, type Position, RawNode, type ReadState } from 'raft-ts'
import type { FileStorage } from './file-storage.ts'

/** Sets a key, or deletes it if `value` is null. */
export interface Command {
  readonly key: string
  readonly value: string | null
}

export interface ReplicaOptions {
  readonly id: NodeId
  readonly storage: FileStorage<Command>
  /** The number of applied entries after which a snapshot replaces them. */
  readonly snapshotEntries: number
  /** Resolves with whether the message was delivered. */
  readonly send: (message: Message<Command>) => Promise<boolean>
}

/** Called with false if this replica lost the leadership first. A write may then still take effect. */
type Completion = (succeeded: boolean) => void

export class Replica {
  readonly #options: ReplicaOptions
  readonly #node: RawNode<Command>
  #values = new Map<string, string>()
  #applied: Position = 0
  #isServing = false
  /** Requests that complete when the log is applied up to `position`. */
  #waiting: { readonly position: Position; readonly complete: Completion }[] = []
  /** Reads for which a majority has not yet confirmed the leadership, by their context. */
  readonly #unconfirmedReads = new Map<ReadState['context'], Completion>()
  #nextReadId = 0

  constructor(options: ReplicaOptions) {
    const { id, storage } = options
    this.#options = options
    this.#node = new RawNode({ id, storage, electionTicks: 10, heartbeatTicks: 1, random: Math.random })
    this.#restoreSnapshot()
  }

  get leaderId(): NodeId | null {
    return this.#node.leaderId
  }

  tick(): void {
    this.#node.tick()
    this.#handleReady()
  }

  /** Returns whether the message was valid. */
  receive(message: Message<Command>): boolean {
    const { kind } = this.#node.step(message)
    this.#handleReady()
    return kind === 'accepted'
  }

  /** Resolves with true once the command is durable on a majority, and with false if its outcome is unknown. */
  async write(command: Command): Promise<boolean> {
    if (!this.#isServing) return false
    const result = this.#node.propose({ length: 1, bytes: Buffer.byteLength(JSON.stringify(command)), data: command })
    if (result.kind !== 'accepted') return false
    const written = new Promise<boolean>((complete) => this.#waiting.push({ position: result.end, complete }))
    this.#handleReady()
    return await written
  }

  /** A linearizable read. Resolves with null if this replica cannot confirm that it is the leader. */
  async read(key: string): Promise<{ readonly value: string | undefined } | null> {
    const context = this.#nextReadId++
    if (!this.#isServing || this.#node.readIndex(context).kind !== 'pending') return null
    const confirmed = new Promise<boolean>((complete) => this.#unconfirmedReads.set(context, complete))
    this.#handleReady()
    return (await confirmed) ? { value: this.#values.get(key) } : null
  }

  #handleReady(): void {
    while (this.#node.hasReady()) {
      const { softState, leaderReady, messages, persist, committed, readStates } = this.#node.ready()
      if (softState !== null && softState.role !== 'leader') this.#stopServing()
      if (leaderReady !== null) this.#isServing = true
      for (const message of messages) void this.#send(message)
      if (persist !== null) {
        this.#options.storage.write(persist)
        if (persist.snapshot !== null) this.#restoreSnapshot()
        this.#node.persisted(persist)
      }
      if (committed !== null) this.#apply(committed)
      for (const { context, position } of readStates) {
        const complete = this.#unconfirmedReads.get(context)
        this.#unconfirmedReads.delete(context)
        if (complete !== undefined) this.#waiting.push({ position, complete })
      }
      for (const { position, complete } of this.#waiting) if (position <= this.#applied) complete(true)
      this.#waiting = this.#waiting.filter(({ position }) => position > this.#applied)
    }
  }

  async #send(message: Message<Command>): Promise<void> {
    const isDelivered = await this.#options.send(message)
    if (message.type === 'snapshot') this.#node.reportSnapshot(message.to, isDelivered)
    if (!isDelivered) this.#node.reportUnreachable(message.to)
    this.#handleReady()
  }

  #apply({ entries, to }: Committed<Command>): void {
    const { storage, snapshotEntries } = this.#options
    for (const { data } of entries) {
      if (data === null) continue
      if (data.value === null) this.#values.delete(data.key)
      else this.#values.set(data.key, data.value)
    }
    this.#applied = to
    this.#node.applied(to)
    if (to - storage.startPosition() >= snapshotEntries) storage.compact(to, [...this.#values])
  }

  #restoreSnapshot(): void {
    const snapshot = this.#options.storage.snapshot()
    if (snapshot === 'unavailable') return
    this.#values = new Map(snapshot.data as [string, string][] | null)
    this.#applied = snapshot.position
  }

  /** Fails all requests, because the next leader may put other entries at their positions. */
  #stopServing(): void {
    this.#isServing = false
    for (const { complete } of this.#waiting.splice(0)) complete(false)
    for (const complete of this.#unconfirmedReads.values()) complete(false)
    this.#unconfirmedReads.clear()
  }
}
