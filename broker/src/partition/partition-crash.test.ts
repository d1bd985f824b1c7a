/**
 * An idempotent producer keeps five batches in flight. The host stops at a disk operation, unsynced data is lost or
 * torn, the broker restarts, and the producer retries its unacknowledged batches.
 *
 * After the crash every acknowledged batch is at its offset; in the end every batch is in the log once and in order.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatchSync, iterateBatches, type LogRecord } from '@stratalog/proto/records'
import { decodeLogCheckpoint, LOG_CHECKPOINT_FILE } from '@stratalog/proto/segment-files'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import type { CrashLoss } from '../testing/disk/fake-disk.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

const BATCH_COUNT = 20
const IN_FLIGHT_MAX = 5
/** Small segments, so that the workload rolls and writes snapshots of the producer state. */
const VALUE_BYTES = 70_000

/** Each crash point is tested with the loss of all unsynced data, and with one of these in rotation. */
const MILDER_LOSSES: readonly ((seed: number) => CrashLoss)[] = [
  () => ({ keep: 'all' }),
  (seed) => ({ keep: 'random', seed }),
  () => ({ keep: 'torn', bytes: 0.5 }),
]

/** Sends from the first unacknowledged batch on, five at a time, until all are acknowledged or the disk has stopped. */
async function send(core: BrokerCore, fileSystem: FakeFileSystem, acknowledged: Map<number, number>): Promise<void> {
  let next = acknowledged.size
  let inFlight = 0
  let refused = false
  while (acknowledged.size < BATCH_COUNT && !fileSystem.stopped && !refused) {
    while (next < BATCH_COUNT && inFlight < IN_FLIGHT_MAX) {
      const sequence = next++
      inFlight++
      const batch = clientBatch(`b${sequence}`, { producerId: 9, baseSequence: sequence, valueBytes: VALUE_BYTES })
      core.partition('orders').produce(batch, { acks: 'all', timeoutMs: 1e6 }, (outcome) => {
        inFlight--
        if (outcome.kind === 'error') refused = true
        else if (!refused) acknowledged.set(sequence, outcome.baseOffset)
      })
    }
    await new Promise<void>((resolve) => setImmediate(resolve))
  }
}

async function sequencesOf(core: BrokerCore): Promise<Map<number, number>> {
  const found = new Map<number, number>()
  const partition = core.partition('orders')
  partition.checkInvariants()
  let next = 0
  for (;;) {
    const { bytes, nextOffset } = await partition.read(next, 400_000)
    if (bytes === null) return found
    for (const { position } of iterateBatches(bytes)) {
      for (const record of decodeBatchSync(bytes, position) as Iterable<LogRecord>) {
        const sequence: number = Number(/^b(\d+)-0/.exec(record.value!.toString('latin1', 0, 8))![1])
        assert.equal(found.has(sequence), false, `batch ${sequence} is duplicated`)
        found.set(sequence, record.offset)
      }
    }
    next = nextOffset
  }
}

async function crashAndFinish(step: number, loss: CrashLoss): Promise<boolean> {
  const fileSystem = new FakeFileSystem()
  const store = new MemoryStore()
  const core = await BrokerCore.start({ fileSystem, store, clock: new ManualClock() })
  await core.createTopic('orders', 1, { 'segment.bytes': '1048576' })
  const acknowledged = new Map<number, number>()
  fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
  await send(core, fileSystem, acknowledged)
  await settled()
  const stopped = fileSystem.stopped
  const survivor = fileSystem.crash(loss)
  const again = await BrokerCore.start({ fileSystem: survivor, store: store.crash(), clock: new ManualClock() })
  const kept = await sequencesOf(again)
  for (const [sequence, offset] of acknowledged)
    assert.equal(kept.get(sequence), offset, `acknowledged batch ${sequence} is missing or at another offset`)
  await send(again, survivor, acknowledged)
  const all = await sequencesOf(again)
  assert.deepEqual(
    [...all.keys()],
    Array.from({ length: BATCH_COUNT }, (_, i) => i),
  )
  assert.deepEqual(
    [...acknowledged].sort(([a], [b]) => a - b),
    [...all],
  )
  await again.stop()
  return stopped
}

test('after a crash at any disk operation acknowledged batches remain, and retries are written once', async (t) => {
  let runs = 0
  let step = 1
  for (; ; step++) {
    const losses: CrashLoss[] = [{ keep: 'none' }, MILDER_LOSSES[step % MILDER_LOSSES.length]!(step)]
    let stopped = false
    for (const loss of losses) {
      stopped = await crashAndFinish(step, loss)
      runs++
    }
    if (!stopped) break
  }
  t.diagnostic(`${step} crash points, ${runs} recoveries`)
})

/** @returns whether the process was killed before its first batch was acknowledged. */
async function killThenLosePower(step: number, loss: CrashLoss): Promise<boolean> {
  const fileSystem = new FakeFileSystem()
  const store = new MemoryStore()
  const core = await BrokerCore.start({ fileSystem, store, clock: new ManualClock() })
  await core.createTopic('orders', 1)
  const acknowledged = new Map<number, number>()
  fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
  await send(core, fileSystem, acknowledged)
  await settled()
  const wasFirstWrite = acknowledged.size === 0

  const afterKill = { fileSystem: fileSystem.kill(), store: store.kill() }
  await send(await BrokerCore.start({ ...afterKill, clock: new ManualClock() }), afterKill.fileSystem, acknowledged)
  await settled()
  assert.equal(acknowledged.size, BATCH_COUNT)

  const survivor = afterKill.fileSystem.crash(loss)
  const checkpoint = await survivor.readFile(`/data/topics/orders-0/${LOG_CHECKPOINT_FILE}`)
  assert.notEqual(decodeLogCheckpoint(checkpoint), null, `the checkpoint is torn after a kill at step ${step}`)
  const again = await BrokerCore.start({
    fileSystem: survivor,
    store: afterKill.store.crash(),
    clock: new ManualClock(),
  })
  assert.deepEqual(await sequencesOf(again), acknowledged)
  await again.stop()
  return wasFirstWrite
}

test("the files of a partition's first write are durable even if the process was killed while it created them", async () => {
  let step = 1
  while (await killThenLosePower(step, { keep: 'none' }))
    await killThenLosePower(step, { keep: 'random', seed: step++ })
  assert.ok(step > 8, `only ${step} steps`)
})
