/** The options of a simulation of convergence: where the brokers run, when they start, and what their files say. */
import { Random } from 'raft-ts/testing'

export const RETENTION_SETTING = 'topic.defaults.retention.ms'

export interface SimHost {
  readonly rack: string
  readonly host: string
  /** Brokers with the same host and disk share it. */
  readonly disk: string
}

export interface IntentSimBroker extends SimHost {
  readonly startsAtMs: number
  readonly settings: Readonly<Record<string, string>>
}

export type Layout = keyof typeof LAYOUTS

export interface IntentSimOptions {
  readonly layout: Layout
  /** Those that the setting `controllers` lists: 1 or 3. The others join. */
  readonly founderCount: number
  /** By broker id, from 1. */
  readonly brokers: readonly IntentSimBroker[]
}

/** Each broker as `rack/host/disk`. The first three are as independent as the layout allows. */
const LAYOUTS = {
  'three-hosts': ['/a/1', '/b/1', '/c/1'],
  'two-processes-per-host': ['/a/1', '/b/1', '/c/1', '/a/1', '/b/1', '/c/1'],
  'three-racks': ['x/a/1', 'y/b/1', 'z/c/1', 'x/d/1', 'y/e/1'],
  'three-disks': ['/a/1', '/a/2', '/a/3', '/a/1'],
  'two-disks': ['/a/1', '/a/2'],
  'two-sites': ['/a/1', '/b/1', '/c/1', '/d/1', '/e/1', '/f/1'],
} as const

const DRAWN_LAYOUTS: readonly Layout[] = [
  'three-hosts',
  'two-processes-per-host',
  'three-racks',
  'two-sites',
  'three-disks',
  'two-processes-per-host',
  'two-disks',
  'three-racks',
]

/** Later than a new cluster waits for a controller, and within the fault phase. */
const LATE_START_MS_MAX = 12_000

export function drawIntentOptions(
  seed: number,
  layout: Layout = DRAWN_LAYOUTS[seed % DRAWN_LAYOUTS.length]!,
): IntentSimOptions {
  const random = new Random(seed, 180)
  const places = LAYOUTS[layout]
  const founderCount = layout === 'two-disks' ? 1 : layout === 'two-sites' ? 3 : random.pick([1, 3])
  const lateFounderId = founderCount === 1 ? 0 : random.between(0, 3)
  // A majority of the founders includes one that keeps records for ever.
  const oddId = random.between(founderCount === 1 ? 2 : 1, places.length)
  const brokers = places.map((place, index): IntentSimBroker => {
    const [rack = '', host = '', disk = ''] = place.split('/')
    const id = index + 1
    const isLate = id <= founderCount ? id === lateFounderId : random.chance(0.6)
    const settings = {
      [RETENTION_SETTING]: id === oddId ? '1000' : '-1',
      ...(layout === 'two-disks' && { 'topic.defaults.replication.factor': '1' }),
    }
    return { rack, host, disk, startsAtMs: random.below(isLate ? LATE_START_MS_MAX : 1000), settings }
  })
  return { layout, founderCount, brokers }
}

/** The replication factor that the files choose; null if it follows the cluster's size. */
export function defaultFactorOf({ layout }: Pick<IntentSimOptions, 'layout'>): number | null {
  return layout === 'two-disks' ? 1 : null
}

/** Effects that were observed. */
export class IntentCoverage {
  topicsCreatedDuringOutages = 0
  factorChanges = 0
  manualAssignments = 0
  decommissions = 0
  controllerChanges = 0
  /** Health reports that claimed to tolerate a failure, and were compared with the model. */
  toleranceClaims = 0
  /** Runs that ended with the failures that the cluster claimed to tolerate. */
  toleratedFailures = 0
}
