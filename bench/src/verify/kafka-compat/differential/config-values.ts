/**
 * Generates random settings. Their names and types are those that the Kafka broker lists. Their values include valid
 * boundary values and invalid ones.
 */
import { DescribeConfigs } from '@stratalog/kafka'
import type { RequestTarget } from '../requests/request-case.ts'
import type { Choices } from './trial.ts'

export interface Resource {
  readonly resourceType: number
  readonly resourceName: string
}

export interface KnownSetting {
  readonly name: string
  readonly configType: number
  readonly value: string | null
}

export interface Setting {
  readonly name: string
  readonly value: string | null
}

const INTEGERS = '-3 -2 -1 0 1 2 3 9 10 17 22 23 100 1000 5000 15000 30000 55000 60000 1048575 1048576 3600000'.split(
  ' ',
)
const BOUNDARY_INTEGERS = ['2147483647', '2147483648', '9007199254740993', '9223372036854775807', '9223372036854775808']
const UNUSUALLY_FORMATTED_INTEGERS = ['+7', '007', ' 60000 ', '-0', '1.0', '1e3', '0x10', '1_000']
const WORDS = [
  ...['producer', 'uncompressed', 'none', 'gzip', 'snappy', 'lz4', 'zstd', 'LZ4', ' zstd'],
  ...['CreateTime', 'LogAppendTime', 'createtime', 'earliest', 'LATEST', 'by_duration:PT1H', 'by_duration:1h'],
  ...['read_committed', 'read_uncommitted'],
]
const LISTS = [
  'delete',
  'compact',
  'compact,delete',
  'delete, compact',
  'compact,compact',
  'Compact',
  'delete,',
  '*',
  '0:1',
  '0:1,1:2',
]

/** Candidate values, by the setting's type code in DescribeConfigs. */
const VALUES_BY_TYPE: Readonly<Record<number, readonly string[]>> = {
  1: ['true', 'false', 'TRUE', ' False ', 'yes', '1'],
  2: WORDS,
  3: [...INTEGERS, ...BOUNDARY_INTEGERS, ...UNUSUALLY_FORMATTED_INTEGERS],
  4: INTEGERS,
  5: [...INTEGERS, ...BOUNDARY_INTEGERS, ...UNUSUALLY_FORMATTED_INTEGERS],
  6: ['0', '1', '0.5', '.25', '1.', '1e-2', '0.01d', '0.123456789012', '1.5', '-0.1', 'NaN'],
  7: LISTS,
}
const UNTYPED_VALUES = ['', ' ', 'other', null]

/** Lists a resource's settings, except for the read-only ones. */
export async function listSettings({ connection }: RequestTarget, resource: Resource): Promise<KnownSetting[]> {
  const { results } = await connection.call(DescribeConfigs, 4, {
    resources: [{ ...resource, configurationKeys: null }],
  })
  const settings = (results[0]?.configs ?? []).filter(({ readOnly }) => !readOnly)
  if (settings.length === 0) throw new Error(`the reference lists no settings of ${JSON.stringify(resource)}`)
  return settings.sort((a, b) => (a.name < b.name ? -1 : 1))
}

export function randomSetting(choices: Choices, known: readonly KnownSetting[]): Setting {
  const { name, configType, value } = choices.oneOf(known)
  const valueOfType = choices.oneOf(VALUES_BY_TYPE[configType] ?? UNTYPED_VALUES)
  const unusual = [
    { name, value },
    { name, value: choices.oneOf(UNTYPED_VALUES) },
    { name: choices.oneOf(['no.such.setting', name.toUpperCase(), '']), value: valueOfType },
  ]
  return choices.usualOrOneOf({ name, value: valueOfType }, unusual)
}
