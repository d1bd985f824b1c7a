import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdminService, isStratalogError, MetadataService, ProduceService, type RpcMethod } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { decodeRequest, type RequestLimits } from './request-limits.ts'

const LIMITS: RequestLimits = { bytesMax: 1000, entriesMax: 5 }

function decode<In, Out>(method: RpcMethod<In, Out, never, unknown>, request: In): Out {
  return decodeRequest(method, method.requestSerialize(request), LIMITS).request
}

test('the entries of lists and maps are limited together, at every depth and also when packed', () => {
  const records = (headerCount: number) => ({ records: [{}, { headers: Array(headerCount).fill({ key: 'k' }) }] })
  const partitions = (count: number) => ({ topics: ['t'], partitions: Array(count).fill(100_000) })
  const configs = (count: number) => ({
    configs: Object.fromEntries(Array.from({ length: count }, (_, index) => [`key-${index}`, ''])),
  })
  const overLimit = { code: 'INVALID_REQUEST', message: /more than 5 list entries/ }
  assert.equal(decode(ProduceService.produceRecords, records(3)).records[1]!.headers.length, 3)
  assert.throws(() => decode(ProduceService.produceRecords, records(4)), overLimit)
  assert.deepEqual(decode(MetadataService.describeTopics, partitions(4)).partitions, Array(4).fill(100_000))
  assert.throws(() => decode(MetadataService.describeTopics, partitions(5)), overLimit)
  decode(AdminService.createTopic, configs(5))
  assert.throws(() => decode(AdminService.createTopic, configs(6)), overLimit)
  // Other users of the decoders have no limit.
  const { requestSerialize, requestDeserialize } = ProduceService.produceRecords
  assert.equal(requestDeserialize(requestSerialize(records(100))).records[1]!.headers.length, 100)
})

test('bytes are limited, and so is a field that is set over and over', () => {
  const method = ProduceService.produceRecords
  assert.throws(() => decodeRequest(method, Buffer.alloc(1001), LIMITS), /has 1001 bytes; the limit is 1000/)
  assert.throws(() => decodeRequest(method, Buffer.alloc(1000, Buffer.of(0x10, 1)), LIMITS), /more than 80 fields/)
})

test('any input is accepted or rejected cleanly', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
      try {
        decodeRequest(MetadataService.describeTopics, Buffer.from(bytes), LIMITS)
      } catch (error) {
        assert.ok(isStratalogError(error, 'INVALID_REQUEST'))
      }
    }),
    { numRuns: 2000 },
  )
})
