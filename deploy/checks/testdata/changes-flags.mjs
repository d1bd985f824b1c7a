import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'

test('turns a compiler off', () => {
  setFlagsFromString('--no-turbofan')
})
