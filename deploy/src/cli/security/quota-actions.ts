/** The subcommands of `stratalog quota`. */
import type { EntityQuotas, QuotaEntity } from '@stratalog/client'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDone, printListing } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { leftColumn, rightColumn } from '../output/table.ts'

interface EntityOptions extends ClusterOptions<'userDefaults' | 'clientDefaults' | 'ipDefaults'> {
  readonly user?: string
  readonly client?: string
  readonly ip?: string
}

interface SetOptions extends EntityOptions {
  readonly producerByteRate?: number
  readonly consumerByteRate?: number
  readonly controllerMutationRate?: number
  readonly connectionCreationRate?: number
}

export async function setQuotas(options: SetOptions): Promise<void> {
  const entity = entityOf(options)
  const limits = {
    producer_byte_rate: options.producerByteRate,
    consumer_byte_rate: options.consumerByteRate,
    controller_mutation_rate: options.controllerMutationRate,
    connection_creation_rate: options.connectionCreationRate,
  }
  const set: Record<string, number> = {}
  for (const [key, value] of Object.entries(limits)) if (value !== undefined) set[key] = value
  if (Object.keys(set).length === 0) {
    throw usageError('no limit given', 'give --producer-byte-rate or another limit: see --help')
  }
  await withClient(options, ({ admin }) => admin.security.setQuotas(entity, { set }))
  const texts = Object.entries(set).map(([key, value]) => `${key} ${limitText(key, value)}`)
  printDone(`${entityText(entity)} is limited to ${texts.join(', ')}`, { entity, quotas: set }, options.output)
}

export async function listQuotas(options: ClusterOptions): Promise<void> {
  const entities = await withClient(options, ({ admin }) => admin.security.listQuotas())
  const limit = (key: string) => (each: EntityQuotas) => {
    const value = each.quotas[key]
    return value === undefined ? '-' : limitText(key, value)
  }
  const columns = [
    leftColumn<EntityQuotas>('FOR', ({ entity }) => entityText(entity)),
    rightColumn('PRODUCER', limit('producer_byte_rate')),
    rightColumn('CONSUMER', limit('consumer_byte_rate')),
    rightColumn('CHANGES', limit('controller_mutation_rate')),
    rightColumn('CONNECTIONS', limit('connection_creation_rate')),
  ]
  printListing(entities, columns, options.output)
}

export async function removeQuotas(options: EntityOptions & { readonly key?: readonly string[] }): Promise<void> {
  const entity = entityOf(options)
  const name = entityText(entity)
  await withClient(options, async ({ admin }) => {
    const existing = (await admin.security.listQuotas()).find((each) => entityText(each.entity) === name)
    const unset = Object.keys(existing?.quotas ?? {}).filter((key) => options.key?.includes(key) ?? true)
    if (unset.length === 0) {
      const hint = 'see `stratalog quota list`'
      throw new CommandError('NOT_FOUND', `there is no such quota for ${name}`, hint)
    }
    await admin.security.setQuotas(entity, { unset })
    printDone(`removed ${unset.join(', ')} of ${name}`, { entity, removed: unset }, options.output)
  })
}

/** Builds the quota entity from the options. Errors: USAGE if none is given, or if options conflict. */
function entityOf(options: EntityOptions): QuotaEntity {
  const { user, userDefaults, client, clientDefaults, ip, ipDefaults } = options
  const entity = {
    ...entityPart('user', 'user', user, userDefaults),
    ...entityPart('client', 'clientId', client, clientDefaults),
    ...entityPart('ip', 'ip', ip, ipDefaults),
  }
  if (Object.keys(entity).length > 0) return entity
  throw usageError(
    'no quota entity given',
    'give --user, --client or --ip, or one of their -defaults options: see --help',
  )
}

function entityPart(
  flag: string,
  field: keyof QuotaEntity,
  name: string | undefined,
  isDefault: true | undefined,
): QuotaEntity {
  if (name !== undefined && isDefault)
    throw usageError(`--${flag} and --${flag}-defaults cannot be used together`, 'give one')
  if (name === undefined && !isDefault) return {}
  return { [field]: name ?? null }
}

function entityText({ user, clientId, ip }: QuotaEntity): string {
  const parts = [
    ...(user === undefined ? [] : [user === null ? 'every other user' : `user ${user}`]),
    ...(clientId === undefined ? [] : [clientId === null ? 'every other client' : `client ${clientId}`]),
    ...(ip === undefined ? [] : [ip === null ? 'every other address' : `address ${ip}`]),
  ]
  return parts.join(' with ')
}

function limitText(key: string, value: number): string {
  return key.endsWith('_byte_rate') ? `${formatBytes(value)}/s` : `${value}/s`
}
