/** Tests the encoding of coordinator records: they round-trip, and malformed bytes are rejected with a named error. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import type { ClassicValue } from '../classic-groups/classic-value.ts'
import { type Assignment, assignmentOf } from './assignment.ts'
import type { CoordinatorRecord } from './group-records.ts'
import { decodeRecord, encodeRecord } from './record-codec.ts'
import { GroupRecordError } from './record-error.ts'
import { topicId } from './test/shard-fixture.ts'

const id = fc.string({ minLength: 1, maxLength: 255, unit: 'grapheme' })
const text = fc.string({ maxLength: 50, unit: 'grapheme' })
const object = <Value>(model: { [Key in keyof Value]: fc.Arbitrary<Value[Key]> }): fc.Arbitrary<Value> =>
  fc.record(model, { noNullPrototype: true }) as fc.Arbitrary<Value>
const optional = fc.option(fc.string({ minLength: 1, maxLength: 20 }))
const count = fc.maxSafeNat()
const epoch = fc.nat(0x7fffffff)
const ofTopic = fc.nat(1000).map(topicId)
const partitions: fc.Arbitrary<Assignment> = fc
  .array(fc.tuple(ofTopic, fc.array(fc.nat(100), { maxLength: 8 })), { maxLength: 5 })
  .map((entries) => assignmentOf(entries))
const orGone = <Value>(value: fc.Arbitrary<Value>): fc.Arbitrary<Value | null> => fc.option(value, { freq: 4 })
const type = <Name extends string>(name: Name): fc.Arbitrary<Name> => fc.constant(name)

const someBytes = fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes))
const classic: fc.Arbitrary<ClassicValue> = object({
  protocolType: text,
  protocol: optional,
  generation: epoch,
  leaderId: optional,
  members: fc.array(
    object({
      memberId: id,
      instanceId: optional,
      clientId: text,
      address: text,
      sessionTimeoutMs: epoch,
      rebalanceTimeoutMs: epoch,
      protocols: fc.array(object({ name: text, metadata: someBytes }), { maxLength: 2 }),
      assignment: someBytes,
    }),
    { maxLength: 3 },
  ),
})

const offset = fc.record(
  {
    offset: count,
    leaderEpoch: fc.integer({ min: -1, max: 0x7fffffff }),
    metadata: text,
    committedAtMs: count,
    interruption: object({ count: epoch, endOffset: count, underWay: fc.boolean() }),
  },
  { noNullPrototype: true, requiredKeys: ['offset', 'leaderEpoch', 'metadata', 'committedAtMs'] },
)

const record: fc.Arbitrary<CoordinatorRecord> = fc.oneof(
  object({
    type: type('group'),
    groupId: id,
    value: orGone(
      fc.record(
        {
          epoch,
          targetEpoch: epoch,
          assignor: text,
          topicsVersion: count,
          emptySinceMs: fc.option(fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER })),
          classic,
        },
        {
          noNullPrototype: true,
          requiredKeys: ['epoch', 'targetEpoch', 'assignor', 'topicsVersion', 'emptySinceMs'],
        },
      ),
    ),
  }),
  object({
    type: type('member'),
    groupId: id,
    memberId: id,
    value: orGone(
      object({
        instanceId: optional,
        clientId: text,
        address: text,
        rack: optional,
        topics: fc.array(text, { maxLength: 4 }),
        topicPattern: optional,
        rebalanceTimeoutMs: epoch,
        sessionTimeoutMs: epoch,
        assignor: optional,
      }),
    ),
  }),
  object({ type: type('target'), groupId: id, memberId: id, value: orGone(object({ partitions })) }),
  object({
    type: type('current'),
    groupId: id,
    memberId: id,
    value: orGone(
      object({
        memberEpoch: epoch,
        previousEpoch: fc.integer({ min: -1, max: 0x7fffffff }),
        assigned: partitions,
        revoking: partitions,
        away: fc.boolean(),
      }),
    ),
  }),
  object({
    type: type('offset'),
    groupId: id,
    topicId: ofTopic,
    partition: epoch,
    value: orGone(offset),
  }),
  object({
    type: type('staged-offsets'),
    groupId: id,
    producerId: count,
    producerEpoch: fc.nat(32_766),
    value: orGone(
      object({
        offsets: fc.array(object({ topicId: ofTopic, partition: epoch, value: offset }), { maxLength: 3 }),
        memberId: text,
      }),
    ),
  }),
  object({
    type: type('staged-offsets'),
    groupId: id,
    producerId: count,
    producerEpoch: fc.nat(32_766),
    value: object({
      offsets: fc.constant([]),
      memberId: fc.constant(''),
      jobs: fc.array(
        object({ topicId: ofTopic, partition: epoch, offsets: fc.array(count, { maxLength: 5 }), stagedAtMs: count }),
        { minLength: 1, maxLength: 3 },
      ),
    }),
  }),
  object({ type: fc.constantFrom('checkpoint-begin', 'checkpoint-end'), checkpointId: count }),
)

test('property: records round-trip', async () => {
  await fc.assert(
    fc.property(record, (each) => {
      const { key, value } = encodeRecord(each)
      assert.deepEqual(decodeRecord(key, value), each)
      assert.deepEqual(encodeRecord(each).key, key)
    }),
  )
})

test('property: arbitrary bytes are decoded, or rejected as corrupt or too new', async () => {
  const bytes = fc.uint8Array({ maxLength: 60 })
  await fc.assert(
    fc.property(bytes, fc.option(bytes), record, (key, value, each) => {
      const keys = [key, encodeRecord(each).key]
      for (const some of keys) {
        try {
          decodeRecord(some, value)
        } catch (error) {
          assert.ok(error instanceof GroupRecordError, String(error))
        }
      }
    }),
  )
})

test('an unknown record type is rejected as too new', () => {
  // Field 127, with an empty message.
  const unknown = Buffer.from([0xfa, 0x07, 0])
  assert.throws(() => decodeRecord(unknown, null), { code: 'GROUP_RECORD_TOO_NEW', retriable: false })
  assert.throws(() => decodeRecord(Buffer.from([0xff]), null), { code: 'GROUP_RECORD_CORRUPT' })
})
