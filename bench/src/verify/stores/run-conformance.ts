/** Runs the conformance suite of `ObjectStore` on a real S3 server, and checks how it rejects wrong configurations. */
import assert from 'node:assert/strict'
import { openStore, parseBucketUrl } from '@stratalog/bucket'
import { S3_TEST_ENV, STORE_CONFORMANCE } from '@stratalog/bucket/testing'
import { messageOf } from '@stratalog/proto'
import { type FaultyStore, openTestStore } from './store-server.ts'

/** More than one page of S3. */
const LISTED_COUNT = 1050
const OBJECT_BYTES = 16 * 1024 * 1024

/** Logs a line for each test, and returns whether all have passed. */
export async function runConformance(server: FaultyStore, log: (line: string) => void): Promise<boolean> {
  let hasPassed = true
  const attempt = async (name: string, run: () => Promise<void>): Promise<void> => {
    try {
      await run()
      log(`ok      ${name}`)
    } catch (error) {
      hasPassed = false
      log(`FAILED  ${name}: ${messageOf(error)}`)
    }
  }
  for (const [index, [name, run]] of Object.entries(STORE_CONFORMANCE).entries()) {
    const store = openTestStore(server.urlOf(`conformance/${index}`))
    await attempt(name, () => run(store, { listedCount: LISTED_COUNT }))
    await store.close()
  }
  const url = server.urlOf('rejected')
  await attempt('a wrong access key is rejected', () => assertRejected(url, { AWS_ACCESS_KEY_ID: 'wrong' }))
  await attempt('a wrong secret key is rejected', () => assertRejected(url, { AWS_SECRET_ACCESS_KEY: 'wrong' }))
  await attempt('a missing bucket is not a missing object', async () => {
    const store = openTestStore(url.replace('s3://', 's3://missing-'))
    const expected = { code: 'BUCKET_REQUEST_REJECTED', message: /NoSuchBucket/ }
    await Promise.all([store.get('key'), store.list('')].map((request) => assert.rejects(request, expected))).finally(
      () => store.close(),
    )
  })
  return hasPassed
}

async function assertRejected(url: string, wrongEnv: Readonly<Record<string, string>>): Promise<void> {
  const store = openStore(parseBucketUrl(url), { env: { ...S3_TEST_ENV, ...wrongEnv } })
  const expected = { code: 'BUCKET_REQUEST_REJECTED', hint: 'Check the access key and the secret key.' }
  try {
    await assert.rejects(store.put('key', Buffer.alloc(1)), expected)
    await assert.rejects(store.put('key', Buffer.alloc(OBJECT_BYTES)), expected)
    await assert.rejects(store.get('key'), expected)
    await assert.rejects(store.list(''), expected)
    await assert.rejects(store.delete('key'), expected)
  } finally {
    await store.close()
  }
}
