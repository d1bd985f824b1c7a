import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DescribedSetting } from '../../config/described-setting.ts'
import { readHostInfo, shownSettings } from './host-info.ts'

function setting(name: string, value: string | null, source: DescribedSetting['source'] = 'broker'): DescribedSetting {
  return { name, value, source, isReadOnly: true, type: 'string', documentation: '', origins: [] }
}

test('only settings that are set are shown, without secrets', () => {
  const shown = shownSettings([
    setting('listen', '127.0.0.1:9400'),
    setting('broker.rack', '', 'default'),
    setting('store.password', null),
    setting('keys.url', 'https://me:hunter2@keys.example/jwks'),
  ])
  assert.deepEqual(shown, {
    listen: '127.0.0.1:9400',
    'store.password': '(hidden)',
    'keys.url': 'https://(hidden)@keys.example/jwks',
  })
})

test('the process reports its limits', async () => {
  const { nowMs, openFiles, openFilesMax, threadPoolSize, cpuCount } = await readHostInfo(() => 7, [], [])
  assert.equal(nowMs, 7)
  assert.ok(threadPoolSize > 0 && cpuCount > 0)
  if (process.platform === 'linux') assert.ok(openFiles > 0 && openFilesMax >= openFiles)
})
