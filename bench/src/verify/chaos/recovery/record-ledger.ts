/** Writes records to a topic, remembers where each was acknowledged, and checks the topic against that. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import type { RecoveryCluster } from './recovery-cluster.ts'

export const TOPIC = 'orders'
export const PARTITION_COUNT = 3
const SEND_INTERVAL_MS = 5
/** Bounds the wait for a write that is in flight when its partition loses the majority. */
const DELIVERY_TIMEOUT_MS = 3000

export interface AcknowledgedRecord {
  readonly partition: number
  readonly offset: number
  readonly value: string
}

export class RecordLedger {
  readonly #cluster: RecoveryCluster
  #acknowledged: AcknowledgedRecord[] = []
  #sentCount = 0

  constructor(cluster: RecoveryCluster) {
    this.#cluster = cluster
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.length
  }

  /** Writes this many batches to each partition. */
  async writeBatches(batchCount: number): Promise<void> {
    await using producer = createProducer(this.#cluster.client)
    for (let batch = 0; batch < batchCount; batch++)
      await Promise.all(Array.from({ length: 5 * PARTITION_COUNT }, () => this.#send(producer)))
  }

  /** Writes continuously while `disaster` runs. Writes may fail, and then have an unknown outcome. */
  async writeDuring(disaster: () => Promise<void>): Promise<void> {
    await using producer = createProducer(this.#cluster.client, { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS })
    const sends: Promise<unknown>[] = []
    let isOver = false
    const writing = (async () => {
      for (; !isOver; await sleep(SEND_INTERVAL_MS)) sends.push(this.#send(producer).catch(() => undefined))
    })()
    try {
      await disaster()
    } finally {
      isOver = true
      await writing
      await Promise.all(sends)
    }
  }

  /** Stops expecting the records that a plan gives up, and returns them. */
  acceptLoss(plans: readonly { topic: string; partition: number; endOffset: number }[]): AcknowledgedRecord[] {
    const isLost = ({ partition, offset }: AcknowledgedRecord): boolean =>
      plans.some((plan) => plan.topic === TOPIC && plan.partition === partition && offset >= plan.endOffset)
    const lost = this.#acknowledged.filter(isLost)
    this.#acknowledged = this.#acknowledged.filter((record) => !isLost(record))
    return lost
  }

  /** Stops expecting the older half of a partition's records, and returns the first record that remains. */
  acceptDeletionOfHalf(partition: number): AcknowledgedRecord {
    const records = this.#acknowledged.filter((record) => record.partition === partition)
    const deleted = new Set(records.splice(0, records.length / 2))
    this.#acknowledged = this.#acknowledged.filter((record) => !deleted.has(record))
    return records[0]!
  }

  /** Throws unless every expected record is at its acknowledged offset, and no record occurs twice. */
  async verify(): Promise<void> {
    const places = new Map<string, string>()
    await using consumer = createConsumer(this.#cluster.client)
    const subscription = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
    for await (const { partition, offset, value } of subscription) {
      assert.ok(!places.has(String(value)), `${value} is duplicated`)
      places.set(String(value), `${partition}@${offset}`)
    }
    for (const { partition, offset, value } of this.#acknowledged)
      assert.equal(places.get(value), `${partition}@${offset}`, `${value} is not at its acknowledged offset`)
    assert.ok(this.#acknowledged.length > 0)
  }

  async #send(producer: Producer): Promise<void> {
    const number = this.#sentCount++
    const value = `order ${number}`
    const { partition, offset } = await producer.send({ topic: TOPIC, partition: number % PARTITION_COUNT, value })
    this.#acknowledged.push({ partition, offset, value })
  }
}
