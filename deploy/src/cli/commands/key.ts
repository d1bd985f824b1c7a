/** `stratalog key`: reads and conditionally appends the records of one key. */

import type { RecordPart } from '@stratalog/registry'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { withDecodeOptions } from '../schema/registry-options.ts'
import { integerArgument, listArgument } from './argument-parsers.ts'
import { encodeOptions, withEncodeOptions } from './encode-options.ts'
import { lazyActions, subcommand, withClusterOptions, withJsonOption } from './shared-options.ts'

const HELP = `
The topic needs key.index=true. A key's version is the offset of its last record.
The exit status is 3 with KEY_NOT_FOUND if the key is absent, and 4 if --if-version does not hold.

  stratalog key append stock apples 5 --if-version absent
  stratalog key get stock apples --format '%o %v\\n'
  stratalog key append stock apples 4 --if-version 0
`
const INPUT_FORMATS =
  'how to read standard input. raw (default): as one value; lines: a value per line; jsonl: {value, headers, timestamp} per line'

const read = lazyActions(() => import('../key/read-key.ts'))
const write = lazyActions(() => import('../key/write-key.ts'))
const versionArgument = integerArgument(0, Number.MAX_SAFE_INTEGER)

export function addKeyCommand(program: Command): void {
  const key = subcommand(program, 'key', 'read and conditionally append records by key').addHelpText('after', HELP)
  withReadOptions(subcommand(key, 'get', "print a key's current record")).action(read('getKey'))
  withReadOptions(subcommand(key, 'history', "print a key's retained records, oldest first"))
    .option('--from-version <version>', 'the first version to print', versionArgument)
    .option('--allow-incomplete', 'print what remains if retention or compaction may have removed records')
    .action(read('showHistory'))
  withWriteOptions(subcommand(key, 'append', 'append records to a key, all or none'), ['value', 'key'])
    .argument('[values...]', 'a record for each; default: read standard input')
    .addOption(new Option('--format <format>', INPUT_FORMATS).choices(['raw', 'lines', 'jsonl']))
    .option('--encoding <name>', 'encoding of the lines: auto (default), binary, or a name such as windows-1252')
    .action(write('appendKey'))
  withWriteOptions(subcommand(key, 'delete', 'append a tombstone, which makes the key absent'), ['key']).action(
    write('deleteKey'),
  )
  subcommand(key, 'status <topic>', "show the state and progress of each partition's index").action(
    read('showIndexStatus'),
  )
  for (const command of key.commands) withJsonOption(withClusterOptions(command))
}

function withKeyArguments(command: Command): Command {
  return command
    .argument('<topic>')
    .argument('<key>')
    .addOption(new Option('--key-encoding <name>', 'how a binary key is written').choices(['base64', 'hex']))
}

function withReadOptions(command: Command): Command {
  withKeyArguments(command).option('--format <format>', 'text, raw, json, or a template of consume; %o is the version')
  for (const option of encodeOptions('key')) {
    // A read must not register a schema.
    if (option.long !== '--key-schema-file') command.addOption(option)
  }
  return withDecodeOptions(command)
}

function withWriteOptions(command: Command, parts: readonly RecordPart[]): Command {
  withKeyArguments(command)
    .option(
      '--if-version <version>',
      'only if the key has this version, or is `absent` or `present`',
      conditionArgument,
    )
    .option('--header <key=value>', 'header to add to every record (repeatable)', listArgument)
  return withEncodeOptions(command, parts)
}

function conditionArgument(text: string): number | 'absent' | 'present' {
  if (text === 'absent' || text === 'present') return text
  if (/^\d+$/.test(text)) return versionArgument(text)
  throw new InvalidArgumentError('It must be a version (an integer from 0), absent or present.')
}
