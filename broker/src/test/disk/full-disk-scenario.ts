/**
 * A shared test scenario for a broker whose disk is full. It checks that writes are rejected, that everything else
 * continues to work, and that space can be freed.
 */
import assert from 'node:assert/strict'
import { AdminService, MetadataService, ProduceService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { readUpTo } from '../../testing/durability-fixture.ts'
import type { TestBroker } from '../../testing/test-broker.ts'

const MEBIBYTE = 1024 * 1024
const VALUE_BYTES = 128 * 1024
const CONFIGS = { 'segment.bytes': String(2 * MEBIBYTE) }

/**
 * Runs the scenario: fills the disk three times, frees space in a different way each time, and restarts the broker.
 * @param diskBytes size of the disk, some tens of MiB.
 */
export async function runFullDiskScenario(broker: TestBroker, diskBytes: number): Promise<void> {
  const scenario = new Scenario(broker, diskBytes)
  await scenario.createTopic('kept')
  for (let count = 0; count < 3; count++) await scenario.write('kept')
  for (const freeSpace of [deleteRecords, lowerRetention, deleteTopic]) {
    await scenario.createTopic('large')
    const end = await scenario.fill('large')
    await scenario.assertUsableWhileFull(`made-before-${freeSpace.name}`)
    await freeSpace(scenario.client, end)
    await until(async () => (await scenario.write('kept')) === null, `free space after ${freeSpace.name}`)
    if (freeSpace === deleteTopic) continue
    // A retained topic would be reclaimed while the next round fills the disk.
    await scenario.client.call(AdminService.deleteTopic, { name: 'large', permanent: true })
  }
  scenario.client[Symbol.dispose]()
  await broker.restart()
  const afterRestart = new Scenario(broker, diskBytes)
  await afterRestart.assertHasRecords('kept', scenario.acknowledgedCounts.get('kept') ?? 0)
  assert.equal(await afterRestart.write('kept'), null)
  afterRestart.client[Symbol.dispose]()
}

async function deleteRecords(client: WireClient, end: number): Promise<void> {
  await client.call(AdminService.deleteRecords, { topic: 'large', partition: 0, beforeOffset: Math.floor(end / 2) })
}

async function lowerRetention(client: WireClient): Promise<void> {
  const set = { 'retention.bytes': String(4 * MEBIBYTE) }
  await client.call(AdminService.alterTopicConfig, { name: 'large', set })
}

async function deleteTopic(client: WireClient): Promise<void> {
  await client.call(AdminService.deleteTopic, { name: 'large' })
}

class Scenario {
  readonly client: WireClient
  /** The number of acknowledged records, by topic. */
  readonly acknowledgedCounts = new Map<string, number>()
  readonly #diskBytes: number

  constructor({ bootstrap }: TestBroker, diskBytes: number) {
    this.client = new WireClient(bootstrap)
    this.#diskBytes = diskBytes
  }

  async createTopic(name: string): Promise<void> {
    await this.client.call(AdminService.createTopic, { name, configs: CONFIGS })
    this.acknowledgedCounts.set(name, 0)
  }

  /**
   * Writes a record.
   * @returns the error's reason if the write was rejected, or null.
   */
  async write(topic: string): Promise<string | null> {
    const records = [{ value: Buffer.alloc(VALUE_BYTES, this.acknowledgedCounts.get(topic)) }]
    const { acks } = await this.client.call(ProduceService.produceRecords, { topic, records, timeoutMs: 5000 })
    const reason = acks[0]?.error?.reason ?? null
    if (reason === null) this.acknowledgedCounts.set(topic, (this.acknowledgedCounts.get(topic) ?? 0) + 1)
    return reason
  }

  /**
   * Writes until the broker reports a full disk.
   * @returns the number of records.
   */
  async fill(topic: string): Promise<number> {
    let reason: string | null = null
    while (reason === null) {
      reason = await this.write(topic)
      assert.ok(
        this.acknowledgedCounts.get(topic)! * VALUE_BYTES < this.#diskBytes,
        'more was written than the disk holds',
      )
    }
    assert.equal(reason, 'DISK_FULL')
    return this.acknowledgedCounts.get(topic)!
  }

  /** Checks that on a full disk the problem is reported, records can be read, and topics can be created. */
  async assertUsableWhileFull(newTopic: string): Promise<void> {
    const { brokers, problems } = await this.client.call(MetadataService.describeCluster, {})
    assert.match(problems.join('\n'), /its disk has \d+ of \d+ MiB free, \d+ MiB of them in reserve: it rejects writes/)
    const { diskFreeBytes, diskBytes } = brokers[0]!
    assert.equal(diskBytes, this.#diskBytes)
    assert.ok(diskFreeBytes! > 0 && diskFreeBytes! < diskBytes! / 3)
    await this.assertHasRecords('kept', this.acknowledgedCounts.get('kept')!)
    await this.createTopic(newTopic)
    assert.equal(await this.write(newTopic), 'DISK_FULL')
  }

  async assertHasRecords(topic: string, count: number): Promise<void> {
    assert.ok(count > 0)
    const values = await readUpTo(this.client, topic, count)
    assert.ok(values.length >= count, `${topic} has ${values.length} of ${count} records`)
  }
}
