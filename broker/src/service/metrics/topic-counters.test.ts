import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { type CountedPartition, OTHER_LABEL, TopicCounters, type TopicCounts } from './topic-counters.ts'

const total = new BrokerTraffic()
const partitionOf = (topic: string): CountedPartition & { readonly traffic: PartitionTraffic } => {
  return { topic, traffic: new PartitionTraffic(total) }
}
const bytesOf = (counts: readonly TopicCounts[]) => Object.fromEntries(counts.map((each) => [each.topic, each.bytesIn]))

test('partitions are summed by topic, and reopening or removing one never decreases a sum', () => {
  const counters = new TopicCounters(10)
  const [one, two] = [partitionOf('orders'), partitionOf('orders')]
  one.traffic.recordWrite(1, 100)
  two.traffic.recordWrite(1, 50)
  assert.deepEqual(bytesOf(counters.collect([one, two])), { orders: 150 })
  const reopened = partitionOf('orders')
  reopened.traffic.recordWrite(1, 5)
  assert.deepEqual(bytesOf(counters.collect([one, reopened])), { orders: 155 })
  assert.deepEqual(bytesOf(counters.collect([one])), { orders: 155 })
  assert.deepEqual(bytesOf(counters.collect([])), {})
})

test('the busiest of 10,000 topics have their own counters, regardless of creation order', () => {
  const counters = new TopicCounters(100)
  const partitions = Array.from({ length: 10_000 }, (_, i) => partitionOf(`topic-${i}`))
  const busy = partitions.slice(9_900)
  let shown: readonly TopicCounts[] = []
  for (let look = 0; look < 3; look++) {
    for (const { traffic } of partitions) traffic.recordWrite(1, 10)
    for (const { traffic } of busy) traffic.recordWrite(1, 1000)
    shown = counters.collect(partitions)
    assert.equal(shown.length, 101)
  }
  assert.deepEqual(new Set(shown.map(({ topic }) => topic)), new Set([...busy.map(({ topic }) => topic), OTHER_LABEL]))
  assert.equal(shown.at(-1)?.topic, OTHER_LABEL)
})

test('topics with similar traffic do not displace each other', () => {
  const counters = new TopicCounters(1)
  const [first, second] = [partitionOf('first'), partitionOf('second')]
  for (let look = 0; look < 20; look++) {
    first.traffic.recordWrite(1, 100)
    second.traffic.recordWrite(1, look % 2 === 0 ? 150 : 90)
    assert.deepEqual(Object.keys(bytesOf(counters.collect([first, second]))), ['first', OTHER_LABEL])
  }
})

const steps = fc.array(
  fc.record({ topic: fc.nat(9), bytes: fc.nat(1000), isReopened: fc.boolean(), isLook: fc.boolean() }),
  { maxLength: 200 },
)

test('property: no exported topic counter decreases, and together they grow by the amount written', async () => {
  await fc.assert(
    fc.property(steps, fc.nat(5), (script, topicsMax) => {
      const counters = new TopicCounters(topicsMax)
      const partitions = Array.from({ length: 10 }, (_, i) => partitionOf(`t${i}`))
      let [last, written] = [bytesOf(counters.collect(partitions)), 0]
      for (const { topic, bytes, isReopened, isLook } of script) {
        partitions[topic]!.traffic.recordWrite(1, bytes)
        written += bytes
        if (!isLook && !isReopened) continue
        const shown = bytesOf(counters.collect(partitions))
        assert.ok(Object.keys(shown).length <= topicsMax + 1)
        const grown = Object.entries(shown).map(([name, value]) => value - (last[name] ?? 0))
        assert.ok(grown.every((growth) => growth >= 0))
        assert.equal(
          grown.reduce((sum, growth) => sum + growth, 0),
          written,
        )
        ;[last, written] = [shown, 0]
        if (isReopened) partitions[topic] = partitionOf(`t${topic}`)
      }
    }),
    { numRuns: 500 },
  )
})
