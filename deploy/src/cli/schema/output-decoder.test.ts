import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '@stratalog/client'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { SchemaRegistryClient } from '@stratalog/registry/client'
import { OutputDecoder } from './output-decoder.ts'

const RECORD = { key: null, value: Buffer.of(0, 0, 0, 0, 7), headers: [] }

/** Decodes two records on a cluster whose registry fails with `code`, and returns the number of requests. */
async function decodeTwice(code: ErrorName): Promise<number> {
  let requestCount = 0
  const schemas = new SchemaRegistryClient(() => {
    requestCount++
    return Promise.reject(new StratalogError(code))
  })
  const flags = { decode: true, output: 'table' } as const
  const decoder = new OutputDecoder({ schemas } as Client, flags, { parts: ['value'], describe: () => 'a record' })
  for (const record of [RECORD, RECORD]) assert.deepEqual(await decoder.decode(record), { key: null, value: null })
  return requestCount
}

test('data stays binary if the user may not read the schema', async () => {
  assert.equal(await decodeTwice('TOPIC_AUTHORIZATION_FAILED'), 1)
})

test('any other failure of the registry is an error that names the record', async () => {
  await assert.rejects(decodeTwice('SCHEMA_REGISTRY_UNAVAILABLE'), /the schema of a record cannot be fetched/)
})
