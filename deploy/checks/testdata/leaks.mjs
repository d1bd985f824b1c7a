import { test } from 'node:test'

test('leaves a timer', () => void setInterval(() => {}, 1000))
