/** Settings for brokers that share a host, and the rates that they divide among them. */
import * as v from '@badrap/valita'
import { integer, type Setting, text } from './setting.ts'

export interface HostSettings {
  readonly 'broker.host': string
  readonly 'broker.processes': number | 'auto'
  readonly 'data.extra.dirs': string
  readonly 'host.broker.count': number
  readonly 'disk.broker.count': number
}

/** The ids of a host's processes are this far apart, so `broker.id` must be below it. */
export const PROCESS_ID_STEP = 1000
/** The last id is then a valid one, and the default client ports end before the peer ports begin. */
export const PROCESS_COUNT_MAX = 64

const PROCESS_COUNT = integer({ default: 1, min: 1, max: PROCESS_COUNT_MAX }).describe(
  'Number of brokers that `stratalog broker` runs [as one service](deployment.md#several-brokers-per-host). `auto` runs one for every two cores, if each gets 1 GiB of memory.',
)

export const HOST_SETTINGS: { readonly [Name in keyof HostSettings]: Setting<HostSettings[Name]> } = {
  'broker.host': text({
    default: '',
    pattern: /^[\w.:-]{0,253}$/,
    allowed: 'up to 253 letters, digits and _.:-, or empty',
  }).describe(
    'Name of the machine on which the broker runs, such as the node of a pod. Replicas are spread over machines. If empty, the host of the peer address is used.',
  ),
  'broker.processes': {
    ...PROCESS_COUNT,
    kind: 'text',
    allowed: `${PROCESS_COUNT.allowed}, or auto`,
    schema: v.unknown().chain((given): v.ValitaResult<number | 'auto'> => {
      return given === 'auto' ? v.ok('auto') : PROCESS_COUNT.schema.try(given)
    }),
  },
  'data.extra.dirs': text({
    default: '',
    pattern: /^$|^[^,]+(,[^,]+)*$/,
    allowed: 'paths, separated by commas',
  }).describe(
    'Data directories on further disks, over which broker.processes are spread. Each needs at least one process.',
  ),
  'host.broker.count': integer({ default: 1, min: 1, max: 1000 }).describe(
    'Number of brokers that share the memory limit, and the rates of replays and of tiered storage. Each takes an equal part. broker.processes sets it.',
  ),
  'disk.broker.count': integer({ default: 1, min: 1, max: 1000 }).describe(
    'Number of brokers that share the disk of data.dir. Each takes an equal part of the rates of scans, compaction and catch-up, and of the capacity by which partitions are balanced. broker.processes sets it.',
  ),
}

/** For each rate that brokers divide, the setting with their number. */
export const SHARED_RATES: ReadonlyMap<string, 'host.broker.count' | 'disk.broker.count'> = new Map([
  ['log.cleaner.io.max.bytes.per.second', 'disk.broker.count'],
  ['log.scrub.bytes.per.second', 'disk.broker.count'],
  ['replication.catch.up.bytes.per.second', 'disk.broker.count'],
  ['remote.log.manager.copy.max.bytes.per.second', 'host.broker.count'],
  ['remote.log.manager.fetch.max.bytes.per.second', 'host.broker.count'],
  ['replay.background.bytes.per.second', 'host.broker.count'],
  ['replay.bytes.per.second', 'host.broker.count'],
])

/** @param index of the process on its host; the first has the host's own `broker.id`. */
export function processBrokerId(brokerId: number, index: number): number {
  return brokerId + index * PROCESS_ID_STEP
}
