/**
 * Kafka's dynamic broker settings that have no counterpart in Stratalog, or have a wider range than in Stratalog.
 *
 * Settings that configure listeners, TLS or authentication are deliberately omitted. Accepting such a setting without
 * applying it would give a false sense of security.
 */
import { ANY_LIST, ANY_TEXT, BOOLEAN, decimal, int32, int64, restricted, type ValueType } from './value-type.ts'

/** A setting that is validated, stored and returned, but has no effect. */
export interface InertSetting {
  readonly type: ValueType
  /** Null if the setting has no default in Kafka. */
  readonly default: string | null
  readonly documentation: string
}

type Row = readonly [name: string, type: ValueType, defaultValue: string | null]

const INT32_MAX = '2147483647'
/** Connection limits per address. 0 is rejected, because in Kafka it bans the address and here it would not. */
const ADDRESS_LIMITS = restricted(ANY_TEXT, 'a list of HOST:COUNT with counts above 0', (value) =>
  value === '' ? true : value.split(',').every((entry) => /:\s*0*[1-9]\d*\s*$/.test(entry)),
)

function inert(reason: string, rows: readonly Row[]): (readonly [string, InertSetting])[] {
  const documentation = `No effect: ${reason}.`
  return rows.map(([name, type, defaultValue]) => [name, { type, default: defaultValue, documentation }])
}

export const INERT_BROKER_SETTINGS: ReadonlyMap<string, InertSetting> = new Map([
  ...inert("it tunes Kafka's internals", [
    ['background.threads', int32(1), '10'],
    ['config.providers', ANY_LIST, ''],
    ['group.consumer.assignment.interval.ms', int32(0), '1000'],
    ['group.consumer.assignor.offload.enable', BOOLEAN, 'true'],
    ['group.coordinator.cached.buffer.max.bytes', int32(524_288), '1048588'],
    ['group.share.assignment.interval.ms', int32(0), '1000'],
    ['group.share.assignor.offload.enable', BOOLEAN, 'true'],
    ['group.streams.assignment.interval.ms', int32(0), '1000'],
    ['group.streams.assignor.offload.enable', BOOLEAN, 'true'],
    ['log.cleaner.io.buffer.load.factor', decimal(), '0.9'],
    ['log.cleaner.io.buffer.size', int32(0), '524288'],
    ['log.cleaner.threads', int32(1), '1'],
    ['metric.reporters', ANY_LIST, ''],
    ['num.io.threads', int32(1), '8'],
    ['num.network.threads', int32(1), '3'],
    ['num.recovery.threads.per.data.dir', int32(1), '2'],
    ['num.replica.fetchers', int32(1), '1'],
    ['share.coordinator.cached.buffer.max.bytes', int32(524_288), '1048588'],
    ['transaction.partition.verification.enable', BOOLEAN, 'true'],
  ]),
  ...inert('replication.catch.up.bytes.per.second throttles all reassignments', [
    ['follower.replication.throttled.rate', int64(0), null],
    ['leader.replication.throttled.rate', int64(0), null],
    ['replica.alter.log.dirs.io.max.bytes.per.second', int64(0), null],
  ]),
  ...inert('limits.connections.max, limits.address.connections.max and quotas limit connections', [
    ['max.connection.creation.rate', int32(0), INT32_MAX],
    ['max.connections.per.ip.overrides', ADDRESS_LIMITS, ''],
  ]),
  ...inert('drain a broker to keep new replicas away from it', [['cordoned.log.dirs', ANY_LIST, '']]),
  ...inert('dead letters of a topic go to TOPIC.dead', [
    ['errors.deadletterqueue.auto.create.topics.enable', BOOLEAN, 'false'],
    ['errors.deadletterqueue.topic.name.prefix', ANY_TEXT, 'dlq.'],
  ]),
  ...inert("it tunes Kafka's tiered storage; remote.storage.memory.bytes limits uploads and caches", [
    ['remote.fetch.max.wait.ms', int32(1), '500'],
    ['remote.list.offsets.request.timeout.ms', int64(1), '30000'],
    ['remote.log.index.file.cache.total.size.bytes', int64(1), '1073741824'],
    ['remote.log.manager.copier.thread.pool.size', int32(1), '10'],
    ['remote.log.manager.expiration.thread.pool.size', int32(1), '10'],
    ['remote.log.manager.follower.thread.pool.size', int32(1), '2'],
    ['remote.log.reader.threads', int32(1), '10'],
  ]),
  ...inert('brokers have no Kerberos tickets or tokens of their own to renew', [
    ['sasl.kerberos.kinit.cmd', ANY_TEXT, '/usr/bin/kinit'],
    ['sasl.kerberos.min.time.before.relogin', int64(), '60000'],
    ['sasl.kerberos.ticket.renew.jitter', decimal(), '0.05'],
    ['sasl.kerberos.ticket.renew.window.factor', decimal(), '0.8'],
    ['sasl.login.refresh.buffer.seconds', int32(-32_768, 32_767), '300'],
    ['sasl.login.refresh.min.period.seconds', int32(-32_768, 32_767), '60'],
    ['sasl.login.refresh.window.factor', decimal(), '0.8'],
    ['sasl.login.refresh.window.jitter', decimal(), '0.05'],
  ]),
])

const LISTENER_TUNING =
  /^listener\.name\.[\w-]{1,100}\.(max\.connections|max\.connection\.creation\.rate|num\.network\.threads)$/
const LISTENER_SETTING: InertSetting = {
  type: int32(1),
  default: null,
  documentation: 'No effect: all listeners share the limits of the broker.',
}

export function inertBrokerSetting(name: string): InertSetting | undefined {
  return LISTENER_TUNING.test(name) ? LISTENER_SETTING : INERT_BROKER_SETTINGS.get(name)
}

/** Whether Kafka configures listeners, TLS or authentication with a setting of this name. */
export function isKafkaSecuritySetting(name: string): boolean {
  return /^(ssl|sasl|listener|principal)\./.test(name)
}

/**
 * The ranges that Kafka allows, keyed by Stratalog's setting name. A dynamic value that is valid in Kafka but outside
 * Stratalog's range is stored as given, and the nearest valid value takes effect.
 */
export const WIDER_KAFKA_RANGES: ReadonlyMap<string, ValueType> = new Map([
  ['limits.address.connections.max', int32(1)],
  ['limits.connections.max', int32(1)],
  ['log.cleaner.backoff.ms', int64(0)],
  ['log.cleaner.dedupe.buffer.size', int64(1)],
  ['log.cleaner.io.max.bytes.per.second', restricted(decimal(0), 'a number from 0', (value) => value !== 'NaN')],
  ['producer.id.expiration.ms', int32(1)],
  ['remote.log.manager.copy.max.bytes.per.second', int64(0)],
  ['remote.log.manager.fetch.max.bytes.per.second', int64(0)],
])
