import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import { BuilderPool } from './builder-pool.ts'
import type { AcksName } from './config.ts'
import { type InFlightBatch, LeaderStream } from './leader-stream.ts'
import { PartitionQueue } from './partition-queue.ts'
import { ProducerBatch } from './producer-batch.ts'
import type { ProduceHandlers, SenderEnvironment } from './sender-environment.ts'

const BROKER = { brokerId: 0, host: 'none', port: 1 }
const BYTES = Buffer.from('batch')
const FRAME_BYTES = 100_000
const RECORDS_PER_BATCH = 3

const ignore = (): void => {}

/**
 * A link on a stream that the test scripts. `log` records the calls that the link makes to its sender and its stream.
 */
class Harness {
  readonly log: string[] = []
  readonly written: (() => void)[] = []
  readonly link: LeaderStream
  handlers: ProduceHandlers | null = null
  nowMs = 0
  readonly #timers = new Set<{ atMs: number; callback: () => void }>()
  readonly frame = Buffer.allocUnsafeSlow(FRAME_BYTES)
  readonly #queue: PartitionQueue

  constructor(acks: AcksName) {
    const options = { idempotent: false, maxInFlight: 5, lingerMs: 0, deliveryTimeoutMs: 1_000, compresses: false }
    const events = { sealed: ignore, split: () => [], acknowledged: ignore, failed: ignore }
    this.#queue = new PartitionQueue('t', 0, { ...options, random: () => 0 }, events)
    const tell = (what: string, { batch }: InFlightBatch): void => void this.log.push(`${batch.ordinal} ${what}`)
    this.link = new LeaderStream(
      BROKER,
      this.#port(),
      { acks, requestTimeoutMs: 1_000 },
      {
        onAck: (awaited, ack) => tell(ack.durability, awaited),
        onError: (awaited, error) => tell(error.code, awaited),
        onBatchRejected: (error) => this.log.push(`refused ${error.code} ${error.topic}-${error.partition}`),
        onUndelivered: ({ recordCount, error }) => this.log.push(`undelivered ${recordCount} ${error.code}`),
        onLost: (lost, error) => {
          for (const awaited of lost) tell(`lost ${error.code}`, awaited)
        },
        onWritable: ignore,
      },
    )
  }

  send(ordinal: number, bytes: Buffer = BYTES): void {
    const batch = new ProducerBatch('t', 0, ordinal, 0, new BuilderPool('none', undefined).acquire())
    Object.defineProperty(batch, 'recordCount', { value: RECORDS_PER_BATCH })
    this.link.add(this.#queue, batch, bytes, Buffer.alloc(16))
    this.link.flush()
  }

  advance(ms: number): void {
    this.nowMs += ms
    for (const timer of [...this.#timers]) if (timer.atMs <= this.nowMs && this.#timers.delete(timer)) timer.callback()
  }

  #port(): SenderEnvironment {
    return {
      now: () => this.nowMs,
      soon: (callback) => setImmediate(callback),
      after: (ms, callback) => {
        const timer = { atMs: this.nowMs + ms, callback }
        this.#timers.add(timer)
        return () => void this.#timers.delete(timer)
      },
      random: () => 0,
      leaderOf: () => ({ kind: 'unknown' }),
      refresh: () => Promise.resolve(null),
      waitForNewLeader: () => Promise.resolve(false),
      markSuspect: ignore,
      applyLeader: () => false,
      preconnect: ignore,
      applyPartitionCount: ignore,
      openStream: (_broker, handlers) => {
        this.handlers = handlers
        return {
          write: (_message, _bytes, { onWritten, onFramed }) => {
            onFramed?.(this.frame)
            this.written.push(onWritten ?? ignore)
            return true
          },
          end: () => this.log.push('end'),
          close: () => this.log.push('close'),
        }
      },
    }
  }
}

function receive({ handlers }: Harness, response: stratalog.v1.ProduceResponse.$Properties): void {
  handlers?.onMessage(stratalog.v1.ProduceResponse.create(response))
}

test('without acknowledgements a batch is settled when it was written, and confirm waits for the broker', async () => {
  const harness = new Harness('none')
  harness.send(0)
  assert.deepEqual(harness.log, [])
  harness.written[0]?.()
  assert.deepEqual(harness.log, ['0 none'])
  let finished = false
  const finish = harness.link.requestConfirmation().then(() => {
    finished = true
  })
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(finished, false)
  harness.handlers?.onEnd(null)
  await finish
  harness.link.close()
  assert.deepEqual(harness.log, ['0 none', 'end'])
})

test('a stream that fails reports its written batches as undelivered and returns the others', async () => {
  const harness = new Harness('none')
  harness.send(0)
  harness.send(1)
  harness.written[0]?.()
  const finish = harness.link.requestConfirmation()
  harness.handlers?.onEnd(new StratalogError('NETWORK_EXCEPTION'))
  await finish
  harness.written[1]?.()
  assert.deepEqual(harness.log, ['0 none', 'end', 'undelivered 3 NETWORK_EXCEPTION', '1 lost NETWORK_EXCEPTION'])
})

test('only a clean stream end after confirm confirms records; errors, an early end and close report them', () => {
  const endings: [string, (harness: Harness) => void][] = [
    ['SHUTTING_DOWN', ({ handlers }) => handlers?.onEnd(new StratalogError('SHUTTING_DOWN'))],
    ['NETWORK_EXCEPTION', ({ handlers }) => handlers?.onEnd(null)],
    ['CLIENT_CLOSED', ({ link }) => link.close()],
    [
      'SESSION_ENDED',
      ({ link, handlers }) => {
        void link.requestConfirmation()
        handlers?.onEnd(new StratalogError('SESSION_ENDED'))
      },
    ],
  ]
  for (const [code, end] of endings) {
    const harness = new Harness('none')
    harness.send(0)
    harness.send(1)
    for (const written of harness.written) written()
    end(harness)
    assert.equal(harness.log.at(-1), `undelivered 6 ${code}`)
  }
})

test('a periodic confirmation holds back new batches, and limits what a later failure reports', () => {
  const harness = new Harness('none')
  harness.send(0)
  harness.written[0]?.()
  harness.advance(10_000)
  assert.equal(harness.link.hasCapacity(harness.nowMs), false)
  harness.handlers?.onEnd(null)
  assert.equal(harness.link.hasCapacity(harness.nowMs), true)
  harness.send(1)
  harness.written[1]?.()
  harness.handlers?.onEnd(new StratalogError('NETWORK_EXCEPTION'))
  assert.deepEqual(harness.log, ['0 none', 'end', '1 none', 'undelivered 3 NETWORK_EXCEPTION'])
})

test('a confirmation times out, but not while the broker throttles the client', async () => {
  const harness = new Harness('none')
  harness.send(0)
  harness.written[0]?.()
  const confirmed = harness.link.requestConfirmation()
  receive(harness, { throttleMs: 5_000 })
  harness.advance(3_000)
  harness.advance(3_000)
  assert.deepEqual(harness.log, ['0 none', 'end'])
  harness.advance(3_000)
  await confirmed
  assert.deepEqual(harness.log, ['0 none', 'end', 'close', 'undelivered 3 NETWORK_EXCEPTION'])
})

test('a rejected batch is reported once, with its records and partition', () => {
  const harness = new Harness('none')
  harness.send(0)
  harness.written[0]?.()
  const error = new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic: 't', partition: 0 })
  receive(harness, { acks: [{ correlationId: 1, error: toErrorDetail(error) }] })
  harness.link.close()
  assert.deepEqual(harness.log.slice(1), [
    'undelivered 3 NOT_LEADER_OR_FOLLOWER',
    'refused NOT_LEADER_OR_FOLLOWER t-0',
    'close',
  ])
})

test('with acknowledgements only the response settles a batch, and there is nothing to confirm', async () => {
  const harness = new Harness('all')
  harness.send(0)
  harness.written[0]?.()
  assert.deepEqual(harness.log, [])
  const durability = stratalog.v1.Durability.DURABILITY_FSYNCED
  receive(harness, { acks: [{ correlationId: 1, baseOffset: 7, durability }] })
  await harness.link.requestConfirmation()
  assert.deepEqual(harness.log, ['0 fsynced'])
})

test('the memory of a message is freed once it is written and acknowledged, but not if its stream failed', () => {
  const response = { acks: [{ correlationId: 1, baseOffset: 7 }] }
  const steps = [(harness: Harness) => harness.written[0]?.(), (harness: Harness) => receive(harness, response)]
  for (const order of [steps, steps.toReversed()]) {
    const harness = new Harness('all')
    harness.send(0)
    order[0]?.(harness)
    assert.equal(harness.frame.length, FRAME_BYTES)
    order[1]?.(harness)
    assert.equal(harness.frame.length, 0)
  }
  const broken = new Harness('all')
  broken.send(0)
  broken.written[0]?.()
  broken.handlers?.onEnd(null)
  receive(broken, response)
  assert.equal(broken.frame.length, FRAME_BYTES)
})

test('a broker that throttles the client does not count as unresponsive', () => {
  const harness = new Harness('all')
  harness.send(0)
  receive(harness, { throttleMs: 60_000 })
  harness.link.checkStall(60_000)
  assert.deepEqual(harness.log, [])
  harness.link.checkStall(70_000)
  assert.deepEqual(harness.log, ['close', '0 lost NETWORK_EXCEPTION'])
})

test('batches grow while the broker has a large backlog and still responds', () => {
  const harness = new Harness('all')
  const respond = (correlationId: number): void => receive(harness, { acks: [{ correlationId }] })
  const growthMs = (nowMs = 0): number => harness.link.fillDelayMs(nowMs)
  for (let ordinal = 1; ordinal <= 4; ordinal++) harness.send(ordinal)
  assert.equal(growthMs(), 0)
  harness.send(5)
  assert.equal(growthMs(), 50)
  respond(1)
  assert.equal(growthMs(), 0)
  harness.send(6, Buffer.alloc(4 * 1024 * 1024))
  assert.equal(growthMs(), 10_000)
  assert.equal(growthMs(1e9), 50)
  respond(6)
  assert.equal(growthMs(), 0)
  for (let ordinal = 7; ordinal <= 102; ordinal++) harness.send(ordinal)
  assert.equal(growthMs(), 10_000)
})
