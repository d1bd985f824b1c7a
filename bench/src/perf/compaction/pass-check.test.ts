import { deepEqual, doesNotThrow, throws } from 'node:assert/strict'
import { test } from 'node:test'
import type { KeyUpdate } from './key-writer.ts'
import { assertSuperseded, PassCheck } from './pass-check.ts'

/** A record of the key `k` at this offset; a tombstone if `sequence` is null. */
function record(offset: number, sequence: number | null) {
  return { offset, key: Buffer.from('k'), value: sequence === null ? null : Buffer.from(`${sequence}...`) }
}

function update(offset: number, value: string | null = '7...'): ReadonlyMap<string, KeyUpdate> {
  return new Map([['k', { sequence: 7, value, offset }]])
}

function passOver(...records: ReturnType<typeof record>[]): PassCheck {
  const check = new PassCheck()
  for (const each of records) check.checkRecord(each)
  return check
}

test('offsets and the sequence numbers of a key must increase, even across tombstones', () => {
  doesNotThrow(() => passOver(record(3, null), record(5, 0), record(8, null), record(9, null), record(10, 4)))
  throws(() => passOver(record(5, 1), record(5, 2)), /offset 5 follows 5/)
  throws(() => passOver(record(5, 2), record(6, null), record(7, 2)), /update 2 of k at 7 follows 2/)
})

test('an update counts as seen if it or a later record of its key was read, even a tombstone', () => {
  deepEqual(passOver(record(20, 7)).unseenUpdates(update(20)), new Map())
  deepEqual(passOver(record(31, null)).unseenUpdates(update(20)), new Map())
  deepEqual(passOver(record(19, 6)).unseenUpdates(update(20)), update(20))
  deepEqual(passOver().unseenUpdates(update(20)), update(20))
  deepEqual(passOver().unseenUpdates(update(20, null)), new Map())
})

test('an unseen update must be superseded by an update beyond the pass or by a tombstone', () => {
  throws(() => assertSuperseded(update(20), update(20), 50), /update 7 of k at 20 is missing before 50/)
  throws(() => assertSuperseded(update(20), update(49), 50), /missing/)
  throws(() => assertSuperseded(update(20), new Map(), 50), /missing/)
  doesNotThrow(() => assertSuperseded(update(20), update(50), 50))
  doesNotThrow(() => assertSuperseded(update(20), update(30, null), 50))
})
