import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type InFlightMessage, LinkRate } from './link-rate.ts'

interface Line {
  readonly bytesPerMs: number
  readonly roundTripMs: number
}

/** A sender that always has more to say, on a line that takes one message after the other. */
class Sender {
  readonly rate = new LinkRate()
  readonly waitsMs: number[] = []
  sentBytes = 0
  #freeAtMs = 0
  #nowMs = 0
  readonly #inFlight: { readonly message: InFlightMessage; readonly respondedAtMs: number }[] = []

  run(line: Line, ms: number, messageBytes: number): void {
    const endMs = this.#nowMs + ms
    for (; this.#nowMs < endMs; this.#nowMs++) {
      while (this.#inFlight.length > 0 && this.#inFlight[0]!.respondedAtMs <= this.#nowMs) {
        const { message } = this.#inFlight.shift()!
        this.rate.delivered(message, this.#nowMs)
        this.waitsMs.push(this.#nowMs - message.sentMs)
      }
      while (this.rate.canSend) {
        const bytes = Math.min(messageBytes, Math.ceil(this.rate.boundBytes / 4))
        this.#freeAtMs = Math.max(this.#nowMs, this.#freeAtMs) + bytes / line.bytesPerMs
        this.#inFlight.push({
          message: this.rate.sent(bytes, this.#nowMs),
          respondedAtMs: this.#freeAtMs + line.roundTripMs,
        })
        this.sentBytes += bytes
      }
    }
  }
}

test('links of every rate and delay stay busy, and no message queues for long', () => {
  for (const bytesPerMs of [37, 300, 1_250, 12_500]) {
    for (const roundTripMs of [1, 50, 200, 600]) {
      const sender = new Sender()
      const line = { bytesPerMs, roundTripMs }
      sender.run(line, 20_000, 64 * 1024)
      const sentBefore = sender.sentBytes
      sender.waitsMs.length = 0
      sender.run(line, 20_000, 64 * 1024)
      const share = (sender.sentBytes - sentBefore) / (bytesPerMs * 20_000)
      const longestMs = Math.max(...sender.waitsMs)
      const where = `${bytesPerMs} bytes/ms, ${roundTripMs} ms: ${share.toFixed(2)}, ${longestMs} ms`
      assert.ok(share > 0.95, where)
      assert.ok(longestMs < roundTripMs + 4_000, where)
    }
  }
})

test('a fast network is never throttled', () => {
  const sender = new Sender()
  sender.run({ bytesPerMs: 500_000, roundTripMs: 2 }, 100, 1024 * 1024)
  assert.ok(sender.rate.boundBytes > 100 * 1024 * 1024)
})

test('the estimate follows a link that slows down and then speeds up', () => {
  const sender = new Sender()
  sender.run({ bytesPerMs: 1_250, roundTripMs: 50 }, 10_000, 64 * 1024)
  sender.run({ bytesPerMs: 37, roundTripMs: 50 }, 120_000, 64 * 1024)
  assert.ok(sender.rate.boundBytes < 37 * 3_000, `${sender.rate.boundBytes}`)
  sender.run({ bytesPerMs: 1_250, roundTripMs: 50 }, 20_000, 64 * 1024)
  assert.ok(sender.rate.boundBytes > 1_250 * 900, `${sender.rate.boundBytes}`)
})

test('a mostly idle sender does not mistake the link for a slow one', () => {
  const rate = new LinkRate()
  for (let nowMs = 0; nowMs < 100; nowMs += 10) rate.delivered(rate.sent(1_000_000, nowMs), nowMs + 5)
  const bound = rate.boundBytes
  for (let nowMs = 100; nowMs < 100_000; nowMs += 1_000) rate.delivered(rate.sent(100, nowMs), nowMs + 5)
  assert.ok(rate.boundBytes >= bound)
})
