/** Declares the options with which `produce`, `key` and `queue put` select a schema. */
import type { RecordPart } from '@stratalog/registry'
import { type Command, Option } from 'commander'
import { withRegistryOptions } from '../schema/registry-options.ts'
import { integerArgument } from './argument-parsers.ts'

const HELP_GROUP = 'Options for encoding JSON input with a schema:'

export const schemaIdArgument: (text: string) => number = integerArgument(1, 2 ** 31 - 1)

export function versionArgument(text: string): number | 'latest' {
  return text === 'latest' ? text : schemaIdArgument(text)
}

export function withEncodeOptions(command: Command, parts: readonly RecordPart[]): Command {
  for (const option of parts.flatMap(encodeOptions)) command.addOption(option)
  return withRegistryOptions(command)
}

export function encodeOptions(part: RecordPart): Option[] {
  const options = [
    new Option(`--${part}-subject <subject>`, `encode ${part}s with the latest schema of this subject`),
    new Option(`--${part}-schema-version <number>`, `with this version (default subject: TOPIC-${part})`)
      .argParser(versionArgument)
      .conflicts(`${part}SchemaFile`),
    new Option(`--${part}-schema-id <id>`, 'with the schema that has this id')
      .argParser(schemaIdArgument)
      .conflicts([`${part}Subject`, `${part}SchemaVersion`, `${part}SchemaFile`]),
    new Option(
      `--${part}-schema-file <file>`,
      `with this schema, which is registered first (default subject: TOPIC-${part})`,
    ),
    new Option(`--${part}-message <name>`, 'as this Protobuf message (default: the first)'),
  ]
  return options.map((option) => option.helpGroup(HELP_GROUP))
}
