import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { NO_TRAFFIC, TrafficRates } from './traffic-rates.ts'

test('rates are computed from the newest snapshot that is old enough', () => {
  const rates = new TrafficRates(0)
  const traffic = new PartitionTraffic(new BrokerTraffic())
  traffic.recordWrite(600, 6000)
  assert.deepEqual(rates.ratesSince(rates.baseline(60_000), traffic, 60_000), {
    recordsIn: 10,
    bytesIn: 100,
    bytesOut: 0,
  })
  rates.takeSnapshot('minute', [traffic], 60_000)
  traffic.recordWrite(100, 1000)
  traffic.recordRead(50)
  assert.equal(rates.baseline(61_000), 'recent', 'a snapshot that is one second old is not used as the baseline')
  assert.deepEqual(rates.ratesSince('minute', traffic, 65_000), { recordsIn: 20, bytesIn: 200, bytesOut: 10 })
  assert.equal(rates.isSnapshotDue(64_000), false)
  assert.equal(rates.isSnapshotDue(65_000), true)
  rates.takeSnapshot('recent', [traffic], 65_000)
  traffic.recordWrite(5, 50)
  assert.equal(rates.baseline(70_000), 'recent')
  assert.deepEqual(rates.ratesSince('recent', traffic, 70_000), { recordsIn: 1, bytesIn: 10, bytesOut: 0 })
})

test('a partition without traffic keeps no snapshots, and a newly opened one counts from zero', () => {
  const rates = new TrafficRates(0)
  const total = new BrokerTraffic()
  const [idle, late] = [new PartitionTraffic(total), new PartitionTraffic(total)]
  rates.takeSnapshot('minute', [idle], 10_000)
  assert.equal(idle.samples, null)
  assert.equal(rates.ratesSince('minute', idle, 20_000), NO_TRAFFIC)
  late.recordWrite(10, 100)
  assert.equal(rates.ratesSince('minute', late, 20_000).recordsIn, 1)
})
