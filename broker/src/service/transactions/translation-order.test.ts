import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { TranslationOrder } from './translation-order.ts'

/** Returns a function that sends a batch of one record, and returns whether it was admitted. */
function newSender(): (baseSequence: number, outcome?: 'settles' | 'fails') => boolean {
  const order = new TranslationOrder(new ManualClock())
  return (baseSequence, outcome = 'settles') => {
    const batch = { producerId: 1, producerEpoch: 0, baseSequence, recordCount: 1 }
    if (!order.admits('orders-0', batch)) return false
    if (outcome === 'fails') order.onFailed('orders-0', batch)
    else order.onSettled('orders-0', batch)
    return true
  }
}

test('consecutive batches and their retries pass at once', () => {
  const send = newSender()
  for (const sequence of [0, 1, 2, 1, 2, 3]) assert.ok(send(sequence), String(sequence))
})

test('a producer that comes from another broker retries once', () => {
  const send = newSender()
  assert.deepEqual([send(40), send(41), send(40), send(41), send(42)], [false, false, true, true, true])
})

test('later batches wait for as long as the coordinator fails to translate an earlier one', () => {
  const send = newSender()
  for (const sequence of [0, 1, 2]) send(sequence)
  // The client has aborted, and uses sequence 1 again.
  for (let round = 0; round < 3; round++)
    assert.deepEqual([send(1, 'fails'), send(2), send(3)], [true, false, false], `round ${round}`)
  assert.deepEqual([send(1), send(2), send(3)], [true, true, true])
})
