import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { missingTool } from '@stratalog/test-support'
import { FakeClocks } from './fake-clocks.ts'

const DIRECTORY = mkdtempSync(join(tmpdir(), 'stratalog-clocks-'))
const CLOCKS = FakeClocks.find(DIRECTORY)
const skip = CLOCKS === null && missingTool('libfaketime')
const HOUR_MS = 3_600_000

after(() => rmSync(DIRECTORY, { recursive: true }))

test('a process gets the configured wall clock offset, and an unchanged monotonic clock', { skip }, () => {
  const env = { ...process.env, ...CLOCKS!.environmentFor('some') }
  const clocksOf = (): number[] => {
    const program = 'console.log(Date.now(), Number(process.hrtime.bigint() / 1_000_000n))'
    return execFileSync(process.execPath, ['-e', program], { env, encoding: 'utf8' }).split(' ').map(Number)
  }
  for (const hours of [0, 1, -1]) {
    CLOCKS!.set('some', hours * 3600)
    const [wallMs, monotonicMs] = clocksOf()
    assert.ok(Math.abs(wallMs! - Date.now() - hours * HOUR_MS) < HOUR_MS / 10)
    assert.ok(Math.abs(monotonicMs! - Number(process.hrtime.bigint()) / 1e6) < HOUR_MS / 10)
  }
})

test('with neverGoesBack, the clock offset never decreases', { skip }, () => {
  const { FAKETIME_TIMESTAMP_FILE: path } = CLOCKS!.environmentFor('ahead', { neverGoesBack: true })
  const offsets = [-3600, 3600, 0].map((seconds) => {
    CLOCKS!.set('ahead', seconds)
    return readFileSync(path!, 'utf8').trim()
  })
  assert.deepEqual(offsets, ['+0', '+3600', '+3600'])
})
