/**
 * Partition handover by long-polled heartbeats. The heartbeat intervals here are so long that a test fails if it waits
 * for one.
 */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import type { ConsumerRecord } from '../../index.ts'
import { GroupWorld, range, type TestMember } from './group-world.ts'

const INTERVAL_MS = NEVER_MS
const SESSION_MS = 2 * NEVER_MS
const MEMBER_COUNT = 8
const PARTITION_COUNT = 32
/** Of each partition. */
const WRITE_INTERVAL_MS = 100

const PATIENT = { sessionTimeoutMs: SESSION_MS, autoCommitIntervalMs: 1_000, closeTimeoutMs: 30_000 }

interface Processed {
  readonly atMs: number
  readonly memberId: string
}

/** Who processed what, when, by partition. */
class Journal {
  readonly #byPartition = new Map<number, Processed[]>()

  note(memberId: string, { partition }: ConsumerRecord): void {
    const entries = this.#byPartition.get(partition) ?? []
    this.#byPartition.set(partition, entries)
    entries.push({ atMs: performance.now(), memberId })
  }

  /** From the last record at one member to the first at the next, for all moves; sorted. */
  pausesMs(): number[] {
    const pauses: number[] = []
    for (const entries of this.#byPartition.values()) {
      for (const [index, { atMs, memberId }] of entries.entries()) {
        const before = entries[index - 1]
        if (before !== undefined && before.memberId !== memberId) pauses.push(atMs - before.atMs)
      }
    }
    return pauses.toSorted((left, right) => left - right)
  }
}

function isSettled(members: readonly TestMember[]): boolean {
  const owned = members.flatMap((member) => member.owned)
  const share = PARTITION_COUNT / members.length
  return new Set(owned).size === PARTITION_COUNT && members.every((member) => member.owned.length === share)
}

it('does not wait for a heartbeat interval when members join, leave or close', async () => {
  await using world = await GroupWorld.start(6, INTERVAL_MS)
  const first = await world.join(PATIENT)
  await until(() => first.owned.length === 6, 'the first one has all')
  const second = await world.join(PATIENT)
  const third = await world.join(PATIENT)
  const three = [first, second, third]
  await until(() => three.every(({ owned }) => owned.length === 2), 'three share')
  assert.equal(new Set(three.flatMap(({ owned }) => owned)).size, 6)
  await completes(second.subscription.close({ timeoutMs: NEVER_MS }), 'close with a parked heartbeat')
  await until(() => first.owned.length === 3 && third.owned.length === 3, 'two share')
  await world.client.admin.addPartitions('t', 8)
  await until(() => first.owned.length === 4 && third.owned.length === 4, 'they have the new partitions')
})

it('keeps its partitions when the broker restarts during a heartbeat', async () => {
  await using world = await GroupWorld.start(2, INTERVAL_MS, { 'shutdown.grace.ms': NEVER_MS })
  const events: string[] = []
  const member = await world.join({ ...PATIENT, onLost: () => void events.push('lost') })
  await until(() => member.owned.length === 2, 'it has all')
  await completes(world.broker.stop(), 'stop with a parked heartbeat')
  await world.broker.restart()
  const second = await world.join(PATIENT)
  await until(() => member.owned.length === 1 && second.owned.length === 1, 'they share')
  assert.deepEqual(events, [])
})

it('pauses each partition only for its own handover in a rolling restart of all members', async (t) => {
  await using world = await GroupWorld.start(PARTITION_COUNT, INTERVAL_MS)
  const journal = new Journal()
  const running: Promise<void>[] = []
  const join = async (): Promise<TestMember> => {
    const member = await world.join(PATIENT)
    const { memberId } = member.subscription
    const handler = (record: ConsumerRecord): void => journal.note(memberId, record)
    running.push(member.subscription.run({ handler }))
    return member
  }
  let members: TestMember[] = []
  for (let count = 0; count < MEMBER_COUNT; count++) members.push(await join())
  await until(() => isSettled(members), 'all share')
  let next = 0
  let isWriting = false
  const write = async (): Promise<void> => {
    // No more than a busy machine takes: what is measured would be the writing.
    if (isWriting) return
    isWriting = true
    await Promise.allSettled(range(0, PARTITION_COUNT).map((partition) => world.write(partition, [next++])))
    isWriting = false
  }
  const writing = setInterval(() => void write(), WRITE_INTERVAL_MS)
  try {
    for (const leaving of [...members]) {
      await leaving.subscription.close()
      members = [...members.filter((member) => member !== leaving), await join()]
      await until(() => isSettled(members), 'all share again')
    }
  } finally {
    clearInterval(writing)
  }
  for (const { subscription } of members) await subscription.close()
  await Promise.all(running)
  const pauses = journal.pausesMs()
  const at = (share: number): number => Math.round(pauses[Math.floor((pauses.length - 1) * share)]!)
  t.diagnostic(`${pauses.length} moves; pauses of ${at(0.5)} ms (median), ${at(0.95)} ms (95 %), ${at(1)} ms (longest)`)
  assert.ok(pauses.length >= MEMBER_COUNT * (PARTITION_COUNT / MEMBER_COUNT), 'partitions have moved')
  // While something moves, intervals are a tenth.
  assert.ok(at(1) < INTERVAL_MS / 10, `a pause of ${at(1)} ms: the handover waited for a heartbeat`)
})
