/** Test cases that compare Stratalog's group settings with Kafka's: their names, parsing, valid ranges and lifetime. */

import { setTimeout as sleep } from 'node:timers/promises'
import { ConsumerGroupHeartbeat, DeleteGroups, DescribeConfigs, IncrementalAlterConfigs } from '@stratalog/kafka'
import { GroupMember } from './group-member.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'

const GROUP_RESOURCE_TYPE = 32
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3]
const GROUP_CONFIG_SOURCE = 8
/** Kafka's broker applies a change shortly after its controller has acknowledged it. */
const APPLY_DELAY_MS = 300

type Change = readonly [name: string, value: string | null, operation?: number]

async function alter({ connection }: RequestTarget, resourceName: string, ...changes: readonly Change[]) {
  const configs = changes.map(([name, value, configOperation = SET]) => ({ name, value, configOperation }))
  const resources = [{ resourceType: GROUP_RESOURCE_TYPE, resourceName, configs }]
  return (await connection.call(IncrementalAlterConfigs, 1, { resources })).responses[0]?.errorCode
}

async function describe({ connection }: RequestTarget, resourceName: string) {
  const resources = [{ resourceType: GROUP_RESOURCE_TYPE, resourceName, configurationKeys: null }]
  return (await connection.call(DescribeConfigs, 4, { resources })).results[0]
}

async function overriddenSettings(target: RequestTarget, groupId: string): Promise<Record<string, string | null>> {
  const overrides = (await describe(target, groupId))?.configs.filter(
    ({ configSource }) => configSource === GROUP_CONFIG_SOURCE,
  )
  return Object.fromEntries(overrides?.map(({ name, value }) => [name, value]) ?? [])
}

/**
 * Creates a case that applies each list of changes to a separate group.
 * @param difference the documented reason why Stratalog responds differently from Kafka, if it does.
 */
function changesCase(name: string, lists: readonly (readonly Change[])[], difference?: string): RequestCase {
  const run = async (target: RequestTarget) => {
    const codes = []
    for (const [index, changes] of lists.entries()) codes.push(await alter(target, `${name}-${index}`, ...changes))
    await sleep(APPLY_DELAY_MS)
    const outcomes: Record<string, unknown> = {}
    for (const [index, changes] of lists.entries()) {
      outcomes[JSON.stringify(changes)] = [codes[index], await overriddenSettings(target, `${name}-${index}`)]
    }
    return outcomes
  }
  return requestCase(`settings: ${name}`, run, difference)
}

function oneChangePerValue(values: Readonly<Record<string, readonly (string | null)[]>>): Change[][] {
  return Object.entries(values).flatMap(([name, list]) => list.map((value): Change[] => [[name, value]]))
}

const TAGS = 'streams.rack.aware.assignment.tags'
const DURATIONS = ['PT1H', 'p1dt2h', 'P', 'PT', 'P1W', 'PT0S', '-PT1H', '+PT1,5S', 'PT1H-5M', 'PT0.123456789S', '']

export const groupSettingCases: readonly RequestCase[] = [
  requestCase('settings: names and types', async (target) => {
    const { configs = [] } = (await describe(target, 'unconfigured')) ?? {}
    return Object.fromEntries(configs.map((each) => [each.name, [each.configType, each.readOnly, each.configSource]]))
  }),
  changesCase(
    'values',
    oneChangePerValue({
      'consumer.session.timeout.ms': ['55000', ' +055000 ', '5e4', '50000.0', '', '0', '2147483648', null],
      'consumer.heartbeat.interval.ms': ['5000', '15000', '0', '50000'],
      'consumer.assignment.interval.ms': ['-1', '0', '15000', '15001'],
      'consumer.assignor.offload.enable': ['false', 'yes'],
      'share.session.timeout.ms': ['60000', '0'],
      'share.heartbeat.interval.ms': ['15000', '0'],
      'share.record.lock.duration.ms': ['999', ' 60000'],
      'share.delivery.count.limit': ['1', '2', '10', '11'],
      'share.partition.max.record.locks': ['99', '100', '4000', '4001'],
      'share.auto.offset.reset': [' earliest ', 'EARLIEST', 'none', ...DURATIONS.map((text) => `by_duration:${text}`)],
      'share.isolation.level': ['read_committed', 'READ_COMMITTED'],
      'share.renew.acknowledge.enable': ['False'],
      'streams.session.timeout.ms': ['44999', '45000', '60001'],
      'streams.heartbeat.interval.ms': ['4999', '15000', '15001'],
      'streams.num.standby.replicas': ['-1', '2', '3'],
      'streams.initial.rebalance.delay.ms': ['-1', '2147483647'],
      'streams.task.offset.interval.ms': ['14999', '15000'],
      'streams.num.warmup.replicas': ['20', '21'],
      'streams.acceptable.recovery.lag': ['-1', '9223372036854775807', '9223372036854775808'],
      'streams.assignor.name': ['sticky', 'other', ''],
      [TAGS]: ['', ' a , b ', 'a,a', 'a,,b'],
      'errors.deadletterqueue.topic.name': ['', ' dlq.a ', 'a b', '__a'],
      'errors.deadletterqueue.copy.record.enable': ['true'],
      unknown: ['1'],
    }),
  ),
  changesCase('operations', [
    [['unknown', null, DELETE]],
    [['share.isolation.level', null, DELETE]],
    [[TAGS, 'a,b', APPEND]],
    [[TAGS, 'a', SUBTRACT]],
    [['share.isolation.level', 'read_committed', APPEND]],
    [
      [TAGS, 'a'],
      [TAGS, 'b'],
    ],
  ]),
  changesCase(
    'wider ranges',
    oneChangePerValue({
      'consumer.session.timeout.ms': ['10000', '120000'],
      'consumer.heartbeat.interval.ms': ['500'],
    }),
    'session timeouts and heartbeat intervals of groups have wider ranges',
  ),
  requestCase('settings: an empty group id', async (target) => [
    await alter(target, '', ['consumer.session.timeout.ms', '50000']),
    (await describe(target, ''))?.errorCode,
  ]),
  requestCase('settings: the heartbeat interval takes effect, and settings outlive the group', async (target) => {
    const groupId = 'configured'
    using _ready = await GroupMember.open(target, groupId)
    await alter(target, groupId, ['consumer.heartbeat.interval.ms', '7000'])
    await sleep(APPLY_DELAY_MS)
    const remove = async () => {
      return (await target.connection.call(DeleteGroups, 2, { groupsNames: [groupId] })).results[0]?.errorCode
    }
    const codeBeforeFirstJoin = await remove()
    const join = { groupId, memberId: 'm', rebalanceTimeoutMs: 1000, subscribedTopicNames: [], topicPartitions: [] }
    const { heartbeatIntervalMs } = await target.connection.call(ConsumerGroupHeartbeat, 1, join)
    await target.connection.call(ConsumerGroupHeartbeat, 1, { groupId, memberId: 'm', memberEpoch: -1 })
    return [codeBeforeFirstJoin, heartbeatIntervalMs, await remove(), await overriddenSettings(target, groupId)]
  }),
]
