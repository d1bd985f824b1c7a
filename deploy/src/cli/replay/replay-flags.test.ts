import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/client'
import { Command } from 'commander'
import { addReplayCommand } from '../commands/replay.ts'
import { REPLAY_FLAGS } from '../commands/replay-flags.ts'
import { withCliFlags } from './cli-flags.ts'
import { parseReplayRequest, type ReplayCommandOptions, type ReplayRequest } from './replay-request.ts'

function replayCommand(): Command {
  const program = new Command()
  addReplayCommand(program)
  return program.commands[0]!
}

function requestOf(flags: string): ReplayRequest {
  const command = replayCommand()
  command.parseOptions(flags.split(' '))
  return parseReplayRequest(['t'], command.opts<ReplayCommandOptions>())
}

const withoutUndefined = (options: object): unknown => JSON.parse(JSON.stringify(options))

test('the key of each row is the name under which its value is stored', () => {
  for (const [name, { createOption }] of Object.entries(REPLAY_FLAGS))
    assert.equal(createOption().attributeName(), name)
})

test('each flag sets the options of the plan, the replay or the sink', () => {
  const { planOptions, replayOptions, outputFormat } = requestOf(
    '--out d --append --resume --partition 2 --clamp --split-size 1k --parallel 3 --rate-limit 2k --skip-corrupt ' +
      '--skip-deleted --no-decode --format csv --compress gzip --no-metadata-columns --spreadsheet',
  )
  assert.deepEqual(withoutUndefined(planOptions), {
    topics: ['t'],
    to: 'latest',
    partitions: [2],
    onOutOfRange: 'clamp',
    splitBytes: 1024,
    skipCorrupt: true,
  })
  assert.deepEqual(withoutUndefined(replayOptions), {
    append: true,
    resume: true,
    parallelism: 3,
    bytesPerSecondMax: 2048,
    skipCorrupt: true,
    onDeleted: 'skip',
    decode: false,
  })
  const form = { format: 'csv', columns: 'auto', compression: 'gzip', place: false, spreadsheet: true }
  assert.deepEqual(withoutUndefined(outputFormat), form)
  assert.deepEqual(withoutUndefined(requestOf('--quiet').outputFormat), { format: 'ndjson', columns: 'auto' })
})

test('a hint of the library names flags, and keeps plain words', () => {
  const hint = `Use skipCorrupt, onDeleted "skip" or onOutOfRange 'clamp', then resume or append.`
  const error = withCliFlags(new StratalogError('INVALID_REQUEST', 'failed', { hint })) as StratalogError
  assert.equal(error.hint, 'Use --skip-corrupt, --skip-deleted or --clamp, then resume or append.')
})

test('the name of the output decides its format, unless --format is given', () => {
  const formOf = (flags: string): string => {
    const { format, compression = '' } = requestOf(`--out ${flags}`).outputFormat
    return `${format} ${compression}`.trim()
  }
  const names = ['a.parquet', 'a.CSV/', 'a.csv.gz', 'a.arrows', 'a.jsonl', 'v1.2', 'a.parquet --format ndjson']
  assert.deepEqual(names.map(formOf), ['parquet', 'csv', 'csv gzip', 'arrow', 'ndjson', 'ndjson', 'ndjson'])
  assert.throws(() => formOf('a.xlsx'), { code: 'USAGE', hint: /--format/ })
})
