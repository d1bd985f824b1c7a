/**
 * State and closed windows equal a model, while members are killed, closed and added, brokers restart, handlers fail, and
 * transactions of others stay open. One group sums two topics that share state. Another has windows on one of them.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { partitionForKey } from '@stratalog/proto'
import { eventually, type TestRandom, testRandom, testSeedRange } from '@stratalog/test-support'
import { range } from '../group/group-world.ts'
import { START_MS, type StateMember, StateWorld } from './state-world.ts'

const PARTITION_COUNT = 4
const STEP_COUNT = 40
const SIZE_MS = 1000
const GRACE_MS = 200
const DEADLINE_MS = 60_000
/** Its handler fails at every attempt. */
const POISON = 13

class Model {
  readonly sums: Record<string, number> = {}
  readonly windows: Record<string, number> = {}
  readonly outputs: string[] = []
  readonly #timesMs = range(0, PARTITION_COUNT).map(() => 0)

  add(topic: string, key: string, value: number, atMs: number): void {
    if (value === POISON) return
    this.sums[key] = (this.sums[key] ?? 0) + value
    if (topic !== 'in') return
    const partition = partitionOf(key)
    const timeMs = Math.max(this.#timesMs[partition]!, START_MS + atMs)
    this.#timesMs[partition] = timeMs
    const start = START_MS + atMs - (atMs % SIZE_MS)
    const name = `${new Date(start).toISOString()}/${key}`
    if (start + SIZE_MS + GRACE_MS <= timeMs) this.outputs.push(`late ${key},${value}`)
    else this.windows[name] = (this.windows[name] ?? 0) + value
    for (const [each, total] of Object.entries(this.windows)) {
      const [eachStart, eachKey] = each.split('/') as [string, string]
      if (partitionOf(eachKey) !== partition || Date.parse(eachStart) + SIZE_MS + GRACE_MS > timeMs) continue
      this.outputs.push(`${each},${total}`)
      delete this.windows[each]
    }
  }
}

function partitionOf(key: string): number {
  return partitionForKey(Buffer.from(key), PARTITION_COUNT)
}

class History {
  readonly #world: StateWorld
  readonly #random: TestRandom
  readonly #model = new Model()
  readonly #members = { sums: [] as StateMember[], windows: [] as StateMember[] }
  readonly #pending: Promise<unknown>[] = []
  readonly #killed = new WeakSet<StateMember>()
  readonly #failures: unknown[] = []
  #timeMs = 5000

  constructor(world: StateWorld, random: TestRandom) {
    this.#world = world
    this.#random = random
  }

  async run(): Promise<void> {
    const world = this.#world
    for (const group of ['sums', 'windows'] as const) this.#join(group)
    await this.#write()
    for (const group of ['sums', 'windows']) await world.untilCommitted(group, DEADLINE_MS)
    for (let step = 0; step < STEP_COUNT && this.#failures.length === 0; step++) {
      await this.#write()
      await this.#disturb()
      await sleep(this.#random.integer(0, 100))
    }
    await Promise.all(this.#pending)
    await eventually(async () => {
      if (this.#failures.length > 0) return
      assert.deepEqual(await world.state('sums.state'), this.#model.sums)
      assert.deepEqual(await world.state('windows.state'), this.#model.windows)
      assert.deepEqual((await world.read('out')).map(String).sort(), this.#model.outputs.toSorted())
    }, DEADLINE_MS)
    assert.deepEqual(this.#failures, [])
  }

  async #write(): Promise<void> {
    const random = this.#random
    for (const topic of ['in', 'other']) {
      const records = range(0, random.integer(1, 100)).map(() => {
        this.#timeMs += random.integer(0, 10)
        return [`k${random.integer(0, 20)}`, random.integer(1, 100), this.#timeMs - random.integer(0, 400)] as const
      })
      await this.#world.write(topic, records)
      for (const record of records) this.#model.add(topic, ...record)
    }
  }

  async #disturb(): Promise<void> {
    const random = this.#random
    const group = random.fraction() < 0.5 ? 'sums' : 'windows'
    const members = this.#members[group]
    const choice = random.fraction()
    if (choice < 0.3 && members.length < 3) this.#join(group)
    else if (choice < 0.5) {
      const [member] = members.splice(random.integer(0, members.length), 1) as [StateMember]
      if (choice < 0.4) this.#killed.add(member)
      this.#pending.push(choice < 0.4 ? member.kill() : member.close())
      if (members.length === 0) this.#join(group)
    } else if (choice < 0.6) await this.#world.cluster.brokers[random.integer(0, 3)]!.restart()
    else if (choice < 0.7) {
      const topic = ['in', `${group}.state`][random.integer(0, 2)]!
      const { abort } = await this.#world.openTransaction(topic, random.integer(0, PARTITION_COUNT))
      this.#pending.push(sleep(random.integer(100, 1500)).then(abort))
    }
  }

  #join(group: 'sums' | 'windows'): void {
    const random = this.#random
    const member = this.#world.member()
    this.#members[group].push(member)
    const mayFail = (value: number | null): Promise<void> | undefined => {
      if (value === POISON) throw Object.assign(new Error('poison'), { retriable: false })
      if (random.fraction() < 0.02) throw new Error('a passing failure')
      return random.fraction() < 0.05 ? sleep(random.integer(0, 3)) : undefined
    }
    const running = member.consumer.run<number, string, number>({
      group,
      topics: group === 'sums' ? ['in', 'other'] : ['in'],
      sessionTimeoutMs: 1000,
      transactions: member.transactions,
      state: {},
      onError: { retry: { attempts: 100, initialBackoffMs: 1, maxBackoffMs: 5 }, otherwise: 'skip' },
      handler: ({ key, value }, { state }) => {
        state.set(key, (state.get(key) ?? 0) + value!)
        return mayFail(value)
      },
      window:
        group === 'sums'
          ? undefined
          : {
              sizeMs: SIZE_MS,
              graceMs: GRACE_MS,
              idleMs: 86_400_000,
              onClose: ({ key, value, start }, { tx }) =>
                tx.send({ topic: 'out', key: `${new Date(start).toISOString()}/${key}`, value }),
              onLate: ({ key, value }, { tx }) =>
                tx.send({ topic: 'out', key: `late ${key}`, value }).then(() => mayFail(value)),
            },
    })
    running.catch((error: unknown) => this.#killed.has(member) || this.#failures.push(error))
  }
}

for (const seed of testSeedRange(1)) {
  test(`state and closed windows equal a model, seed ${seed}`, async () => {
    await using world = await StateWorld.start({ in: PARTITION_COUNT, other: PARTITION_COUNT, out: 1 }, 3)
    await new History(world, testRandom('state model', seed)).run()
  })
}
