import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError, stratalog } from '@stratalog/proto'
import { MemoryStreamCall, memoryConnection } from '../../testing/memory-stream-call.ts'
import { TopicWatches } from './metadata.ts'

function open() {
  let metadataOffset = 0
  const watchers = new Set<() => void>()
  const watches = new TopicWatches({
    createDescriber: () => () => ({ topics: [], brokers: [], clusterId: 'c', metadataOffset }),
    watch: (onChange) => {
      watchers.add(onChange)
      return () => watchers.delete(onChange)
    },
  })
  const call = new MemoryStreamCall<never, stratalog.v1.DescribeTopicsResponse.$Properties>(memoryConnection(1e6))
  watches.open(stratalog.v1.DescribeTopicsRequest.create(), call)
  const change = () => {
    metadataOffset++
    for (const onChange of watchers) onChange()
  }
  const seen = () => call.received.map((message) => message.metadataOffset)
  return { call, watches, watchers, change, seen }
}

test('topics are sent immediately and after each change', () => {
  const { call, change, seen } = open()
  call.flush()
  assert.deepEqual(seen(), [0])
  change()
  call.flush()
  assert.deepEqual(seen(), [0, 1])
})

test('a client that does not read has one message pending, then receives the latest state', () => {
  const { call, change, seen } = open()
  for (let i = 0; i < 5; i++) change()
  assert.equal(call.written.length, 1)
  call.flush()
  call.flush()
  assert.deepEqual(seen(), [0, 5])
})

test('an ended watch is removed, and shutdown ends the others', () => {
  const first = open()
  first.call.disconnect()
  first.change()
  assert.equal(first.call.written.length, 0)
  assert.equal(first.watchers.size, 0)
  const second = open()
  second.watches.fail(new StratalogError('SHUTTING_DOWN'))
  assert.equal((second.call.outcome as StratalogError).code, 'SHUTTING_DOWN')
})
