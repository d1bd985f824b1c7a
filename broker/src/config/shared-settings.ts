/**
 * The startup settings that must have one value in the whole cluster, such as the topic defaults, and the value that
 * applies while the brokers' files disagree. Pure.
 *
 * Invariant: a broker that joins or leaves never shortens a retention or weakens the durability of existing topics. A
 * value that only a former broker had stays until a dynamic setting replaces it.
 */
import { allSettings, type BrokerConfig } from './load-config.ts'
import { STANDBY_REPLICAS } from './site-settings.ts'
import { TOPIC_DEFAULTS_PREFIX, topicDefaultType } from './topic-config.ts'

export const CONTROLLER_COUNT = 'controller.count'
export const DEFAULT_REPLICATION_FACTOR = 'topic.defaults.replication.factor'

/** Values as text, by setting name. A setting that is absent has its default. */
export type SharedSettings = Readonly<Record<string, string>>

/** What the cluster needs to know of a broker's startup settings. */
export interface BrokerProfile {
  readonly settings: SharedSettings
  /** The brokers in its setting `controllers`. */
  readonly controllerIds: readonly number[]
  /** Names a disk that it shares with other brokers of its host; empty if it has its own. */
  readonly disk: string
  /** Its `remote.storage.url`; empty if it has none. */
  readonly bucket: string
  /** Set if its settings name no other broker, so that it would bootstrap a cluster with an empty data directory. */
  readonly foundsAlone?: boolean | undefined
}

export const DEFAULT_PROFILE: BrokerProfile = { settings: {}, controllerIds: [], disk: '', bucket: '' }

/** Returns the value that keeps more data, or keeps it more safely. The order of the values does not matter. */
type Safer = (left: string, right: string) => string

const highest =
  (rankOf: (value: number) => number): Safer =>
  (left, right) => {
    const [leftRank, rightRank] = [rankOf(Number(left)), rankOf(Number(right))]
    return leftRank > rightRank || (leftRank === rightRank && left < right) ? left : right
  }
const preferring =
  (value: string): Safer =>
  (left, right) =>
    left === value ? left : right

/** A negative limit is none. */
const LONGEST = highest((limit) => (limit < 0 ? Number.MAX_VALUE : limit))
const SHORTEST = highest((limit) => -limit)
/** 0 stands for up to three. */
const MOST_COPIES = highest((count) => count || 2.5)

const SAFER_TOPIC_DEFAULT: Readonly<Record<string, Safer>> = {
  // Each policy removes records that the other keeps, and an empty one removes none.
  'cleanup.policy': (left, right) =>
    left
      .split(',')
      .filter((policy) => right.split(',').includes(policy))
      .join(','),
  'retention.ms': LONGEST,
  'retention.bytes': LONGEST,
  'local.retention.ms': LONGEST,
  'local.retention.bytes': LONGEST,
  'delete.retention.ms': LONGEST,
  'min.compaction.lag.ms': LONGEST,
  'max.compaction.lag.ms': LONGEST,
  'table.retention.ms': LONGEST,
  'table.snapshot.retention.ms': LONGEST,
  'queue.ttl.ms': LONGEST,
  'queue.done.jobs': preferring('keep'),
  'queue.unfinished.jobs': preferring('keep'),
  'queue.own.group': preferring('required'),
  'flush.policy': preferring('fsync'),
  'flush.messages': SHORTEST,
  'flush.ms': SHORTEST,
  'remote.storage.enable': preferring('true'),
  'remote.log.copy.disable': preferring('false'),
  'remote.log.delete.on.disable': preferring('false'),
  'remote.upload.interval.ms': SHORTEST,
}

const SAFER: ReadonlyMap<string, Safer> = new Map([
  ...Object.entries(SAFER_TOPIC_DEFAULT).map(([key, safer]) => [TOPIC_DEFAULTS_PREFIX + key, safer] as const),
  ['offsets.retention.ms', LONGEST],
  ['retention.deleted.topics.ms', LONGEST],
  [DEFAULT_REPLICATION_FACTOR, MOST_COPIES],
  [STANDBY_REPLICAS, MOST_COPIES],
  [CONTROLLER_COUNT, MOST_COPIES],
])

export function sharedSettingsOf({ effective }: Pick<BrokerConfig, 'effective'>): SharedSettings {
  const shared = effective.filter(
    ({ name, source }) => source !== 'default' && (name.startsWith(TOPIC_DEFAULTS_PREFIX) || SAFER.has(name)),
  )
  return Object.fromEntries(
    shared.map(({ name, value }) => [name, topicDefaultType(name)?.normalize(String(value)) ?? String(value)]),
  )
}

export function sharedValue(settings: SharedSettings, name: string): string {
  return settings[name] ?? String(allSettings().get(name)?.default ?? '')
}

/** The names that any of these sets, sorted. */
export function namesIn(files: readonly SharedSettings[]): string[] {
  return [...new Set(files.flatMap((file) => Object.keys(file)))].sort()
}

/**
 * Returns the settings that apply to the whole cluster. Of those without a safer value, the one in force stays until
 * most files name another, or the last file that had it has changed.
 *
 * @param files the settings of all members, by ascending broker id; at least one.
 * @param inForce null if the brokers have used their own settings so far.
 * @param changedNames the settings for which the value in force no longer counts.
 */
export function agreeOn(
  files: readonly SharedSettings[],
  inForce: SharedSettings | null,
  changedNames: readonly string[] = [],
): SharedSettings {
  const agreed: Record<string, string> = {}
  for (const name of namesIn([...files, inForce ?? {}])) {
    const values = files.map((file) => sharedValue(file, name))
    const former = inForce === null ? null : sharedValue(inForce, name)
    const isChanged = former === null || changedNames.includes(name)
    const safer = SAFER.get(name)
    let value = commonest(values)
    // A number of copies that the remaining brokers do not ask for may be more than they can have.
    if (safer !== undefined) value = (isChanged || safer === MOST_COPIES ? values : [...values, former]).reduce(safer)
    else if (former !== null && (!isChanged || values.includes(former))) {
      const isOutvoted = 2 * files.filter((file) => file[name] === value).length > files.length
      if (!isOutvoted) value = former
    }
    if (value !== sharedValue({}, name) || files.some((file) => name in file)) agreed[name] = value
  }
  return agreed
}

/** Whether the value in force keeps more data than the files call for, because a former broker had it. */
export function isInherited(name: string, files: readonly SharedSettings[], inForce: SharedSettings): boolean {
  return SAFER.has(name) && sharedValue(agreeOn(files, null), name) !== sharedValue(inForce, name)
}

/** Of equally common values, the first. */
function commonest(values: readonly string[]): string {
  const countOf = (value: string): number => values.filter((each) => each === value).length
  return values.reduce((best, value) => (countOf(value) > countOf(best) ? value : best))
}

/** Returns the settings in effect on a broker. Its own count too, because the cluster may not know them yet. */
export function withOwnSettings(agreed: SharedSettings, own: SharedSettings): SharedSettings {
  const effective = (name: string): string =>
    SAFER.get(name)?.(sharedValue(agreed, name), sharedValue(own, name)) ?? sharedValue(agreed, name)
  return Object.fromEntries(namesIn([agreed, own]).map((name) => [name, effective(name)]))
}
