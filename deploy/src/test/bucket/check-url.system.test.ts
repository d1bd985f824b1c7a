import assert from 'node:assert/strict'
import { readdirSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'

test('bucket check URL passes on a directory, and leaves nothing in it', async () => {
  using directory = new TemporaryDirectory()
  const { status, stdout, stderr } = await runCommand(['bucket', 'check', pathToFileURL(directory.path).href])
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' })
  assert.match(String(stdout), /^LIST shows every completed PUT +[\d.]+ m?s +ok$/m)
  assert.deepEqual(readdirSync(directory.path), [])
})

test("bucket check URL fails with the store's error", async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('file'), '')
  const url = pathToFileURL(directory.join('file', 'bucket')).href
  const { status, stdout, stderr } = await runCommand(['bucket', 'check', url, '--json'])
  assert.equal(status, 1)
  const [{ name, error }, ...others] = JSON.parse(String(stdout))
  assert.deepEqual([name, error.code, others], ['PUT stores an object', 'BUCKET_REQUEST_REJECTED', []])
  assert.match(JSON.parse(stderr).error.message, /ENOTDIR/)
})

test('bucket check rejects an invalid URL', async () => {
  const { status, stderr } = await runCommand(['bucket', 'check', 'history'])
  assert.equal(status, 2)
  assert.match(stderr, /INVALID_CONFIG: invalid bucket URL "history".*\nhint: .*s3:\/\/BUCKET\/PREFIX/)
})
