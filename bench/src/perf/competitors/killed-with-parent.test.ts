import { equal } from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { missingTool } from '@stratalog/test-support'
import { killedWithParent } from './killed-with-parent.ts'

test('a command runs with its arguments unchanged', async () => {
  const [command, args] = killedWithParent('echo', ['one', 'two words'])
  equal((await promisify(execFile)(command, args)).stdout, 'one two words\n')
})

test('a command exits when its parent is killed', async (t) => {
  const [command, args] = killedWithParent('cat', [])
  if (command === 'cat') return t.skip(missingTool('setpriv'))
  // Its output stays open until both are gone, as the command inherits it; its input never ends.
  const start = `require('node:child_process').spawn(${JSON.stringify(command)}, ${JSON.stringify(args)}, {
    stdio: ['pipe', 'inherit', 'inherit'],
  }).once('spawn', () => console.log('started'))`
  const parent = spawn(process.execPath, ['-e', start], { stdio: ['ignore', 'pipe', 'inherit'] })
  await once(parent.stdout, 'data')
  parent.kill('SIGKILL')
  await once(parent.stdout.resume(), 'close')
})
