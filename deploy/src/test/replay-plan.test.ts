/** A replay that was begun with a saved plan is finished without it, and the other way round. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

test('--save-plan and --plan of the same plan resume each other', async () => {
  await using broker = await startTestBroker()
  using directory = new TemporaryDirectory()
  const run = async (args: readonly string[], expected = 0, input = ''): Promise<string> => {
    const { status, stderr } = await runCommand(args, { bootstrap: broker.bootstrap, input })
    assert.equal(status, expected, stderr)
    return stderr
  }
  await run(['topic', 'create', 'orders', '--partitions', '1'])
  await run(['produce', 'orders'], 0, 'a\nb\nc\n')
  const [plan, saved, planned] = [directory.join('plan.json'), directory.join('saved'), directory.join('planned')]
  const save = ['replay', 'orders', '--from', '1', '--save-plan', plan, '--out', saved]
  await run(save)
  await run([...save, '--resume'])
  await run(['replay', '--plan', plan, '--out', saved, '--resume'])
  // As an editor on Windows saves it.
  writeFileSync(plan, Buffer.from(`\ufeff${readFileSync(plan, 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le'))
  await run(['replay', '--plan', plan, '--out', planned])
  await run(['replay', 'orders', '--out', planned, '--resume'])
  assert.match(
    await run(['replay', 'orders', '--from', '2', '--out', planned, '--resume'], 2),
    /USAGE: --from is fixed by the plan/,
  )
  assert.match(
    await run(['replay', 'orders', '--save-plan', plan, '--dry-run'], 4),
    /already exists, and is another plan/,
  )
})
