/**
 * Trials that change the settings of a topic, a group or a broker, and read them back. A trial is a random sequence of
 * requests that is sent to both Kafka and Stratalog.
 */
import { AlterConfigs, CreateTopics, DescribeConfigs, IncrementalAlterConfigs } from '@stratalog/kafka'
import { type KnownSetting, type Resource, randomSetting } from './config-values.ts'
import { awaitMetadataApplied } from './metadata-barrier.ts'
import type { Choices, Step, Trial } from './trial.ts'

export const RESOURCE_TYPES = { topic: 2, broker: 4, group: 32 } as const
/** The `configSource` values of DescribeConfigs that mean "set for this topic" and "set for this group". */
const OVERRIDE_SOURCES = [1, 8]
const OPERATIONS = { set: 0, delete: 1, append: 2, subtract: 3 } as const

export function topicConfigTrial(knownSettings: readonly KnownSetting[]): Trial {
  return (choices) => {
    const resource = { resourceType: RESOURCE_TYPES.topic, resourceName: choices.name }
    const configs = choices.arrayOf(0, 2, () => randomSetting(choices, knownSettings))
    const create: Step = {
      api: 'CreateTopics',
      input: { configs },
      run: async (target) => {
        const topic = { name: choices.name, numPartitions: 1, replicationFactor: 1 }
        const send = async (topics: object[]): Promise<number | undefined> =>
          (await target.connection.call(CreateTopics, 7, { topics, timeoutMs: 10_000 })).topics[0]?.errorCode
        const errorCode = await send([{ ...topic, configs }])
        if (errorCode !== 0) await send([topic])
        await awaitMetadataApplied(target)
        return errorCode
      },
    }
    return [create, readBack(resource), ...randomChangeSteps(choices, knownSettings, resource)]
  }
}

export function groupConfigTrial(knownSettings: readonly KnownSetting[]): Trial {
  return (choices) =>
    randomChangeSteps(choices, knownSettings, { resourceType: RESOURCE_TYPES.group, resourceName: choices.name })
}

/** A trial for broker settings. It only validates them, as a value such as `max.connections=0` would break the test. */
export function brokerConfigTrial(knownSettings: readonly KnownSetting[]): Trial {
  return (choices) => {
    const resource = { resourceType: RESOURCE_TYPES.broker, resourceName: choices.oneOf(['', '1']) }
    const configs = [{ ...randomSetting(choices, knownSettings), configOperation: OPERATIONS.set }]
    return [alterIncrementally(resource, configs, true)]
  }
}

function randomChangeSteps(choices: Choices, knownSettings: readonly KnownSetting[], resource: Resource): Step[] {
  const change = (): Step => {
    const settings = choices.arrayOf(1, choices.usualOrOneOf(1, [3]), () => randomSetting(choices, knownSettings))
    const validateOnly = choices.usualOrOneOf(false, [false, true])
    if (choices.usualOrOneOf(false, [true])) return alter(resource, settings, validateOnly)
    const operation = (): number => choices.usualOrOneOf<number>(OPERATIONS.set, Object.values(OPERATIONS))
    const configs = settings.map((setting) => ({ ...setting, configOperation: operation() }))
    return alterIncrementally(resource, configs, validateOnly)
  }
  return choices.arrayOf(3, 5, () => [change(), readBack(resource)]).flat()
}

function alter(resource: Resource, configs: object[], validateOnly: boolean): Step {
  const request = { resources: [{ ...resource, configs }], validateOnly }
  return {
    api: 'AlterConfigs',
    input: { ...resource, configs, validateOnly },
    run: async ({ connection }) => (await connection.call(AlterConfigs, 2, request)).responses[0]?.errorCode,
  }
}

function alterIncrementally(resource: Resource, configs: object[], validateOnly: boolean): Step {
  const request = { resources: [{ ...resource, configs }], validateOnly }
  return {
    api: 'IncrementalAlterConfigs',
    input: { ...resource, configs, validateOnly },
    run: async ({ connection }) => (await connection.call(IncrementalAlterConfigs, 1, request)).responses[0]?.errorCode,
  }
}

function readBack(resource: Resource): Step {
  return {
    api: 'DescribeConfigs',
    input: resource,
    run: async (target) => {
      await awaitMetadataApplied(target)
      const resources = [{ ...resource, configurationKeys: null }]
      const [result] = (await target.connection.call(DescribeConfigs, 4, { resources })).results
      const overrides = (result?.configs ?? []).filter(({ configSource }) => OVERRIDE_SOURCES.includes(configSource))
      return [result?.errorCode, ...overrides.map(({ name, value }) => `${name}=${value}`).sort()]
    },
  }
}
