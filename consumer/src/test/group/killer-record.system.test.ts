/** Poison records, which crash every process that handles them. Each member is a separate process. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { until } from '@stratalog/test-support'
import { DEAD_LETTER_HEADERS } from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

const MEMBER = fileURLToPath(new URL('killer-member.ts', import.meta.url))

/** Keeps so many members alive, as a service manager does. */
class Fleet implements AsyncDisposable {
  /** Of processes that a record has ended. */
  endedCount = 0
  readonly handled: Set<string> = new Set()
  readonly #args: readonly string[]
  readonly #members = new Set<ChildProcess>()
  #isOver = false

  constructor(memberCount: number, args: readonly string[]) {
    this.#args = args
    for (let index = 0; index < memberCount; index++) this.#start()
  }

  #start(): void {
    const member = spawn(process.execPath, [...process.execArgv, MEMBER, ...this.#args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    this.#members.add(member)
    createInterface({ input: member.stdout }).on('line', (line) => this.handled.add(line.slice('handled '.length)))
    member.once('exit', (_, signal) => {
      this.#members.delete(member)
      if (this.#isOver) return
      assert.equal(signal, 'SIGKILL')
      this.endedCount++
      this.#start()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true
    await Promise.all(
      [...this.#members].map(async (member) => {
        const exited = once(member, 'exit')
        member.kill('SIGKILL')
        await exited
      }),
    )
  }
}

it('records that crash the consumer are dead-lettered after maxDeliveries, and no others are', async () => {
  await using world = await GroupWorld.start(4)
  const counts = [300, 20, 20, 20]
  for (const [partition, count] of counts.entries()) {
    const values = Array.from({ length: count }, (_, index) => `v${index}`)
    if (partition === 0) values[150] = 'kill'
    await world.write(partition, values)
  }
  await using fleet = new Fleet(2, [world.broker.bootstrap, '8', '3'])
  await until(async () => (await world.committed(4)).join() === counts.join(), 'everything is processed')
  assert.equal(fleet.endedCount, 3)
  assert.equal(fleet.handled.size, 359)
  assert.ok(!fleet.handled.has('0 150'))
  const reader = await world.join({ group: 'morgue', topics: ['dead'] })
  const { value: letter } = await reader.subscription.records().next()
  const headers = new Map(letter?.headers.map(({ key, value }) => [key, String(value)]))
  assert.equal(headers.get(DEAD_LETTER_HEADERS.offset), '150')
  assert.equal(headers.get(DEAD_LETTER_HEADERS.attempts), '3')
  assert.equal(headers.get(DEAD_LETTER_HEADERS.error), 'DELIVERIES_EXCEEDED')
  const queries = range(0, 4).map((partition) => ({ topic: 'dead', partition, position: 'latest' }) as const)
  const ends = await world.client.admin.listOffsets(queries)
  assert.equal(ends.filter((end) => end.visibleEnd === 1).length, 1)
  assert.equal(ends.filter((end) => end.visibleEnd === 0).length, 3)
})
