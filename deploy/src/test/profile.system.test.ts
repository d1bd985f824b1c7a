/** Named profiles, and what a shell completes. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { missingTool, TemporaryDirectory } from '@stratalog/test-support'
import { SHELLS } from '../cli/completion/shell-scripts.ts'
import { type CommandResult, runCommand } from './run-command.ts'

const COMMAND = fileURLToPath(new URL('../../bin/stratalog.mjs', import.meta.url))

let broker: TestBroker
let directory: TemporaryDirectory
let env: Readonly<Record<string, string>>

before(async () => {
  broker = await startTestBroker()
  directory = new TemporaryDirectory()
  env = { XDG_CONFIG_HOME: join(directory.path, 'config') }
  for (const name of ['orders', 'orders-archive']) {
    assert.equal((await runCommand(['topic', 'create', name], { bootstrap: broker.bootstrap })).status, 0)
  }
})
after(async () => {
  await broker.close()
  directory[Symbol.dispose]()
})

async function succeed(...args: string[]): Promise<string> {
  const { status, stdout, stderr }: CommandResult = await runCommand(args, { env })
  assert.equal(status, 0, stderr)
  return stdout.toString()
}

/** Returns the completions for these words. */
async function completed(...words: string[]): Promise<readonly string[]> {
  return (await succeed('completion', 'words', '--', ...words)).split('\n').slice(0, -1)
}

test('a profile is readable only by its owner, and is used by name or as the default', async () => {
  const file = join(directory.path, 'client.env')
  writeFileSync(file, `STRATALOG_BOOTSTRAP=${broker.bootstrap}\n`)
  await succeed('profile', 'add', 'test', '--profile', file)
  await succeed('profile', 'add', 'other', '--bootstrap', '127.0.0.1:1')
  const path = join(env['XDG_CONFIG_HOME']!, 'stratalog/profiles/test.env')
  assert.equal(statSync(path).mode & 0o777, 0o600)
  assert.match(readFileSync(path, 'utf8'), /^STRATALOG_BOOTSTRAP="127/)
  assert.match(await succeed('topic', 'list', '--profile', 'test'), /orders/)
  const workingDirectory = process.cwd()
  mkdirSync(directory.join('test'))
  process.chdir(directory.path)
  try {
    assert.match(await succeed('topic', 'list', '--profile', 'test'), /orders/, 'a directory does not hide a profile')
  } finally {
    process.chdir(workingDirectory)
  }

  await succeed('profile', 'use', 'test')
  assert.match(await succeed('topic', 'list'), /orders/)
  assert.match(await succeed('profile', 'list'), /^other +127\.0\.0\.1:1 .*\ntest +\S+ +- +yes/m)
  const elsewhere = await runCommand(['topic', 'list', '--bootstrap', '127.0.0.1:1', '--timeout', '500'], { env })
  assert.equal(elsewhere.status, 5)

  for (const [args, status] of [
    [['add', 'test', '--bootstrap', 'a:1'], 4],
    [['add', 'a/b', '--bootstrap', 'a:1'], 2],
    [['add', 'empty'], 2],
    [['use', 'nobody'], 3],
    [['use'], 2],
    [['remove', 'nobody'], 3],
  ] as const) {
    assert.equal((await runCommand(['profile', ...args], { env })).status, status, args.join(' '))
  }
  await succeed('profile', 'remove', 'other')
})

test('commands, options, their values and names are completed', async () => {
  await succeed('profile', 'use', 'test')
  assert.deepEqual(await completed('topi'), ['topic'])
  assert.ok((await completed('topic', '')).includes('describe'))
  assert.deepEqual(await completed('topic', 'describe', 'orders-'), ['orders-archive'])
  assert.deepEqual(await completed('topic', 'describe', 'orders', 'ord'), ['orders', 'orders-archive'])
  assert.deepEqual(await completed('topic', 'create', 'ord'), [])
  await succeed('group', 'seek', 'billing', '--topic', 'orders', '--to', 'earliest', '--yes')
  assert.deepEqual(await completed('group', 'describe', 'bil'), ['billing'])
  assert.deepEqual(await completed('topic', 'list', '--output', 'js'), ['json', 'jsonl'])
  assert.deepEqual(await completed('topic', 'list', '--inter'), ['--internal'])
  assert.deepEqual(await completed('topic', 'list', '--profile', 't'), ['test'])
  assert.deepEqual(await completed('topic', 'list', '--profile', './'), [':files'])
  assert.deepEqual(await completed('broker', '--config', ''), [':files'])
  assert.deepEqual(await completed('completion', ''), [...SHELLS])
  // Without a cluster there are no names, and no error.
  assert.deepEqual(await completed('topic', 'describe', '--bootstrap', '127.0.0.1:1', ''), [])
})

/** Presses Tab behind this text, and prints what the shell offers. */
const TABS: Readonly<Record<(typeof SHELLS)[number], (text: string) => string>> = {
  bash: (text) => `source <(stratalog completion bash)
    COMP_LINE='${text}'; COMP_POINT=\${#COMP_LINE}; read -ra COMP_WORDS <<< "$COMP_LINE"
    COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); _stratalog; printf '%s\\n' "\${COMPREPLY[@]}"`,
  zsh: (text) => `compdef() { :; }; compadd() { shift; print -l -- "$@"; }; source <(stratalog completion zsh)
    words=(${text}); CURRENT=$#words; _stratalog`,
  fish: (text) => `stratalog completion fish | source; complete --do-complete '${text}'`,
}

for (const shell of SHELLS) {
  test(`${shell} completes the names of topics`, async (t) => {
    if (spawnSync(shell, ['-c', 'true']).status !== 0) return t.skip(missingTool(shell))
    await succeed('profile', 'use', 'test')
    const bin = join(directory.path, 'bin')
    mkdirSync(bin, { recursive: true })
    writeFileSync(join(bin, 'stratalog'), `#!/bin/sh\nexec '${process.execPath}' '${COMMAND}' "$@"\n`)
    chmodSync(join(bin, 'stratalog'), 0o755)
    const PATH = `${bin}${delimiter}${process.env['PATH']}`
    const script = TABS[shell]('stratalog topic describe orders-')
    // The broker is in this process, and has to answer meanwhile.
    const { stdout, stderr } = await promisify(execFile)(shell, ['-c', script], {
      env: { ...process.env, ...env, PATH },
    })
    assert.equal(stdout.trim(), 'orders-archive', stderr)
  })
}
