/**
 * Tests the encoding of transaction records: they round-trip, and malformed or newer ones are rejected with a named
 * error.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { decodeTransactionRecord, encodeTransactionRecord, TransactionRecordError } from './transaction-codec.ts'
import type { Alias, ProducerValue, Registration, TransactionRecord } from './transaction-records.ts'
import { type Participant, participantKey, type TransactionId } from './transaction-types.ts'

const object = <Value>(model: { [Key in keyof Value]: fc.Arbitrary<Value[Key]> }): fc.Arbitrary<Value> =>
  fc.record(model, { noNullPrototype: true }) as fc.Arbitrary<Value>
const type = <Name extends string>(name: Name): fc.Arbitrary<Name> => fc.constant(name)
const epoch = fc.nat(0x7fff)
const topicId = fc.nat(3).map((n) => String(n).repeat(32))

const participant: fc.Arbitrary<Participant> = fc.oneof(
  object({ kind: type('partition'), topicId, partition: fc.nat(5) }),
  object({ kind: type('group'), groupId: fc.string({ minLength: 1, unit: 'grapheme' }) }),
)

const record: fc.Arbitrary<TransactionRecord> = object({
  type: type('producer'),
  producerId: fc.maxSafeNat(),
  value: fc.option(
    object<ProducerValue>({
      principal: fc.string({ unit: 'grapheme' }),
      timeoutMs: fc.integer({ min: 1, max: 900_000 }),
      producerEpoch: epoch,
      committedEpoch: fc.option(epoch),
      abandonedEpoch: fc.option(epoch),
      commits: fc.array(
        object({
          producerEpoch: epoch,
          decidedAtMs: fc.maxSafeNat(),
          participants: fc.uniqueArray(participant, { minLength: 1, maxLength: 8, selector: participantKey }),
        }),
        { maxLength: 3 },
      ),
      successorId: fc.option(fc.maxSafeNat()),
      registration: fc.option(
        object<Registration>({
          transactionalId: fc.string({ minLength: 1, unit: 'grapheme' }),
          firstEpoch: epoch,
          joined: fc.uniqueArray(participant, { maxLength: 8, selector: participantKey }),
          alias: fc.option(
            object<Alias>({
              producerId: fc.maxSafeNat(),
              producerEpoch: epoch,
              sequences: fc.dictionary(fc.constantFrom('partition a-0', 'partition b-1'), fc.nat(), {
                noNullPrototype: true,
              }),
            }),
          ),
          renewedFrom: fc.option(object<TransactionId>({ producerId: fc.maxSafeNat(), producerEpoch: epoch })),
        }),
      ),
    }),
  ),
})

/** Participants have no order. */
function sorted(record: TransactionRecord): TransactionRecord {
  if (record.value === null) return record
  const inOrder = (participants: readonly Participant[]) =>
    [...participants].sort((left, right) => (participantKey(left) < participantKey(right) ? -1 : 1))
  const { commits, registration } = record.value
  const value = {
    ...record.value,
    commits: commits.map((commit) => ({ ...commit, participants: inOrder(commit.participants) })),
    registration: registration && { ...registration, joined: inOrder(registration.joined) },
  }
  return { ...record, value }
}

test('records round-trip', async () => {
  await fc.assert(
    fc.property(record, (before) => {
      const { key, value } = encodeTransactionRecord(before)
      const after = decodeTransactionRecord(key, value)
      assert.deepEqual(sorted(after), sorted(before))
      assert.deepEqual(encodeTransactionRecord(after), { key, value }, 'equal records have equal bytes')
    }),
  )
})

function refusal(key: Uint8Array, value: Uint8Array | null): TransactionRecordError {
  try {
    decodeTransactionRecord(key, value)
  } catch (error) {
    assert.ok(error instanceof TransactionRecordError, String(error))
    return error
  }
  assert.fail('the record is read')
}

test('a record of a newer release is rejected with a hint', () => {
  const { key, value } = encodeTransactionRecord({ type: 'producer', producerId: 5, value: null })
  assert.equal(value, null)
  const newer = refusal(key, Buffer.from('\u0002{}'))
  assert.equal(newer.code, 'TRANSACTION_RECORD_TOO_NEW')
  assert.equal(newer.message, 'the state of producer 5 has version 2; this release reads version 1')
  assert.match(newer.hint, /release/)
  assert.equal(refusal(Buffer.from('\u0009{}'), null).code, 'TRANSACTION_RECORD_TOO_NEW')
})

test('corrupt records are rejected with a specific error', async () => {
  await fc.assert(
    fc.property(record, fc.nat(), fc.nat(255), fc.boolean(), (before, place, byte, isKey) => {
      const { key, value } = encodeTransactionRecord(before)
      const bytes = isKey || value === null ? key : value
      bytes[place % bytes.length] = byte
      try {
        decodeTransactionRecord(key, value)
      } catch (error) {
        assert.ok(error instanceof TransactionRecordError, String(error))
      }
    }),
  )
  for (const text of ['', '\u0001', '\u0001[]', '\u0001{"type":"producer"}', '\u0001{"type":"queue","producerId":1}']) {
    assert.equal(refusal(Buffer.from(text), null).code, 'TRANSACTION_RECORD_CORRUPT')
  }
})
