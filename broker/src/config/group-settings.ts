/** Settings of a share group: names and values are Kafka's, but for longer locks. */
import { nearestName, StratalogError } from '@stratalog/proto'
import type { DescribedSetting, SettingType } from './described-setting.ts'

/** Where a group begins with a topic: at an end of it, or with what was written in the last so many ms. */
export type GroupStart = 'earliest' | 'latest' | { readonly lastMs: number }

export interface ShareGroupConfig {
  readonly start: GroupStart
  readonly lockMs: number
}

interface GroupSetting {
  readonly type: SettingType
  readonly default: string
  /** What a value must be. */
  readonly values: string
  readonly isValid: (value: string) => boolean
  readonly documentation: string
}

const RESET = 'share.auto.offset.reset'
const LOCK = 'share.record.lock.duration.ms'
const LOCK_MS = { min: 1000, max: 12 * 3_600_000 }
/** Days, hours, minutes and seconds of ISO 8601. */
const BY_DURATION =
  /^by_duration:P(?=.)(?:(\d{1,5})D)?(?:T(?=.)(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,8}(?:\.\d{1,3})?)S)?)?$/i

const SETTINGS: Readonly<Record<string, GroupSetting>> = {
  [RESET]: {
    type: 'string',
    default: 'latest',
    values: 'earliest, latest, or by_duration: and a time such as PT1H or P7D',
    isValid: (value) => startOf(value) !== null,
    documentation:
      'Where the group begins with a topic: at its first record, after its last one, or with records of the last hours.',
  },
  'share.isolation.level': {
    type: 'string',
    default: 'read_uncommitted',
    values: 'read_uncommitted or read_committed',
    isValid: (value) => ['read_uncommitted', 'read_committed'].includes(value),
    documentation: 'The same for both values: members get committed records only.',
  },
  [LOCK]: {
    type: 'int',
    default: '30000',
    values: `${LOCK_MS.min} to ${LOCK_MS.max}`,
    isValid: (value) => /^\d{1,9}$/.test(value) && Number(value) >= LOCK_MS.min && Number(value) <= LOCK_MS.max,
    documentation: 'How long a record is the own of a member that says nothing of it, in milliseconds.',
  },
}

/** @param defaultStart applies unless the group sets `share.auto.offset.reset`. */
export function shareGroupConfig(
  settings: Readonly<Record<string, string>>,
  defaultStart: GroupStart = 'latest',
): ShareGroupConfig {
  return {
    start: startOf(settings[RESET] ?? '') ?? defaultStart,
    lockMs: Number(settings[LOCK] ?? SETTINGS[LOCK]!.default),
  }
}

/** Errors: INVALID_CONFIG. */
export function checkGroupSetting(name: string, value: string): void {
  const setting = Object.hasOwn(SETTINGS, name) ? SETTINGS[name]! : null
  if (setting === null) {
    const nearest = nearestName(name, Object.keys(SETTINGS))
    const hint = nearest === null ? `there are ${Object.keys(SETTINGS).join(', ')}` : `did you mean ${nearest}?`
    const text = `groups have no setting ${JSON.stringify(name.slice(0, 100))} of their own: ${hint}`
    throw new StratalogError('INVALID_CONFIG', text, { metadata: { key: name } })
  }
  if (setting.isValid(value)) return
  const text = `${name} is ${JSON.stringify(value.slice(0, 100))}; it must be ${setting.values}`
  throw new StratalogError('INVALID_CONFIG', text, { metadata: { key: name } })
}

/** By name. */
export function describeGroupSettings(settings: Readonly<Record<string, string>>): readonly DescribedSetting[] {
  return Object.entries(SETTINGS).map(([name, { type, documentation, default: fallback }]) => {
    const byDefault = { name, value: fallback, source: 'default' } as const
    const own = settings[name]
    const origins = own === undefined ? [byDefault] : [{ name, value: own, source: 'group' } as const, byDefault]
    const { value, source } = origins[0]!
    return { name, value, source, isReadOnly: false, type, documentation, origins }
  })
}

function startOf(value: string): GroupStart | null {
  if (value === 'earliest' || value === 'latest') return value
  const parts = BY_DURATION.exec(value)
  if (parts === null) return null
  const [days, hours, minutes, seconds] = parts.slice(1).map((part) => Number(part ?? 0))
  return { lastMs: (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1000 }
}
