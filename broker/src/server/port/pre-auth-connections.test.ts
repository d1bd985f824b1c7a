import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { PreAuthConnections } from './pre-auth-connections.ts'

test('unauthenticated connections are closed after a timeout, and the oldest when there are too many', async () => {
  const clock = new ManualClock()
  const connections = new PreAuthConnections(clock, 3)
  const events: string[] = []
  const [, second, third, fourth] = ['first', 'second', 'third', 'fourth'].map((name) => {
    const client = connections.add((reason) => events.push(`${name}: ${reason}`))
    client.onLogin(() => events.push(`${name} is in`))
    return client
  })
  assert.deepEqual(events.splice(0), ['first: more than 3 connections have not authenticated'])
  second!.markAuthenticated()
  assert.deepEqual(events.splice(0), ['second is in'])
  third!.allowToStayOpen()
  await clock.advance(9_999)
  assert.deepEqual(events, [])
  await clock.advance(1)
  assert.deepEqual(events.splice(0), ['fourth: not authenticated within 10 s'])
  assert.equal(clock.timerCount, 0)
  for (let count = 0; count < 3; count++) connections.add(() => undefined).onClosed()
  assert.deepEqual(events, [], 'closed connections do not count towards the limit')
  for (let count = 0; count < 3; count++) connections.add(() => undefined)
  assert.deepEqual(events, ['third: more than 3 connections have not authenticated'])
  fourth!.onClosed()
})
