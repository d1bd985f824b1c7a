import assert from 'node:assert/strict'
import { test } from 'node:test'
import { guardLogger, type LogMethod } from './logger.ts'

test('a logger that throws causes no failure, and lost lines are reported when it works again', () => {
  const lines: string[] = []
  let isFull = true
  const log: LogMethod = (_, message) => {
    if (isFull) throw new Error('ENOSPC')
    lines.push(message)
  }
  const logger = guardLogger({ debug: log, info: log, warn: log, error: log })
  logger.info({}, 'a')
  logger.error({}, 'b')
  isFull = false
  logger.debug({}, 'c')
  logger.debug({}, 'd')
  assert.deepEqual(lines, ['2 lines were lost: the logger could not write them', 'c', 'd'])
})
