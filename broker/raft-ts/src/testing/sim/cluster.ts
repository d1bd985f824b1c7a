/**
 * Drives every simulated node with the loop from raft-ts's README, on virtual time, with faults possible between any
 * two steps.
 *
 * Every input to a node goes through `input`, which then runs the checks and all the work that the node requests. A
 * paused node queues its inputs.
 */
import type { ConfChange, ConfState } from '../../core/conf-change.ts'
import type { NodeId, Position } from '../../core/ids.ts'
import { RaftInvariantError } from '../../core/invariant.ts'
import type { Message, SnapshotMessage } from '../../core/messages.ts'
import type { PersistRequest, Ready } from '../../core/ready.ts'
import { SnapshotReceiver } from '../../core/snapshot-chunks.ts'
import type { Snapshot } from '../../core/storage.ts'
import { MemoryStorage } from '../../memory-storage.ts'
import { RawNode } from '../../raw-node.ts'
import { linearizableRead } from './invariants/commits.ts'
import { configurationsAgree, formatConfState } from './invariants/membership.ts'
import { Ledger } from './ledger.ts'
import { Observer } from './observer.ts'
import { Random } from './random.ts'
import { SimDisk } from './sim-disk.ts'
import { SimNetwork } from './sim-network.ts'
import { SimNode, STATE_BYTES_MAX } from './sim-node.ts'
import type { SimOptions } from './sim-options.ts'
import { SnapshotTransfer, type TransferHost } from './sim-snapshots.ts'
import { SimStorage } from './sim-storage.ts'
import { Timeline } from './timeline.ts'
import { messageDigest, type SimTrace } from './trace.ts'
import { TraceHash } from './trace-hash.ts'
import { assertInvariant, InvariantViolation } from './violation.ts'

/** Consecutive Readys after which a node counts as livelocked. */
const READY_ROUNDS_MAX = 100_000

/**
 * Maximum messages per run. The busiest of 6,000 seeds sends about 100,000; a feedback loop in which each response
 * triggers a window of 256 messages soon exceeds this.
 */
const MESSAGE_COUNT_MAX = 300_000

/** Longest time of a sync while a disk is slow, in milliseconds. */
const SLOW_SYNC_MAX_MS = 1500

/** All nodes, their disks and the network between them. */
export class Cluster {
  readonly options: SimOptions
  readonly timeline: Timeline = new Timeline()
  readonly random: Random
  readonly network: SimNetwork
  readonly nodes: Map<NodeId, SimNode> = new Map()
  /** The group's global history (leaders, votes and entries), against which invariants are checked. */
  readonly ledger: Ledger = new Ledger()
  readonly observer: Observer
  readonly hash: TraceHash = new TraceHash()
  /** Reads in flight: maps each read's id to the end of the committed log at the time of the request. */
  readonly reads: Map<number, number> = new Map()
  /** The number of completed reads. */
  readCount = 0
  /** True once all faults have ended: disks are fast and nothing is delayed. */
  healed = false
  readonly trace: SimTrace | null
  readonly #faultRandom: Random
  readonly #electionRandom: Random
  readonly #transferHost: TransferHost

  constructor(options: SimOptions, trace: SimTrace | null) {
    this.options = options
    this.trace = trace
    this.random = new Random(options.seed, 2)
    this.#faultRandom = new Random(options.seed, 3)
    this.#electionRandom = new Random(options.seed, 12)
    this.observer = new Observer(this.ledger, this.nodes, options)
    this.network = new SimNetwork(this.timeline, new Random(options.seed, 4), options.link, {
      arrived: (message) => this.#onMessageArrived(message),
      lost: (message) => this.#onMessageLost(message),
      snapshotSent: (message) => new SnapshotTransfer(this.#transferHost, message).start(),
    })
    this.#transferHost = this.#createTransferHost()
  }

  #createTransferHost(): TransferHost {
    return {
      network: this.network,
      random: new Random(this.options.seed, 9),
      node: (id) => this.nodes.get(id),
      runAt: (node, run) => this.#runOrDefer(node, node.incarnation, run),
      after: (node, delayMs, run) => this.after(node, delayMs, run),
      deliver: (message) => this.#onMessageArrived(message),
      reportOutcome: (message, ok) => this.#snapshotDone(message, ok),
      logEvent: (node, text) => this.logEvent(node, text),
    }
  }

  /** Adds a node with an empty disk and starts it. */
  add(id: NodeId, confState: ConfState, priority: number): SimNode {
    const disk = new SimDisk(new MemoryStorage<number>({ confState }), this.options.memoryAcks)
    const skew = 0.85 + this.#faultRandom.next() * 0.3
    const node = new SimNode(id, disk, confState, Math.round(this.options.tickMs * skew), priority)
    this.nodes.set(id, node)
    this.start(node)
    return node
  }

  /** The nodes that are currently up. */
  running(): SimNode[] {
    const running: SimNode[] = []
    for (const node of this.nodes.values()) if (node.up) running.push(node)
    return running
  }

  /** Adds a line to the trace. */
  logEvent(node: NodeId | null, text: () => string): void {
    this.trace?.(this.timeline.now, node, text())
  }

  /** Starts a node from its disk. */
  start(node: SimNode): void {
    const { written, durable } = node.disk
    node.incarnation++
    node.diskFails = false
    node.snapshotReceiver = new SnapshotReceiver(STATE_BYTES_MAX)
    this.#loadApp(node)
    const log = this.options.readsSeeCache ? written : durable
    const storage = new SimStorage({
      log,
      snapshot: () => this.#makeSnapshot(node, log),
      isReadDelayed: () => this.#maybeDelayRead(node),
      coarse: this.options.coarseBoundaries,
    })
    node.storage = storage
    this.#withInvariantReporting(() => {
      node.raw = new RawNode<number>({
        ...this.options.raft,
        id: node.id,
        storage,
        electionTicks: this.options.electionTicks,
        heartbeatTicks: this.options.heartbeatTicks,
        priority: node.priority,
        random: () => this.#faultRandom.next(),
        // Whether the node may campaign. `heldBack` is the probability that it defers an election.
        canCampaign: () => !this.#electionRandom.chance(this.options.heldBack),
        applied: node.app.position,
        // `hasUnsyncedEntries` reports whether a crash could lose entries that the node has acknowledged.
        // The huge `recoveryTicks` means that recovery never times out, so that no committed entry may ever be lost.
        ...(this.options.memoryAcks
          ? { hasUnsyncedEntries: () => node.disk.hasAcknowledgedUnsyncedEntries, recoveryTicks: 1e9 }
          : {}),
      })
    })
    storage.start()
    this.logEvent(
      node.id,
      () => `starts at term ${durable.hardState?.term ?? 0}, log ${log.startPosition()}..${node.writtenEnd}`,
    )
    this.hash.add(node.id)
    this.hash.add(node.writtenEnd)
    this.observer.onStart(node)
    this.processReadys(node)
    this.#scheduleTick(node, node.incarnation)
  }

  /** Loads the application's state: at the start of the log, or at its durably applied position. */
  #loadApp(node: SimNode): void {
    const { durable } = node.disk
    const { confState, confPosition } = durable.initialState()
    const start = durable.startPosition()
    const commit = durable.hardState?.commit ?? 0
    const { position } = node.app
    // Resume at the applied position only if the stored configuration and commit position are consistent with it.
    const canResumeAtApplied =
      this.options.rememberApplied && position > start && position <= commit && confPosition === node.app.confPosition
    const resumePosition = canResumeAtApplied ? position : start
    node.app = {
      position: resumePosition,
      hash: this.ledger.committedAt(resumePosition)?.hash ?? 0,
      confState,
      confPosition: confPosition ?? 0,
    }
  }

  #makeSnapshot(node: SimNode, log: MemoryStorage<number>): Snapshot | 'unavailable' {
    return this.#faultRandom.chance(0.1) ? 'unavailable' : node.snapshot(log)
  }

  /** Decides at random whether a read of entries returns `pending`. If so, schedules the end of the load. */
  #maybeDelayRead(node: SimNode): boolean {
    if (this.healed || !this.#faultRandom.chance(this.options.coldReads)) return false
    this.after(node, this.#faultRandom.between(1, 50), () => {
      node.storage!.markLoaded()
      this.logEvent(node.id, () => 'entries are loaded')
      this.input(node, (raw) => raw.storageReady())
      node.storage?.evictCache()
    })
    return true
  }

  /** Schedules a task for the current incarnation of a node; it is deferred while the node is paused. */
  after(node: SimNode, delayMs: number, run: () => void): void {
    const { incarnation } = node
    this.timeline.after(delayMs, () => this.#runOrDefer(node, incarnation, run))
  }

  #runOrDefer(node: SimNode, incarnation: number, run: () => void): void {
    if (node.incarnation !== incarnation || !node.up) return
    if (node.backlog !== null) node.backlog.push(() => this.#runOrDefer(node, incarnation, run))
    else run()
  }

  #scheduleTick(node: SimNode, incarnation: number): void {
    this.timeline.after(node.tickMs, () => {
      if (node.incarnation !== incarnation || !node.up) return
      this.#scheduleTick(node, incarnation)
      this.#runOrDefer(node, incarnation, () => this.input(node, (raw) => this.#tick(node, raw)))
    })
  }

  #tick(node: SimNode, raw: RawNode<number>): void {
    const isQuiescent = (this.options.raft.quiesceAfterTicks ?? 0) > 0 && raw.status().quiescent
    raw.tick()
    if (!isQuiescent) this.observer.onTick(node)
    assertInvariant(
      !isQuiescent || !raw.hasReady(),
      'quiescent-silence',
      () => `${node.id} is quiescent, but a tick produced a Ready`,
    )
    if (isQuiescent) this.observer.onQuiescentTick(node)
  }

  /** Runs `act`, which passes an input to the node's RawNode, and then handles the resulting work. */
  input(node: SimNode, act: (raw: RawNode<number>) => void): void {
    const { raw } = node
    if (raw === null) return
    this.#withInvariantReporting(() => {
      act(raw)
      // Check now, before any other event, that the entries a leader commits are on disk.
      if (raw.isLeader) this.observer.checkCommit(node)
      this.processReadys(node)
    })
  }

  /** Reports a failed assertion in the core like any other violation. */
  #withInvariantReporting(act: () => void): void {
    try {
      act()
    } catch (error) {
      if (error instanceof RaftInvariantError) throw new InvariantViolation('core-invariant', error.message)
      throw error
    }
  }

  /** Handles all pending Readys of a node, like the loop in the README. */
  processReadys(node: SimNode): void {
    for (let round = 0; node.raw?.hasReady() === true; round++) {
      assertInvariant(round < READY_ROUNDS_MAX, 'ready-terminates', () => `${node.id} never runs out of work`)
      this.#handleReady(node, node.raw.ready())
    }
    if (node.raw === null) return
    this.observer.checkCommit(node)
    if (node.raw.recovering || !node.disk.durable.isRecovering) return
    this.observer.onRecovered(node)
    node.disk.markRecovered()
  }

  #handleReady(node: SimNode, ready: Ready<number>): void {
    const { observer } = this
    if (ready.persist !== null) this.#persist(node, ready.persist)
    observer.checkCommit(node)
    if (ready.softState !== null) {
      const { role, term, leaderId } = ready.softState
      this.hash.add(term)
      this.logEvent(node.id, () => `is ${role} at term ${term}, leader ${leaderId ?? 'unknown'}`)
      observer.onRoleChange(node, ready.softState)
    }
    for (const message of ready.messages) {
      observer.onMessageSent(node, message)
      this.hash.add(messageDigest(message))
      this.network.send(message)
    }
    const { sentCount } = this.network
    assertInvariant(
      sentCount < MESSAGE_COUNT_MAX,
      'answers-die-out',
      () => `${sentCount} messages were sent, which indicates a feedback loop`,
    )
    for (const read of ready.readStates) this.#readDone(node, read.context as number, read.position)
    if (ready.committed === null) return
    this.hash.add(ready.committed.to)
    node.unappliedBatches.push(ready.committed)
    const { applyMaxMs } = this.options
    if (applyMaxMs === 0 || this.healed) this.#applyAll(node)
    else if (!node.isApplyScheduled) {
      node.isApplyScheduled = true
      this.after(node, this.#faultRandom.between(0, applyMaxMs), () => {
        node.isApplyScheduled = false
        this.input(node, () => this.#applyAll(node))
      })
    }
  }

  #persist(node: SimNode, request: PersistRequest<number>): void {
    this.observer.beforeWrite(node, request)
    node.disk.submit(request)
    this.observer.onWritten(node, request)
    this.hash.add(node.writtenEnd)
    this.logEvent(node.id, () => {
      const { truncateTo, snapshot, entries, hardState } = request
      const parts = [`writes up to ${node.writtenEnd}`]
      if (truncateTo !== null) parts.push(`after truncating to ${truncateTo}`)
      if (snapshot !== null) parts.push(`snapshot ${snapshot.position}@${snapshot.term}`)
      if (entries.length > 0) parts.push(`entries ${entries.map((e) => `[${e.base},${e.end})@${e.term}`).join(' ')}`)
      if (hardState !== null) parts.push(`term ${hardState.term} vote ${hardState.vote} commit ${hardState.commit}`)
      return parts.join(', ')
    })
    this.#startSync(node)
  }

  #startSync(node: SimNode): void {
    const { disk } = node
    if (disk.isSyncing || !disk.hasPendingWrites) return
    disk.beginSync(this.options.groupCommit)
    this.after(node, this.#faultRandom.between(1, this.#syncMaxMs(node)), () => this.#onSyncDone(node))
  }

  #syncMaxMs(node: SimNode): number {
    if (this.healed) return 2
    return node.slowDiskUntilMs > this.timeline.now ? SLOW_SYNC_MAX_MS : this.options.syncMaxMs
  }

  #onSyncDone(node: SimNode): void {
    if (node.diskFails) {
      this.logEvent(node.id, () => 'fails to sync and stops')
      this.crash(node)
      return
    }
    // Report each write as soon as it is durable, before any later write becomes durable.
    for (const request of node.disk.endSync()) this.#onDurable(node, request)
    this.#startSync(node)
  }

  #onDurable(node: SimNode, request: PersistRequest<number>): void {
    const { disk } = node
    disk.makeDurable(request)
    this.logEvent(node.id, () => `has synced up to ${disk.durable.endPosition()}`)
    if (request.snapshot !== null) this.#installSnapshot(node, request.snapshot)
    this.input(node, (raw) => {
      const result = raw.persisted(request)
      assertInvariant(result.kind === 'accepted', 'no-impossible-message', () => `${node.id} refuses a finished write`)
    })
    if (node.up) this.observer.onWriteDurable(node)
  }

  #installSnapshot(node: SimNode, snapshot: Snapshot): void {
    const { app } = node
    if (app.position < snapshot.position) {
      app.position = snapshot.position
      app.hash = this.ledger.committedAt(snapshot.position)!.hash
    }
    app.confState = snapshot.confState
    app.confPosition = snapshot.confPosition
  }

  #applyAll(node: SimNode): void {
    const { raw } = node
    while (raw !== null && node.unappliedBatches.length > 0) {
      const batch = node.unappliedBatches.shift()!
      if (batch.to <= node.app.position) continue
      this.observer.apply(node, batch)
      for (const entry of batch.entries)
        if (entry.change !== null) this.#applyChange(node, raw, entry.change, entry.end)
      raw.applied(batch.to)
    }
  }

  #applyChange(node: SimNode, raw: RawNode<number>, change: ConfChange, end: Position): void {
    const { app } = node
    const confState = raw.applyConfChange(change, end)
    configurationsAgree(this.ledger, node, confState, Math.max(end, app.confPosition))
    if (end <= app.confPosition) return
    this.logEvent(node.id, () => `applies the change at ${end}: ${formatConfState(confState)}`)
    this.observer.onConfChange(node, app.confState, confState)
    app.confState = confState
    app.confPosition = end
    node.disk.written.saveConfState(confState, end)
    // The configuration must not be durable before its entry, or a restart would treat an older, uncommitted log as
    // committed up to that position.
    const mayPersist = raw.status().persistedPosition >= end
    if (this.#faultRandom.chance(0.7) && mayPersist) node.disk.durable.saveConfState(confState, end)
    this.observer.checkCommit(node)
  }

  #readDone(node: SimNode, context: number, position: number): void {
    const minPosition = this.reads.get(context)
    if (minPosition === undefined) return
    this.reads.delete(context)
    this.readCount++
    this.hash.add(position)
    linearizableRead(node, position, minPosition)
  }

  /** Kills a node. Writes that were not synced may be lost or torn. */
  crash(node: SimNode): void {
    this.#crash(node, node.disk.crash)
  }

  /** Cuts a node's power: entries that were acknowledged from memory are lost, too. */
  losePower(node: SimNode): void {
    this.#crash(node, node.disk.losePower)
  }

  #crash(node: SimNode, diskAfterCrash: SimDisk['crash']): void {
    if (!node.up) return
    this.logEvent(node.id, () => `crashes with ${node.disk.durable.endPosition()} of ${node.writtenEnd} durable`)
    node.incarnation++
    node.raw = null
    node.isLeader = false
    node.backlog = null
    node.unappliedBatches = []
    node.isApplyScheduled = false
    node.proposals = []
    node.disk = diskAfterCrash.call(node.disk, this.#faultRandom, this.options.survival)
    this.logEvent(node.id, () => `log ends at ${node.writtenEnd} after the crash`)
  }

  /** Resumes a paused node and runs all events that were deferred. */
  resume(node: SimNode): void {
    const { backlog } = node
    if (backlog === null) return
    node.backlog = null
    this.logEvent(node.id, () => `resumes with ${backlog.length} deferred events`)
    for (const run of backlog) run()
  }

  #onMessageArrived(message: Message<number>): void {
    const node = this.nodes.get(message.to)
    if (node === undefined || !node.up) {
      this.#onMessageLost(message)
      return
    }
    this.hash.add(messageDigest(message))
    this.#runOrDefer(node, node.incarnation, () => {
      this.trace?.(this.timeline.now, node.id, `receives ${this.trace.describe(message)}`)
      this.input(node, (raw) => {
        const result = raw.step(message)
        this.observer.onMessageReceived(node, message)
        assertInvariant(
          result.kind === 'accepted' || result.reason !== 'impossible',
          'no-impossible-message',
          () => `${node.id} refuses ${message.type}: ${result.kind === 'refused' ? result.detail : ''}`,
        )
      })
    })
  }

  #onMessageLost(message: Message<number>): void {
    this.trace?.(this.timeline.now, message.from, `loses ${this.trace.describe(message)}`)
    if (!this.options.reportsUnreachable || !this.#faultRandom.chance(0.1)) return
    const sender = this.nodes.get(message.from)
    if (sender?.up === true) this.after(sender, 1, () => this.input(sender, (raw) => raw.reportUnreachable(message.to)))
  }

  #snapshotDone(message: SnapshotMessage, ok: boolean): void {
    const sender = this.nodes.get(message.from)!
    this.logEvent(sender.id, () => `has ${ok ? 'sent' : 'failed to send'} its snapshot to ${message.to}`)
    this.input(sender, (raw) => raw.reportSnapshot(message.to, ok))
  }
}
