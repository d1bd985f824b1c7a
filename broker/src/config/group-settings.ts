/** Per-group settings. Their names, types and syntax are Kafka's, and values are stored in Kafka's normalized form. */

import { nearestName } from '@stratalog/proto'
import type { DescribedSetting, SettingOrigin } from './described-setting.ts'
import { INT32_MAX, INT64_MAX, parseList, trimValue } from './kafka-values.ts'
import type { ValueType } from './value-type.ts'
import { BOOLEAN, int32, int64, invalidConfig } from './value-type.ts'

/** Where a group starts in a topic: at its start, at its end, or with the records of the last `lastMs` milliseconds. */
export type GroupStart = 'earliest' | 'latest' | { readonly lastMs: number }

const BY_DURATION_PREFIX = 'by_duration:'
/** An ISO 8601 duration as Java accepts it: days, hours, minutes and seconds, each with an optional sign. */
const DURATION =
  /^([+-]?)P(?=.)(?:([+-]?\d+)D)?(?:T(?=.)(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$/i
const SECONDS_MAX = 2 ** 63

/** Stored values by name. */
export type GroupSettingValues = Readonly<Record<string, string>>

/** A group's session timeout and heartbeat interval. A field is null if the group does not override the default. */
export interface GroupTiming {
  readonly sessionTimeoutMs: number | null
  readonly heartbeatIntervalMs: number | null
}

export interface ShareGroupConfig extends GroupTiming {
  readonly start: GroupStart
  readonly lockMs: number
  /** Overrides `queue.attempts` of the topics; null = not set. */
  readonly deliveryCountLimit: number | null
  readonly allowsRenew: boolean
  readonly isolation: 'committed' | 'uncommitted'
}

/** The broker settings that bound the settings of groups. */
export interface SessionLimits {
  readonly sessionTimeoutMs: number
  readonly sessionTimeoutMinMs: number
  readonly sessionTimeoutMaxMs: number
}

type Syntax = Pick<ValueType, 'kafkaType' | 'allowed' | 'normalize'>

interface GroupSetting extends Syntax {
  /** Null for Kafka's internal settings, which are reported to clients only if the group sets them. */
  readonly default: string | null
  /** The broker setting that provides the default. */
  readonly defaultFrom?: string
  readonly documentation: string
}

const OFFSET_RESET_KEY = 'share.auto.offset.reset'
const ISOLATION_LEVEL_KEY = 'share.isolation.level'
const LOCK_DURATION_KEY = 'share.record.lock.duration.ms'
const DELIVERY_LIMIT_KEY = 'share.delivery.count.limit'
const RENEW_ENABLE_KEY = 'share.renew.acknowledge.enable'
const HOUR_MS = 3_600_000

function integer(min: number, max: number | bigint = INT32_MAX): Syntax {
  return { ...(max > INT32_MAX ? int64(min) : int32(min, max)), allowed: `${min} to ${max}` }
}

function string(allowed: string, isValid: (text: string) => boolean): Syntax {
  return { kafkaType: 'string', allowed, normalize: (text) => (isValid(trimValue(text)) ? trimValue(text) : null) }
}

const DISTINCT_LIST: Syntax = {
  kafkaType: 'list',
  allowed: 'a list without empty or duplicate items',
  normalize: (text) => {
    const items = parseList(text)
    return items.includes('') || new Set(items).size < items.length ? null : items.join(',')
  },
}

function noEffectSetting(syntax: Syntax, defaultValue: string | null, reason: string): GroupSetting {
  return { ...syntax, default: defaultValue, documentation: `No effect: ${reason}.` }
}

function streamsSetting(syntax: Syntax, defaultValue: string | null): GroupSetting {
  return noEffectSetting(syntax, defaultValue, 'the Streams group protocol is not supported')
}

/** The settings that consumer groups and share groups have in common. */
function memberSettings(protocol: 'consumer' | 'share'): Readonly<Record<string, GroupSetting>> {
  const noEffectReason = 'assignments are computed immediately'
  return {
    [`${protocol}.session.timeout.ms`]: {
      ...integer(1),
      default: '45000',
      defaultFrom: 'group.session.timeout.ms',
      documentation: 'Time without a heartbeat after which a member is removed, unless it has a timeout of its own.',
    },
    [`${protocol}.heartbeat.interval.ms`]: {
      ...integer(100),
      default: '3000',
      defaultFrom: 'group.heartbeat.interval.ms',
      documentation: 'Interval between heartbeats. Members use at most a third of their session timeout.',
    },
    [`${protocol}.assignment.interval.ms`]: noEffectSetting(integer(0, 15_000), '1000', noEffectReason),
    [`${protocol}.assignor.offload.enable`]: noEffectSetting(BOOLEAN, null, noEffectReason),
  }
}

const DEAD_LETTER_REASON = 'dead letters are copied to the topic with the suffix .dead'

const SETTINGS: Readonly<Record<string, GroupSetting>> = {
  ...memberSettings('consumer'),
  ...memberSettings('share'),
  [OFFSET_RESET_KEY]: {
    ...string('earliest, latest, or by_duration: and a time such as PT1H or P7D', (text) => {
      return parseGroupStart(text) !== null
    }),
    default: 'latest',
    documentation: 'Where the group starts in a topic: at the first record, after the last one, or a duration ago.',
  },
  [ISOLATION_LEVEL_KEY]: {
    ...string('read_uncommitted or read_committed', (text) => /^read_(un)?committed$/.test(text)),
    // Differs from Kafka's default, because a queue must not deliver the jobs of an aborted transaction.
    default: 'read_committed',
    documentation: 'Whether members also receive the records of open and aborted transactions.',
  },
  [LOCK_DURATION_KEY]: {
    ...integer(1000, 12 * HOUR_MS),
    default: '30000',
    documentation: 'Time after which an unacknowledged record is redelivered, in milliseconds.',
  },
  [DELIVERY_LIMIT_KEY]: {
    ...integer(2, 10),
    default: '5',
    documentation: 'Delivery attempts per record. Unless it is set, queue.attempts of the topic applies.',
  },
  [RENEW_ENABLE_KEY]: { ...BOOLEAN, default: 'true', documentation: 'Whether members may renew the lock of a record.' },
  'share.partition.max.record.locks': noEffectSetting(
    integer(100, 4000),
    '2000',
    'the limit of unfinished records is fixed',
  ),
  'errors.deadletterqueue.topic.name': noEffectSetting(
    string('a name that does not begin with __', (text) => !text.startsWith('__')),
    '',
    DEAD_LETTER_REASON,
  ),
  'errors.deadletterqueue.copy.record.enable': noEffectSetting(BOOLEAN, 'false', DEAD_LETTER_REASON),
  'streams.acceptable.recovery.lag': streamsSetting(integer(0, INT64_MAX), null),
  'streams.assignment.interval.ms': streamsSetting(integer(0, 15_000), '1000'),
  'streams.assignor.name': streamsSetting(
    string('sticky', (text) => text === 'sticky'),
    'sticky',
  ),
  'streams.assignor.offload.enable': streamsSetting(BOOLEAN, null),
  'streams.heartbeat.interval.ms': streamsSetting(integer(5000, 15_000), '5000'),
  'streams.initial.rebalance.delay.ms': streamsSetting(integer(0), '3000'),
  'streams.num.standby.replicas': streamsSetting(integer(0, 2), '0'),
  'streams.num.warmup.replicas': streamsSetting(integer(0, 20), null),
  'streams.rack.aware.assignment.tags': streamsSetting(DISTINCT_LIST, ''),
  'streams.session.timeout.ms': streamsSetting(integer(45_000, 60_000), '45000'),
  'streams.task.offset.interval.ms': streamsSetting(integer(15_000), null),
}

export function groupTiming(settings: GroupSettingValues | null, protocol: 'consumer' | 'share'): GroupTiming {
  return {
    sessionTimeoutMs: numberOrNull(settings?.[`${protocol}.session.timeout.ms`]),
    heartbeatIntervalMs: numberOrNull(settings?.[`${protocol}.heartbeat.interval.ms`]),
  }
}

/**
 * Parses the stored settings of a share group.
 * @param defaultStart applies unless the group sets `share.auto.offset.reset`.
 */
export function shareGroupConfig(settings: GroupSettingValues, defaultStart: GroupStart = 'latest'): ShareGroupConfig {
  return {
    ...groupTiming(settings, 'share'),
    start: parseGroupStart(settings[OFFSET_RESET_KEY] ?? '') ?? defaultStart,
    lockMs: Number(settings[LOCK_DURATION_KEY] ?? SETTINGS[LOCK_DURATION_KEY]!.default),
    deliveryCountLimit: numberOrNull(settings[DELIVERY_LIMIT_KEY]),
    allowsRenew: settings[RENEW_ENABLE_KEY] !== 'false',
    isolation: settings[ISOLATION_LEVEL_KEY] === 'read_uncommitted' ? 'uncommitted' : 'committed',
  }
}

/** Validates a setting and returns the value to store. Errors: INVALID_CONFIG. */
export function checkGroupSetting(name: string, text: string): string {
  const setting = Object.hasOwn(SETTINGS, name) ? SETTINGS[name]! : null
  if (setting === null) {
    const nearest = nearestName(name, Object.keys(SETTINGS))
    const hint = nearest === null ? 'see docs/kafka-settings.md' : `did you mean ${nearest}?`
    throw invalidConfig(name, `groups have no setting ${JSON.stringify(name.slice(0, 100))} of their own: ${hint}`)
  }
  const value = setting.normalize(text)
  if (value !== null) return value
  throw invalidConfig(name, `${name} is ${JSON.stringify(text.slice(0, 100))}; it must be ${setting.allowed}`)
}

/** Checks the session timeouts and heartbeat intervals that a change sets or affects. Errors: INVALID_CONFIG. */
export function checkGroupTiming(before: GroupSettingValues, after: GroupSettingValues, limits: SessionLimits): void {
  const { sessionTimeoutMinMs: min, sessionTimeoutMaxMs: max } = limits
  for (const protocol of ['consumer', 'share'] as const) {
    const former = groupTiming(before, protocol)
    const { sessionTimeoutMs, heartbeatIntervalMs } = groupTiming(after, protocol)
    if (sessionTimeoutMs === former.sessionTimeoutMs && heartbeatIntervalMs === former.heartbeatIntervalMs) continue
    const sessionKey = `${protocol}.session.timeout.ms`
    if (sessionTimeoutMs !== null && (sessionTimeoutMs < min || sessionTimeoutMs > max)) {
      const bounds = 'group.min.session.timeout.ms and group.max.session.timeout.ms'
      throw invalidConfig(sessionKey, `${sessionKey} is ${sessionTimeoutMs}; it must be ${min} to ${max} (${bounds})`)
    }
    const timeoutMs = sessionTimeoutMs ?? limits.sessionTimeoutMs
    if (heartbeatIntervalMs !== null && heartbeatIntervalMs >= timeoutMs) {
      const name = `${protocol}.heartbeat.interval.ms`
      throw invalidConfig(name, `${name} is ${heartbeatIntervalMs}; it must be below ${sessionKey}, ${timeoutMs}`)
    }
  }
}

/**
 * Returns the group's settings sorted by name.
 * @param brokerSettings provide the defaults.
 */
export function describeGroupSettings(
  settings: GroupSettingValues,
  brokerSettings: readonly DescribedSetting[],
): readonly DescribedSetting[] {
  return Object.keys(SETTINGS)
    .sort()
    .flatMap((name): DescribedSetting[] => {
      const setting = SETTINGS[name]!
      const groupValue = settings[name]
      const defaults = defaultsOf(name, setting, brokerSettings)
      const origins: readonly SettingOrigin[] =
        groupValue === undefined ? defaults : [{ name, value: groupValue, source: 'group' }, ...defaults]
      if (origins[0] === undefined) return []
      const { value, source } = origins[0]
      const { kafkaType: type, documentation } = setting
      return [{ name, value, source, isReadOnly: false, type, documentation, origins }]
    })
}

function defaultsOf(
  name: string,
  setting: GroupSetting,
  brokerSettings: readonly DescribedSetting[],
): readonly SettingOrigin[] {
  const inherited = brokerSettings.find((each) => each.name === setting.defaultFrom)
  if (inherited?.value) return [{ name: inherited.name, value: inherited.value, source: inherited.source }]
  return setting.default === null ? [] : [{ name, value: setting.default, source: 'default' }]
}

function numberOrNull(text: string | undefined): number | null {
  return text === undefined ? null : Number(text)
}

/** Parses `share.auto.offset.reset`. Returns null for invalid text and for negative durations. */
function parseGroupStart(text: string): GroupStart | null {
  if (text === 'earliest' || text === 'latest') return text
  const match = text.startsWith(BY_DURATION_PREFIX) ? DURATION.exec(text.slice(BY_DURATION_PREFIX.length)) : null
  if (match === null) return null
  const [days, hours, minutes, seconds] = match.slice(2).map((part) => Number(part?.replace(',', '.') ?? 0))
  const totalSeconds = (match[1] === '-' ? -1 : 1) * (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!)
  if (!(totalSeconds >= 0 && totalSeconds < SECONDS_MAX)) return null
  return { lastMs: Math.min(Math.round(Math.abs(totalSeconds) * 1000), Number.MAX_SAFE_INTEGER) }
}
