import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { minutesAndSeconds, secondsLeft } from './time-left.ts'

test('the estimate uses the earlier duration of a contender, or the mean for a new one', () => {
  const finished = [
    { contender: 'bare', seconds: 10 },
    { contender: 'stratalog', seconds: 30 },
  ]
  equal(secondsLeft(finished, ['stratalog', 'bare'], 5), 35)
  equal(secondsLeft(finished, ['kafka', 'bare'], 0), 30)
  equal(secondsLeft(finished, ['bare', 'bare'], 100), 10)
  equal(secondsLeft([], ['bare'], 1), null)
})

test('seconds are padded to two digits', () => {
  equal(minutesAndSeconds(64.7), '1:05')
  equal(minutesAndSeconds(59.6), '1:00')
})
