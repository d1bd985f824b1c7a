import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { LinkedRequests } from '../../testing/network/linked-requests.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { History } from './history.ts'
import { HistoryRecorder, MINUTE_MS } from './history-recorder.ts'
import { TrafficRates } from './traffic-rates.ts'

const TOPIC = 'orders'

/** Brokers that remember, each with one partition of one topic. */
class World {
  readonly clock = new ManualClock(28_000_000 * MINUTE_MS + 10_000)
  readonly up = new Set<number>()
  readonly #links = new LinkedRequests()

  start(brokerId: number) {
    const { clock, up } = this
    up.add(brokerId)
    const requests = this.#links.add({
      clusterId: 'c',
      brokerId,
      directoryId: `d${brokerId}`,
      runs: ['r'],
      registeredAt: null,
      foundingId: null,
      version: '0',
      featureLevelMax: 6,
    } as never)
    const total = new BrokerTraffic()
    const traffic = new PartitionTraffic(total)
    const rates = new TrafficRates(clock.monotonicMs())
    const groups: GroupProgress[] = []
    const cluster = { liveness: () => new Map([1, 2].map((id) => [id, { isUp: up.has(id) }])) }
    const recorder = new HistoryRecorder({
      brokerId,
      clock,
      requests,
      cluster,
      rates,
      traffic: total,
      registry: { all: () => [{ topic: TOPIC, traffic }] },
      image: () => ({ brokers: new Map([1, 2].map((id) => [id, {}])) }),
      resetRateBaseline: (nowMs: number) => rates.takeSnapshot('minute', [total, traffic], nowMs),
      groups: { localProgress: async () => groups },
    } as never)
    recorder.begin()
    const history = new History({ recorder, cluster, requests, clock } as never)
    return { traffic, total, groups, history, recorder }
  }

  stop(brokerId: number, recorder: HistoryRecorder): void {
    recorder.close()
    this.up.delete(brokerId)
  }

  async minute(): Promise<void> {
    await this.clock.advance(MINUTE_MS)
    for (let i = 0; i < 5; i++) await settled()
  }
}

function progress(lagMs: number): GroupProgress {
  const lag = { lagMs, lagRecords: lagMs * 2 }
  return { groupId: 'g', memberCount: 1, topics: [{ topic: TOPIC, ...lag }], ...lag } as never
}

test('the cluster is the sum of its brokers, and its lag that of the slowest group', async () => {
  const world = new World()
  const [one, two] = [world.start(1), world.start(2)]
  await world.minute()
  one.traffic.recordWrite(600, 6000)
  one.total.produceLatency.observe(0.004)
  two.traffic.recordWrite(1200, 60)
  two.traffic.recordRead(120)
  one.groups.push(progress(30))
  two.groups.push({ ...progress(50), groupId: 'h' })
  await world.minute()
  for (const { history } of [one, two]) {
    const { recordsIn, bytesIn, bytesOut, lagMs, writeP99Ms } = history.ofBrokers(3, null)
    assert.deepEqual(
      [recordsIn, bytesIn, bytesOut],
      [
        [null, 0, 30],
        [null, 0, 101],
        [null, 0, 2],
      ],
    )
    assert.deepEqual([lagMs, writeP99Ms[2]! > 3], [[null, null, 50], true])
    assert.deepEqual(history.ofBrokers(1, 2).recordsIn, [20])
    const [topic] = await history.ofTopics([TOPIC], 2)
    assert.deepEqual([topic!.recordsIn, topic!.lagMs, topic!.writeP99Ms], [[0, 30], [null, 50], []])
    const [group, other] = await history.ofGroups(['g', 'unknown'], 1)
    assert.deepEqual([group!.lagRecords, other!.lagRecords], [[60], [null]])
  }
})

test('the history of a broker survives its loss, and is restored from its peers after a restart', async () => {
  const world = new World()
  const [one, two] = [world.start(1), world.start(2)]
  // The first minute has begun ten seconds ago.
  two.traffic.recordWrite(50, 50)
  await world.minute()
  world.stop(2, two.recorder)
  await world.minute()
  assert.deepEqual(one.history.ofBrokers(2, null).recordsIn, [1, 0])
  assert.deepEqual(one.history.ofBrokers(2, 2).recordsIn, [1, null])
  const [topic] = await one.history.ofTopics([TOPIC], 2)
  assert.deepEqual(
    topic!.recordsIn,
    [null, 0],
    'the value is unknown because the lost broker had records of some topic',
  )
  const again = world.start(2)
  await world.minute()
  assert.deepEqual(again.history.ofBrokers(3, null).recordsIn, [1, 0, 0])
  assert.deepEqual(again.history.ofBrokers(3, 2).recordsIn, [1, null, 0])
})
