/** Per-group settings, which the coordinator stores with the group. */

import * as v from '@badrap/valita'
import { StratalogError } from '@stratalog/proto'
import type { DescribedSetting } from '../../config/described-setting.ts'
import { checkGroupSetting, checkGroupTiming, describeGroupSettings } from '../../config/group-settings.ts'
import type { SettingsChange } from '../../config/stored-settings.ts'
import { checkGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { GroupLocator } from '../groups/group-locator.ts'
import { invalidField } from '../invalid-field.ts'
import type { CoordinatorRequests } from '../queues/coordinator-requests.ts'
import type { ServiceContext } from '../service-context.ts'

type SettingValues = Readonly<Record<string, string>>

export interface GroupSettingsOptions extends ServiceContext {
  readonly coordinators: CoordinatorRequests
  readonly locator: Pick<GroupLocator, 'locate' | 'survey'>
}

/** One operation of IncrementalAlterConfigs. */
export interface ConfigChange {
  readonly key: string
  /** `append` and `subtract` apply to list settings. They add or remove the comma-separated items in `value`. */
  readonly operation: 'set' | 'unset' | 'append' | 'subtract'
  /** Null if the operation is `unset`. */
  readonly value: string | null
}

const TIMEOUT_MS = 10_000

const GROUP_SETTINGS: PeerRequestType<{ readonly groupId: string }, SettingValues> = {
  kind: 'group-settings',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ groupId: v.string() })),
  response: jsonBody(v.record(v.string())),
}

const CHANGE_GROUP_SETTINGS: PeerRequestType<SettingsChange & { readonly groupId: string }, null> = {
  kind: 'change-group-settings',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ groupId: v.string(), set: v.record(v.string()), unset: v.array(v.string()) })),
  response: EMPTY_BODY,
}

const GROUPS_WITH_SETTINGS: PeerRequestType<null, readonly string[]> = {
  kind: 'groups-with-settings',
  timeoutMs: TIMEOUT_MS,
  request: EMPTY_BODY,
  response: jsonBody(v.array(v.string())),
}

export class GroupSettings {
  readonly #options: GroupSettingsOptions

  constructor(options: GroupSettingsOptions) {
    const { requests, coordinator } = options
    this.#options = options
    requests.serve(GROUP_SETTINGS, ({ groupId }) => {
      return coordinator.read(groupId, (shard) => shard.queues.settings(groupId))
    })
    requests.serve(GROUPS_WITH_SETTINGS, () => {
      return [...coordinator.activeCoordinators()].flatMap((active) => active.groupsWithSettings())
    })
    requests.serve(CHANGE_GROUP_SETTINGS, ({ groupId, ...change }) => {
      return coordinator.run(groupId, (shard, nowMs) => shard.queues.changeSettings(groupId, change, nowMs))
    })
  }

  /** Describes a group's settings, including defaults, sorted by name. Errors: as for {@link of}. */
  async describe(groupId: string, brokerSettings: readonly DescribedSetting[]): Promise<readonly DescribedSetting[]> {
    return describeGroupSettings(await this.of(groupId), brokerSettings)
  }

  /**
   * Fetches the settings that the coordinator stores for a group.
   * Errors: INVALID_REQUEST for an empty id, INVALID_GROUP_ID; coordinator errors.
   */
  async of(groupId: string): Promise<SettingValues> {
    if (groupId === '') throw invalidField('resource_name', 'the group id is empty; groups have no default resource')
    orThrow(checkGroupId(groupId))
    const { locator, coordinators } = this.#options
    // The offsets topic does not exist yet, so no group has settings. A read should not create the topic.
    if (locator.locate(groupId) === null) return {}
    return await coordinators.send(groupId, GROUP_SETTINGS, { groupId })
  }

  /**
   * Like {@link of}, but sorted by name, and empty for a group that cannot have settings.
   * Errors: coordinator errors.
   */
  async overrides(groupId: string): Promise<SettingValues> {
    // A group with the empty id can commit offsets, but cannot have settings.
    if (groupId === '') return {}
    return Object.fromEntries(Object.entries(await this.of(groupId)).sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  /**
   * Lists the groups that have overrides, by name. Errors: COORDINATOR_NOT_AVAILABLE or COORDINATOR_LOAD_IN_PROGRESS
   * while some groups have no coordinator.
   */
  async list(): Promise<readonly string[]> {
    const { locator, requests } = this.#options
    const { groups, errors } = await locator.survey.groups(async (brokerId) => {
      return (await requests.send(brokerId, GROUPS_WITH_SETTINGS, null)).map((groupId) => ({ groupId }))
    })
    if (errors[0] !== undefined) throw errors[0]
    return groups.map(({ groupId }) => groupId)
  }

  /** Applies all operations or none. Errors: INVALID_CONFIG, INVALID_REQUEST, and any error from {@link of}. */
  async change(groupId: string, operations: readonly ConfigChange[], validateOnly: boolean): Promise<void> {
    const { coordinator, coordinators } = this.#options
    const { set, unset } = changeOf(operations)
    const before = await this.of(groupId)
    const kept = Object.entries(before).filter(([name]) => !unset.includes(name))
    checkGroupTiming(before, { ...Object.fromEntries(kept), ...set }, coordinator.config)
    if (!validateOnly) await coordinators.send(groupId, CHANGE_GROUP_SETTINGS, { groupId, set, unset })
  }
}

function changeOf(operations: readonly ConfigChange[]): SettingsChange {
  const seen = new Set<string>()
  for (const { key, operation, value } of operations) {
    if (seen.has(key)) throw invalidOperation('INVALID_REQUEST', key, 'is changed twice')
    seen.add(key)
    if (operation !== 'unset' && value === null) {
      throw invalidOperation('INVALID_REQUEST', key, 'has no value; delete it to restore the default')
    }
  }
  const set: Record<string, string> = {}
  const unset: string[] = []
  for (const { key, operation, value } of operations) {
    if (operation === 'unset') unset.push(key)
    else if (operation === 'set') set[key] = checkGroupSetting(key, value!)
    else throw invalidOperation('INVALID_CONFIG', key, 'of a group can only be set or deleted')
  }
  return { set, unset }
}

function invalidOperation(code: 'INVALID_REQUEST' | 'INVALID_CONFIG', key: string, reason: string): StratalogError {
  return new StratalogError(code, `${key} ${reason}`, { metadata: { key } })
}
