/** `stratalog schema`: manages the subjects and settings of a schema registry. */
import type { CompatibilityLevel, RegistryMode, SchemaReference, SchemaType } from '@stratalog/registry/client'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { withRegistryOptions } from '../schema/registry-options.ts'
import { schemaIdArgument, versionArgument } from './encode-options.ts'
import { lazyActions, subcommand, withClusterOptions, withJsonOption } from './shared-options.ts'

const TYPES: readonly SchemaType[] = ['AVRO', 'PROTOBUF', 'JSON']
const LEVELS: readonly CompatibilityLevel[] = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
]
const MODES: readonly RegistryMode[] = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT']
const GUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

const GET_HELP = `
The schema is printed on standard output, and its id, type and references on standard error.

  stratalog schema get orders-value > order.avsc
  stratalog schema get --id 7
`
const REGISTER_HELP = `
The subjects TOPIC-key and TOPIC-value describe a topic. Registering a schema that the subject already has changes nothing.

  stratalog schema register orders-value order.avsc
  stratalog schema register orders-value order.proto --reference money.proto=money:1
`
const CHECK_HELP = `
If the schema is incompatible, the reasons are printed and the exit status is 1.

  stratalog schema check orders-value order.avsc
`
const DELETE_HELP = `
A soft deletion hides the versions, but records with their ids can still be decoded.

  stratalog schema delete orders-value --version 2
  stratalog schema delete orders-value --permanent
`
const IMPORT_HELP = `
Ids, versions, GUIDs, references, metadata, soft-deleted versions, configuration and modes are kept. A second run adds what is new.
If the destination uses one of the ids or versions for another schema, nothing is written.

  stratalog schema import --from http://registry:8081 --dry-run
`
const COMPATIBILITY_HELP = `
  stratalog schema compatibility --set FULL
  stratalog schema compatibility orders-value --unset
`
const MODE_HELP = `
  stratalog schema mode orders-value --set READONLY
`

const read = lazyActions(() => import('../schema/show-schemas.ts'))
const write = lazyActions(() => import('../schema/schema-actions.ts'))
const copy = lazyActions(() => import('../schema/import/run-import.ts'))

export function addSchemaCommand(program: Command): void {
  const schema = subcommand(program, 'schema', 'manage Avro, Protobuf and JSON schemas')
  addReadCommands(schema)
  addWriteCommands(schema)
  addSettingCommands(schema)
  for (const command of schema.commands) withRegistryOptions(withJsonOption(withClusterOptions(command)))
}

function addReadCommands(schema: Command): void {
  subcommand(schema, 'list [subject]', 'list the subjects, or the versions of one subject')
    .option('--deleted', 'include soft-deleted subjects and versions')
    .action(read('listSchemas'))
  subcommand(schema, 'get [subject]', 'print a schema')
    .option('--version <number>', "the subject's version (default: latest)", versionArgument)
    .option('--deleted', 'also find a soft-deleted version')
    .addOption(new Option('--id <id>', 'the schema with this id or GUID').argParser(keyArgument).conflicts('version'))
    .addHelpText('after', GET_HELP)
    .action(read('showSchema'))
}

function addWriteCommands(schema: Command): void {
  withSchemaInput(subcommand(schema, 'register', 'register a schema as the next version of a subject'))
    .option('--normalize', 'ignore differences in order that have no meaning')
    .addHelpText('after', REGISTER_HELP)
    .action(write('registerSchema'))
  withSchemaInput(subcommand(schema, 'check', 'check whether a schema is compatible with a subject'))
    .option('--version <number>', 'compare with this version only (default: as a registration does)', versionArgument)
    .addHelpText('after', CHECK_HELP)
    .action(write('checkSchema'))
  subcommand(schema, 'delete <subject>', 'delete a subject, or one of its versions')
    .option('--version <number>', 'only this version, or latest', versionArgument)
    .option('--permanent', 'also remove the schemas; records with their ids can no longer be decoded')
    .option('--yes', 'do not ask for confirmation')
    .addHelpText('after', DELETE_HELP)
    .action(write('deleteSchemas'))
  subcommand(schema, 'import', 'copy another registry, and keep its ids')
    .requiredOption('--from <url>', 'the registry to copy, as http[s]://[USER:PASSWORD@]HOST:PORT')
    .option('--from-ca <file>', 'its CA certificate')
    .option('--from-token-file <file>', 'file containing a bearer token for it')
    .option('--dry-run', 'show the changes and conflicts, but change nothing')
    .addHelpText('after', IMPORT_HELP)
    .action(copy('runImport'))
}

function addSettingCommands(schema: Command): void {
  withSettingOptions(subcommand(schema, 'compatibility', 'show or set the compatibility level'), LEVELS)
    .addHelpText('after', COMPATIBILITY_HELP)
    .action(write('manageCompatibility'))
  withSettingOptions(subcommand(schema, 'mode', 'show or set the mode, such as read-only'), MODES)
    .option('--force', 'with --set IMPORT: even if there are schemas')
    .addHelpText('after', MODE_HELP)
    .action(write('manageMode'))
}

function withSchemaInput(command: Command): Command {
  return command
    .argument('<subject>')
    .argument('[file]', 'the schema (default: standard input)')
    .addOption(anyCaseChoice('--type <type>', 'default: inferred from the extension or the content', TYPES))
    .option('--reference <name=subject:version>', 'a schema that this one imports (repeatable)', referenceArgument)
}

function withSettingOptions(command: Command, values: readonly string[]): Command {
  return command
    .argument('[subject]', 'default: the whole registry')
    .addOption(anyCaseChoice('--set <value>', 'the new value', values).conflicts('unset'))
    .option('--unset', "remove the setting, so that the registry's or the default applies")
}

function anyCaseChoice(flags: string, description: string, choices: readonly string[]): Option {
  return new Option(flags, description).choices(choices).argParser((text) => {
    if (choices.includes(text.toUpperCase())) return text.toUpperCase()
    throw new InvalidArgumentError(`It must be one of ${choices.join(', ')}.`)
  })
}

function keyArgument(text: string): number | string {
  return GUID.test(text) ? text.toLowerCase() : schemaIdArgument(text)
}

function referenceArgument(text: string, previous: readonly SchemaReference[] = []): SchemaReference[] {
  const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/s.exec(text) ?? []
  if (name === undefined || subject === undefined || version === undefined) {
    throw new InvalidArgumentError('It must be NAME=SUBJECT:VERSION, such as money.proto=money:1.')
  }
  if (previous.some((each) => each.name === name)) throw new InvalidArgumentError(`${name} is given more than once.`)
  return [...previous, { name, subject, version: schemaIdArgument(version) }]
}
