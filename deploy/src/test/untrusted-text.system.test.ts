/** Names and values from clients stay text: in lines of output, in commands for pasting, and in CSV. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { cli } from '@stratalog/proto/terminal-text'
import { runCommand } from './run-command.ts'

let broker: TestBroker
before(async () => {
  broker = await startTestBroker()
})
after(() => broker[Symbol.asyncDispose]())

async function outputOf(args: readonly string[], input = ''): Promise<string> {
  const { stdout, stderr } = await runCommand(args, { bootstrap: broker.bootstrap, input })
  return `${stdout}${stderr}`
}

test('a shell passes each name of a printed command unchanged', () => {
  for (const name of ['price $(echo run)', "it's `true`", 'a\nb\\n', '--yes', '-']) {
    const command = cli`group seek ${name} --to ${0}`
    assert.doesNotMatch(command, /\n/)
    const words = String(execFileSync('bash', ['-c', `stratalog() { printf '%s\\0' "$@"; }; ${command}`])).split('\0')
    const rest = name.startsWith('-') ? ['--to', '0', '--', name] : [name, '--to', '0']
    assert.deepEqual(words, ['group', 'seek', ...rest, ''])
  }
})

test("a line break in a group's name forges no line", async () => {
  const group = 'g\nforged'
  await outputOf(['topic', 'create', 'orders'])
  await outputOf(['produce', 'orders'], 'a\nb\n')
  await outputOf(['queue', 'put', 'jobs', 'x'])
  for (const args of [
    ['group', 'describe', group],
    ['consume', 'orders', '--group', group, '--count', '1'],
    ['group', 'list'],
    ['group', 'describe', group],
    ['group', 'lag', group, '--max-records', '0'],
    ['group', 'lag', '--max-records', '0'],
    ['group', 'seek', group, '--to', 'earliest', '--dry-run'],
    ['group', 'seek', group, '--to', 'earliest'],
    ['topic', 'describe', 'orders'],
    ['replay', 'orders', '--from', `group:${group}`, '--dry-run'],
    ['cluster', 'health'],
    ['doctor'],
    ['group', 'delete', group],
    ['group', 'delete', group, '--yes'],
    ['queue', 'stats', 'jobs', '--group', group],
    ['queue', 'take', 'jobs', '--group', group],
    ['queue', 'list'],
    ['queue', 'pause', 'jobs', '--group', group],
    ['queue', 'stats', 'jobs', '--group', group],
  ])
    assert.doesNotMatch(await outputOf(args), /^forged/m, args.join(' '))
})

test('CSV has no formula unless exact text is chosen, and can be read back', async () => {
  const texts = ['=1+1', '+4930', '@a', "'=kept", "'007", '-5', 'plain']
  await outputOf(['topic', 'create', 'cells'])
  await outputOf(['produce', 'cells'], texts.map((text) => `${JSON.stringify({ '=a': text, n: -5 })}\n`).join(''))
  const csvOf = (header: string, cells: string[]): string =>
    `${header},n\n${cells.map((cell) => `${cell},-5\n`).join('')}`
  const safe = csvOf("'=a", ["'=1+1", "'+4930", "'@a", "''=kept", "''007", '-5', 'plain'])
  for (const args of [
    ['replay', 'cells', '--no-metadata-columns', '--quiet'],
    ['sql', 'select "=a", n from cells order by _offset', '--quiet'],
  ]) {
    assert.equal(await outputOf([...args, '--format', 'csv']), safe)
    assert.equal(await outputOf([...args, '--format', 'csv', '--no-spreadsheet']), csvOf('=a', texts))
  }
  await outputOf(['topic', 'create', 'copy'])
  assert.match(await outputOf(['produce', 'copy', '--format', 'csv'], safe), /INPUT_INVALID.*--no-spreadsheet/s)
  await outputOf(['produce', 'copy', '--format', 'csv', '--spreadsheet'], safe)
  assert.equal(await outputOf(['consume', 'copy', '--quiet']), await outputOf(['consume', 'cells', '--quiet']))
})
