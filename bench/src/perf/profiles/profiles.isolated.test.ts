import { deepEqual, equal } from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { profileDirectory, profileFlags, withProfileSubdirectory } from './profile-flags.ts'
import { summarizeProfiles } from './profile-summary.ts'
import { topByBytes, topByTime } from './top-frames.ts'

const frame = (functionName: string, url = '') => ({ functionName, url, lineNumber: 4 })

test('time is summed by function, excluding idle time', () => {
  const profile = {
    nodes: [
      { id: 1, callFrame: frame('(idle)') },
      { id: 2, callFrame: frame('flush', new URL('../../../../broker/dist/log.js', import.meta.url).href) },
      { id: 3, callFrame: frame('', 'file:///x/node_modules/.p/a@1/node_modules/a/b.js') },
    ],
    samples: [1, 2, 3, 2],
    timeDeltas: [9e6, 2e6, 1e6, 1e6],
  }
  deepEqual(topByTime([profile], 10), {
    total: 4,
    frames: [
      { name: 'flush', place: 'broker/dist/log.js:5', share: 0.75 },
      { name: '(anonymous)', place: 'a/b.js:5', share: 0.25 },
    ],
  })
  equal(topByTime([profile, profile], 1).frames.length, 1)
})

test('bytes are summed over the whole tree', () => {
  const leaf = { callFrame: frame('copy'), selfSize: 30, children: [] }
  const head = {
    callFrame: frame('(root)'),
    selfSize: 0,
    children: [leaf, { ...leaf, selfSize: 10, children: [leaf] }],
  }
  deepEqual(topByBytes([head], 10), { total: 70, frames: [{ name: 'copy', place: '', share: 1 }] })
})

test('each level adds a subdirectory, and flags without profiling are unchanged', () => {
  equal(
    profileDirectory(
      withProfileSubdirectory(withProfileSubdirectory(profileFlags('/out'), 'a/b@majority-fsync'), 'broker 1'),
    ),
    '/out/a-b@majority-fsync/broker-1',
  )
  deepEqual(withProfileSubdirectory(['--expose-gc'], 'x'), ['--expose-gc'])
  equal(profileDirectory([]), null)
})

test('a process writes CPU and heap profiles, including garbage-collected allocations', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'profiles-'))
  try {
    const code =
      'function waste() { return Array.from({ length: 1000 }, (_, i) => [i]) } for (let i = 0; i < 3000; i++) waste()'
    await promisify(execFile)(process.execPath, [
      ...withProfileSubdirectory(profileFlags(directory), 'some process'),
      '--eval',
      code,
    ])
    const [profile] = await summarizeProfiles(directory)
    equal(profile?.process, 'some-process')
    equal((profile?.time.total ?? 0) > 0, true)
    equal((profile?.allocations.total ?? 0) > 10e6, true)
  } finally {
    await rm(directory, { recursive: true })
  }
})
