import { after, beforeEach, test } from 'node:test'

let hasEnded = false
const timer = setInterval(() => {}, 1000)
beforeEach(() => {
  if (hasEnded) throw new Error('a hook ran for another file')
})
after(() => {
  hasEnded = true
  clearInterval(timer)
})
test('passes', () => {})
