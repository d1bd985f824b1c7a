/** Formats and parses quotas. */
import type { Quota } from '@stratalog/proto/http-api'
import { bytesText, threeDigits } from './numbers.ts'
import { type SettingUnit, toBaseUnit } from './setting-values.ts'

/** The parts of a quota's entity: the API field, the word for it, and the CLI option. */
const ENTITY_PARTS = [
  ['user', 'user', '--user'],
  ['clientId', 'client', '--client'],
  ['address', 'address', '--ip'],
] as const

/** Describes whom a quota applies to. A null user, client id or address stands for the default quota. */
export function quotaOwner(quota: Quota): string {
  return ENTITY_PARTS.flatMap(([field, word]) => {
    const name = quota[field]
    if (name === undefined) return []
    return name === null ? `every other ${word}` : `${word} ${name}`
  }).join(', ')
}

/** The CLI options that select the quota's entity. */
export function entityOptions(quota: Quota): string[] {
  return ENTITY_PARTS.flatMap(([field, , option]) => {
    const name = quota[field]
    if (name === undefined) return []
    return name === null ? `${option}-defaults` : [option, name]
  })
}

export function quotaUnit(key: string): SettingUnit {
  return key.includes('byte') ? 'bytes' : null
}

export function quotaValue({ key, value }: Quota): string {
  if (value === null) return 'none'
  return quotaUnit(key) === 'bytes' ? bytesText(value) : threeDigits(value)
}

/** Parses a decimal number, with a size unit if the quota counts bytes. Returns null for any other text. */
export function parseQuotaValue(key: string, text: string): number | null {
  const digits = toBaseUnit(text, quotaUnit(key)) ?? ''
  return /^\d{1,16}(\.\d+)?$/.test(digits) ? Number(digits) : null
}
