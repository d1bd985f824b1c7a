import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { OutageReporter } from './connection/outage-reporter.ts'
import { Notices } from './notices.ts'

function keptNotices(): { readonly lines: string[]; readonly notices: Notices } {
  const lines: string[] = []
  const keep = (_: object, message: string): void => void lines.push(message)
  return { lines, notices: new Notices({ debug: () => {}, info: keep, warn: keep, error: keep }) }
}

test('a notice is reported once per subject, and again when it changes or recurs', () => {
  const { lines, notices } = keptNotices()
  const notice = (message: string) => ({ code: 'TOPIC_MISSING' as const, message, hint: 'create it' })
  notices.settle('a', 'never reported')
  assert.deepEqual([notices.reportOnce('a', notice('x')), notices.reportOnce('a', notice('x'))], [true, false])
  notices.reportOnce('b', notice('x'))
  notices.reportOnce('a', notice('y'))
  notices.settle('a', 'over')
  notices.reportOnce('a', notice('y'))
  assert.deepEqual(lines, ['x', 'x', 'y', 'over', 'y'])
})

test('a lasting outage is reported with its error, and so is its end; a single failed call is not', () => {
  const { lines, notices } = keptNotices()
  const outages = new OutageReporter(notices)
  const error = new StratalogError('BROKER_NOT_AVAILABLE', 'broker a:9400 cannot be reached')
  const longAgoMs = performance.now() - 20_000
  outages.onUnreachable(error, longAgoMs)
  outages.onReached()
  assert.deepEqual(lines, [])
  for (let count = 0; count < 5; count++) outages.onUnreachable(error, longAgoMs)
  outages.onReached()
  outages.onReached()
  assert.equal(lines.length, 2, lines.join())
  assert.match(lines[0]!, /^for 20 s broker a:9400 cannot be reached/)
  assert.match(lines[1]!, /reached again/)
})
