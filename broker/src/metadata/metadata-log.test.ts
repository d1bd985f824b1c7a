import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { settled } from '@stratalog/test-support/manual-clock'
import type { KeyRange, KeyValueStore, StoreOperation } from '../storage/key-value-store.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { MemoryLogCluster } from '../testing/memory-replicated-log.ts'
import { MetadataError } from './metadata-error.ts'
import type { MetadataImage } from './metadata-image.ts'
import { encodeRecords, type MetadataChange, MetadataLog, type MetadataSubscriber } from './metadata-log.ts'
import { type MetadataRecord, newPartition } from './metadata-records.ts'
import { MetadataStore } from './metadata-store.ts'

const FOUNDED: MetadataRecord = {
  type: 'cluster-founded',
  clusterId: 'c',
  controllers: [{ brokerId: 1, generation: 0 }],
  featureLevel: 6,
}

const topicId = (serial: number): string => serial.toString(16).padStart(32, '0')

function created(serial: number): MetadataRecord {
  const partitions = [newPartition(0, [1])]
  return { type: 'topic-created', name: `topic-${serial}`, topicId: topicId(serial), partitions, configs: {} }
}

const executed = (serial: number): MetadataRecord => {
  return { type: 'command-executed', commandId: `c${serial}`, result: {} }
}

/** Batches that make ten topics and delete every third, with a change of leaders in between. */
function fill(log: MemoryLogCluster): void {
  const leader = log.replica(1)
  log.elect(1)
  leader.append(batchOf([FOUNDED]))
  for (let serial = 0; serial < 10; serial++) {
    leader.append(batchOf([created(serial), executed(serial)]))
    if (serial % 3 === 0) leader.append(batchOf([{ type: 'topic-deleted', topicId: topicId(serial) }]))
    log.commit()
    if (serial === 4) log.elect(1)
  }
}

function batchOf(records: readonly MetadataRecord[]): Buffer {
  const builder = new RecordBatchBuilder()
  for (const value of encodeRecords(records)) builder.append({ key: null, value })
  return builder.buildSync()
}

interface Follower {
  readonly metadataLog: MetadataLog
  readonly failures: unknown[]
  readonly carriedOut: MetadataChange[]
}

async function follow(log: MemoryLogCluster, disk: KeyValueStore, starts = true): Promise<Follower> {
  const failures: unknown[] = []
  const carriedOut: MetadataChange[] = []
  const metadataLog = await MetadataLog.open({
    log: log.replica(2),
    store: new MetadataStore(disk),
    extraWrites: (records) =>
      records
        .filter(({ type }) => type === 'topic-deleted')
        .map((record) => ({ kind: 'put', key: `local/deleted/${JSON.stringify(record)}`, value: Buffer.of(1) })),
    onFailed: (error) => failures.push(error),
  })
  if (starts) await metadataLog.subscribe(following((change) => carriedOut.push(change)))
  return { metadataLog, failures, carriedOut }
}

function following(apply: (change: MetadataChange) => void, start: () => Promise<void> = settled): MetadataSubscriber {
  return { start, apply: async (change) => apply(change), whenTopicApplied: settled }
}

/** The image and rows that applying the log must produce. */
async function expected(): Promise<{ image: MetadataImage; rows: Map<string, Buffer> }> {
  const log = new MemoryLogCluster()
  fill(log)
  const disk = new MemoryStore()
  const { metadataLog } = await follow(log, disk)
  await metadataLog.whenApplied(log.committedEnd)
  await metadataLog.close()
  return { image: metadataLog.image, rows: await rowsOf(disk) }
}

async function rowsOf(disk: MemoryStore): Promise<Map<string, Buffer>> {
  const rows = new Map<string, Buffer>()
  for await (const [key, value] of disk.iterate({ from: '', to: '~' })) rows.set(key, value)
  return rows
}

/** A store that simulates a power failure at a batch of operations, before or after it reaches the disk. */
class PoweredStore implements KeyValueStore {
  readonly getMany = (keys: readonly string[]) => Promise.all(keys.map((key) => this.get(key)))
  readonly compact = async () => undefined
  readonly #disk: MemoryStore
  readonly #stopAt: number
  readonly #when: 'before' | 'after'
  count = 0

  constructor(disk: MemoryStore, stopAt: number, when: 'before' | 'after') {
    this.#disk = disk
    this.#stopAt = stopAt
    this.#when = when
  }

  get stopped(): boolean {
    return this.count >= this.#stopAt
  }

  async batch(operations: readonly StoreOperation[], options: { readonly sync: boolean }): Promise<void> {
    if (this.stopped) return new Promise(() => undefined)
    this.count++
    if (this.stopped && this.#when === 'before') return new Promise(() => undefined)
    await this.#disk.batch(operations, options)
    if (this.stopped) return new Promise(() => undefined)
  }

  get(key: string): Promise<Buffer | null> {
    return this.#disk.get(key)
  }

  iterate(range: KeyRange): AsyncIterable<readonly [string, Buffer]> {
    return this.#disk.iterate(range)
  }

  reopen(): Promise<void> {
    return this.#disk.reopen()
  }

  close(): Promise<void> {
    return this.#disk.close()
  }
}

test('after a crash at each store batch, applying resumes with the first missing one', async (t) => {
  const { image, rows } = await expected()
  let crashes = 0
  for (const starts of [true, false]) {
    for (const when of ['before', 'after'] as const) {
      for (let step = 1; ; step++) {
        const log = new MemoryLogCluster()
        const disk = new MemoryStore()
        const powered = new PoweredStore(disk, step, when)
        const { metadataLog } = await follow(log, powered, starts)
        fill(log)
        for (let turn = 0; turn < 20 && !powered.stopped; turn++) await settled()
        const before = metadataLog.image.metadataOffset
        const survivor = disk.crash()
        const again = await follow(log, survivor)
        assert.ok(again.metadataLog.image.metadataOffset >= 0 && before <= log.committedEnd)
        await again.metadataLog.whenApplied(log.committedEnd)
        assert.deepEqual(again.failures, [])
        assert.deepEqual(again.metadataLog.image, image)
        await again.metadataLog.close()
        assert.deepEqual(await rowsOf(survivor), rows)
        crashes++
        if (!powered.stopped) break
      }
    }
  }
  t.diagnostic(`${crashes} crashes`)
})

test('changes are applied and reported in the order of the log', async () => {
  const log = new MemoryLogCluster()
  const { metadataLog, carriedOut } = await follow(log, new MemoryStore())
  const received: number[] = []
  metadataLog.onChange(({ after }) => {
    assert.equal(carriedOut.at(-1)?.after, after)
    received.push(after.metadataOffset)
  })
  fill(log)
  await metadataLog.whenApplied(log.committedEnd)
  assert.equal(carriedOut.length, 15)
  assert.deepEqual(
    received,
    carriedOut.map(({ after }) => after.metadataOffset),
  )
  for (const [i, { before }] of carriedOut.entries()) {
    if (i > 0) assert.deepEqual(before.topicsById, carriedOut[i - 1]!.after.topicsById)
  }
})

test('without a subscriber no change is applied, and few writes catch up with a long log', async () => {
  const log = new MemoryLogCluster()
  fill(log)
  const disk = new MemoryStore()
  const { metadataLog, carriedOut } = await follow(log, disk, false)
  await metadataLog.whenApplied(log.committedEnd)
  assert.equal(carriedOut.length, 0)
  assert.equal(disk.syncCount, 2, 'one sync before and one after the leader change')
  const started: MetadataImage[] = []
  await metadataLog.subscribe({
    ...following((change) => carriedOut.push(change)),
    start: async (image) => {
      await settled()
      started.push(image)
    },
  })
  assert.deepEqual(started, [metadataLog.image])
  log.replica(1).append(batchOf([created(20)]))
  log.commit()
  await metadataLog.whenApplied(log.committedEnd)
  assert.deepEqual(
    carriedOut.map(({ records }) => records.map(({ type }) => type)),
    [['topic-created']],
  )
})

test('changes are applied while a subscriber is still starting', async () => {
  const log = new MemoryLogCluster()
  const leader = log.replica(1)
  log.elect(1)
  leader.append(batchOf([FOUNDED]))
  log.commit()
  const { metadataLog } = await follow(log, new MemoryStore(), false)
  await metadataLog.whenApplied(log.committedEnd)
  const [starting, started] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const start = (): Promise<void> => {
    starting.resolve()
    return started.promise
  }
  const changes: string[] = []
  const onChange = ({ records }: MetadataChange): unknown => changes.push(...records.map(({ type }) => type))
  const subscribed = metadataLog.subscribe(following(onChange, start)).then(() => changes.push('started'))
  await starting.promise
  leader.append(batchOf([created(1)]))
  log.commit()
  await metadataLog.whenApplied(log.committedEnd)
  assert.deepEqual(changes, ['topic-created'])
  started.resolve()
  await subscribed
  assert.deepEqual(changes, ['topic-created', 'started'])
})

test('a change that fails to apply fails the metadata log, and a slow one does not block it', async () => {
  const log = new MemoryLogCluster()
  const { metadataLog, failures } = await follow(log, new MemoryStore(), false)
  const { promise, reject } = Promise.withResolvers<void>()
  await metadataLog.subscribe({ ...following(() => undefined), apply: () => promise })
  fill(log)
  await metadataLog.whenApplied(log.committedEnd)
  assert.deepEqual(failures, [])
  reject(new InvariantError('a broker must not continue like this'))
  await settled()
  assert.match(String(failures[0]), /must not continue/)
  assert.equal(failures.length, 1)
})

test('unreadable records fail the log and leave earlier changes intact', async () => {
  const bad: [Buffer, RegExp][] = [
    [raw('\u0003{}'), /version 3/],
    [raw('\u0002{"type":"from-the-future"}'), /does not know/],
    [raw('\u0002{"type":"topic-deleted"}'), /topicId/],
    [corrupted(batchOf([created(1)])), /checksum/],
  ]
  for (const [batch, text] of bad) {
    const log = new MemoryLogCluster()
    fill(log)
    const disk = new MemoryStore()
    const { metadataLog, failures } = await follow(log, disk)
    await metadataLog.whenApplied(log.committedEnd)
    const before = await rowsOf(disk)
    log.replica(1).append(batch)
    log.commit()
    const waiting = metadataLog.whenApplied(log.committedEnd)
    await assert.rejects(waiting, (error) => isStratalogError(error, 'STORAGE_ERROR'))
    assert.equal(failures.length, 1)
    assert.ok(failures[0] instanceof MetadataError)
    assert.match(failures[0].message, text)
    assert.equal(metadataLog.isLeader, false)
    assert.deepEqual(await rowsOf(disk), before)
  }
})

test('an unsupported feature level fails the metadata log', async () => {
  const log = new MemoryLogCluster()
  const leader = log.replica(1)
  log.elect(1)
  leader.append(batchOf([{ ...FOUNDED, featureLevel: 99 } as MetadataRecord]))
  log.commit()
  const { metadataLog, failures } = await follow(log, new MemoryStore())
  await assert.rejects(metadataLog.whenApplied(1))
  assert.match(String(failures[0]), /feature level 99/)
})

test('a failed store or log stops the metadata log; a corrupt replica is replaced', async () => {
  const log = new MemoryLogCluster()
  const disk = new MemoryStore()
  const { metadataLog, failures } = await follow(log, disk)
  disk.failWrites()
  fill(log)
  await assert.rejects(metadataLog.whenApplied(1))
  assert.match(String(failures[0]), /could not be stored/)

  const other = new MemoryLogCluster()
  fill(other)
  const replica = other.replica(3)
  const ends: unknown[] = []
  const store = new MetadataStore(new MemoryStore())
  const second = await MetadataLog.open({ log: replica, store, onFailed: (error) => ends.push(error) })
  replica.fail(new StratalogError('PARTITION_DAMAGED'))
  await settled()
  assert.deepEqual(ends, [])
  const renewed = other.replica(3)
  second.useLog(renewed)
  await second.whenApplied(other.committedEnd)
  renewed.fail(new StratalogError('STORAGE_ERROR'))
  assert.match(String(ends[0]), /log has failed/)
})

function raw(text: string): Buffer {
  const builder = new RecordBatchBuilder()
  builder.append({ key: null, value: Buffer.from(text) })
  return builder.buildSync()
}

/** Changes the last byte of the batch's value. */
function corrupted(batch: Buffer): Buffer {
  const position = batch.length - 2
  batch[position] = batch[position]! ^ 1
  return batch
}
