/**
 * Runs three replicas under faults: power losses in the middle of a write, killed processes, broken links, lost and
 * reordered messages. A failure reports its seed.
 */
import assert from 'node:assert/strict'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import type { CrashLoss } from '../../testing/disk/fake-disk.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../testing/disk/memory-store.ts'
import { ReplicaSet } from '../../testing/replica-set.ts'
import { SetWorkload } from '../../testing/set-workload.ts'

/** The brokers that host the replicas at the start. */
const BROKERS = [1, 2, 3]
const ALL_BROKERS = [1, 2, 3, 4, 5]

function randomCrashLoss(random: () => number): CrashLoss | null {
  const seed = Math.floor(random() * 1e9)
  const losses: (CrashLoss | null)[] = [
    { keep: 'none' },
    { keep: 'random', seed },
    { keep: 'torn', bytes: random() },
    { keep: 'sectors', seed },
    { keep: 'all' },
    null,
  ]
  return losses[Math.floor(random() * losses.length)]!
}

/** Injects and removes faults, like a nemesis in Jepsen. */
class Nemesis {
  readonly #set: ReplicaSet
  readonly #brokerIds: readonly number[]

  constructor(set: ReplicaSet, brokerIds: readonly number[]) {
    this.#set = set
    this.#brokerIds = brokerIds
  }

  /** Injects or removes a fault at random. Also crashes the hosts whose disk has reached its injected crash point. */
  async step(): Promise<void> {
    const { random, hosts } = this.#set
    for (const { brokerId, environment, fileSystem } of hosts.values()) {
      if (environment !== null && fileSystem.stopped) this.#set.crash(brokerId, randomCrashLoss(random))
    }
    const brokerId = this.#brokerIds[Math.floor(random() * this.#brokerIds.length)]!
    const host = this.#set.host(brokerId)
    const chance = random()
    if (host.environment === null) {
      if (chance < 0.25) await this.#set.open(brokerId)
    } else if (chance < 0.03) this.#crash(brokerId)
    else if (chance < 0.08) {
      host.fileSystem.stopAtOperation(host.fileSystem.counters.mutations + 1 + Math.floor(random() * 12))
    } else if (chance < 0.1) this.#set.isolate(brokerId)
    else if (chance < 0.12) for (const other of this.#brokerIds) this.#crash(other)
    else if (chance < 0.13) await this.#set.stop(brokerId)
    else if (chance < 0.25) this.#set.heal()
  }

  /** Removes all faults and starts all brokers. */
  async repair(): Promise<void> {
    this.#set.heal()
    for (const { brokerId, environment, fileSystem } of this.#set.hosts.values()) {
      if (environment !== null && fileSystem.stopped) this.#set.crash(brokerId, { keep: 'none' })
      else fileSystem.stopAtOperation(Number.POSITIVE_INFINITY)
      if (this.#set.host(brokerId).environment === null) await this.#set.open(brokerId)
      assert.equal(this.#set.host(brokerId).failure, null)
    }
  }

  #crash(brokerId: number): void {
    if (this.#set.host(brokerId).environment !== null) this.#set.crash(brokerId, randomCrashLoss(this.#set.random))
  }
}

interface FaultRun {
  readonly set: ReplicaSet
  readonly workload: SetWorkload
  readonly nemesis: Nemesis
}

async function startRun(seed: number, brokerIds: readonly number[]): Promise<FaultRun> {
  const valueBytes = seed % 3 === 0 ? 60_000 : 0
  const tailBytes = seed % 2 === 0 ? 0 : 1 << 20
  const config = { segmentBytesMax: 200_000, flushPolicy: 'fsync' } as const
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], seed, lossRate: 0.02, delayRate: 0.1, config, tailBytes })
  for (const brokerId of brokerIds) if (!set.hosts.has(brokerId)) await set.add(brokerId)
  return { set, workload: new SetWorkload(set, { batchCount: 100, valueBytes }), nemesis: new Nemesis(set, brokerIds) }
}

async function injectFaults({ set, workload, nemesis }: FaultRun, afterEachStep: () => Promise<void>): Promise<void> {
  for (let step = 0; step < 120; step++) {
    workload.step()
    for (let round = Math.floor(set.random() * 4); round >= 0; round--) await set.deliverOnce()
    if (set.random() < 0.7) await set.clock.advance(100, set.settle)
    await nemesis.step()
    await afterEachStep()
  }
}

async function finishAndVerify({ set, workload }: FaultRun, brokerIds: readonly number[]): Promise<void> {
  await set.until(() => {
    workload.step()
    return workload.isDone
  }, 'all batches')
  for (const brokerId of [...set.hosts.keys()]) {
    if (brokerIds.includes(brokerId)) continue
    await set.stop(brokerId)
    set.hosts.delete(brokerId)
  }
  await set.runUntilCaughtUp()
  set.assertIdentical()
  for (const brokerId of brokerIds) {
    await workload.verify(set.at(brokerId))
    assert.deepEqual(set.host(brokerId).lost, [])
  }
  await set.close()
}

async function forEachSeed(seeds: readonly number[], run: (seed: number) => Promise<number>): Promise<number> {
  let sum = 0
  for (const seed of seeds) {
    try {
      sum += await run(seed)
    } catch (error) {
      throw new Error(`seed ${seed} (TEST_SEED=${seed} TEST_DEPTH=2 reproduces it)`, { cause: error })
    }
  }
  return sum
}

/**
 * Checks under faults that no acknowledged batch is lost, repeated or reordered, and that all logs end up identical.
 * @returns the number of acknowledged batches.
 */
export async function runFaults(seeds: readonly number[]): Promise<number> {
  return await forEachSeed(seeds, async (seed) => {
    const run = await startRun(seed, BROKERS)
    await injectFaults(run, async () => undefined)
    const { acknowledgedCount } = run.workload
    await run.nemesis.repair()
    await finishAndVerify(run, BROKERS)
    return acknowledgedCount
  })
}

/** Reassigns the partition to other brokers, and replaces disks by empty ones, one disk at a time. */
class Operator {
  readonly #set: ReplicaSet
  #target: readonly number[] = BROKERS
  lostDiskCount = 0

  constructor(set: ReplicaSet) {
    this.#set = set
  }

  get target(): readonly ReplicaId[] {
    return this.#target.map((brokerId) => ({ brokerId, generation: this.#set.host(brokerId).generation }))
  }

  get targetIds(): readonly number[] {
    return this.#target
  }

  async act(): Promise<void> {
    const { random } = this.#set
    const hasReachedTarget = this.reconcile()
    if (random() < 0.08) this.#target = shuffled(ALL_BROKERS, random).slice(0, 3)
    else if (hasReachedTarget && random() < 0.1) this.#loseDisk()
  }

  /** Moves the replicas toward the target. Returns whether the leader reports that the target is reached. */
  reconcile(): boolean {
    const { leaderId } = this.#set
    for (const { partition } of this.#set.hosts.values()) partition?.reconcile(this.target)
    return leaderId !== null && this.#set.at(leaderId).reconcile(this.target) === 'done'
  }

  /** Wipes the disk of a random broker. Called only after the previous lost replica was replaced. */
  #loseDisk(): void {
    const host = this.#set.host(ALL_BROKERS[Math.floor(this.#set.random() * ALL_BROKERS.length)]!)
    if (host.environment === null) return
    this.lostDiskCount++
    this.#set.crash(host.brokerId, { keep: 'none' })
    host.fileSystem = new FakeFileSystem()
    host.store = new MemoryStore()
    host.generation++
  }
}

function shuffled(ids: readonly number[], random: () => number): number[] {
  const remaining = [...ids]
  return Array.from(ids, () => remaining.splice(Math.floor(random() * remaining.length), 1)[0]!)
}

/** Like {@link runFaults}, but also changes the members and loses disks. The last membership change must complete. */
export async function runMemberChanges(
  seeds: readonly number[],
): Promise<{ readonly acknowledged: number; readonly lostCount: number }> {
  let lostCount = 0
  const acknowledged = await forEachSeed(seeds, async (seed) => {
    const run = await startRun(seed, ALL_BROKERS)
    const operator = new Operator(run.set)
    await injectFaults(run, () => operator.act())
    const { acknowledgedCount } = run.workload
    await run.nemesis.repair()
    await run.set.until(() => operator.reconcile(), 'the members')
    lostCount += operator.lostDiskCount
    await finishAndVerify(run, operator.targetIds)
    return acknowledgedCount
  })
  return { acknowledged, lostCount }
}
