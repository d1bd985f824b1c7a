import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { temporaryDirectory } from '@stratalog/test-support'
import { createLogger } from './logger.ts'

test('lines are written synchronously with their bindings, and errors with code, hint and causes', (t) => {
  const directory = temporaryDirectory(t)
  const destination = join(directory, 'broker.log')
  const logger = createLogger({ level: 'info', brokerId: 7, destination })
  const cause = new TypeError('inner')
  logger.child({ topic: 't' }).warn({ err: new StratalogError('DISK_FULL', 'no room', { cause }) }, 'trouble')
  logger.debug('not this')
  const lines = readFileSync(destination, 'utf8').trim().split('\n')
  assert.equal(lines.length, 1)
  const line = JSON.parse(lines[0] ?? '')
  assert.deepEqual([line.level, line.brokerId, line.topic, line.msg], ['warn', 7, 't', 'trouble'])
  assert.equal(line.time, new Date(line.time).toISOString())
  assert.deepEqual([line.err.code, line.err.message, line.err.cause.message], ['DISK_FULL', 'no room', 'inner'])
  assert.ok(line.err.hint.length > 0)
})
