/** What was set for single groups. Their coordinators keep it with them. */
import * as v from '@badrap/valita'
import type { SettingsChange } from '../../config/stored-settings.ts'
import type { GroupCoordinator } from '../../coordinator/group-coordinator.ts'
import { EMPTY_BODY, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { GroupLocator } from '../group-locator.ts'
import type { CoordinatorRequests } from '../queues/coordinator-requests.ts'

type Texts = Readonly<Record<string, string>>

export interface GroupSettingsOptions {
  readonly coordinator: Pick<GroupCoordinator, 'read' | 'run' | 'actives'>
  readonly coordinators: CoordinatorRequests
  readonly locator: Pick<GroupLocator, 'placeOf' | 'survey'>
  readonly requests: Pick<PeerRequests, 'ask' | 'serve'>
}

const TIMEOUT_MS = 10_000

const GROUP_SETTINGS: PeerRequestType<{ readonly groupId: string }, Texts> = {
  kind: 'group-settings',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ groupId: v.string() })),
  answer: jsonBody(v.record(v.string())),
}

const CHANGE_GROUP_SETTINGS: PeerRequestType<SettingsChange & { readonly groupId: string }, null> = {
  kind: 'change-group-settings',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ groupId: v.string(), set: v.record(v.string()), unset: v.array(v.string()) })),
  answer: EMPTY_BODY,
}

const GROUPS_WITH_SETTINGS: PeerRequestType<null, readonly string[]> = {
  kind: 'groups-with-settings',
  timeoutMs: TIMEOUT_MS,
  request: EMPTY_BODY,
  answer: jsonBody(v.array(v.string())),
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
      return [...coordinator.actives()].flatMap((active) => active.groupsWithSettings())
    })
    requests.serve(CHANGE_GROUP_SETTINGS, ({ groupId, ...change }) => {
      return coordinator.run(groupId, (shard, nowMs) => shard.queues.changeSettings(groupId, change, nowMs))
    })
  }

  /** Errors: INVALID_GROUP_ID; those of the coordinator. */
  async of(groupId: string): Promise<Texts> {
    const { locator, coordinators } = this.#options
    // Before the first group there is no coordinator, and whoever only asks needs none.
    if (locator.placeOf(groupId) === null) return {}
    return await coordinators.ask(groupId, GROUP_SETTINGS, { groupId })
  }

  /** Groups for which something was set, by name. Errors: COORDINATOR_NOT_AVAILABLE or COORDINATOR_LOAD_IN_PROGRESS while a part of the groups has no coordinator. */
  async list(): Promise<readonly string[]> {
    const { locator, requests } = this.#options
    const { groups, errors } = await locator.survey.groups(async (brokerId) => {
      return (await requests.ask(brokerId, GROUPS_WITH_SETTINGS, null)).map((groupId) => ({ groupId }))
    })
    if (errors[0] !== undefined) throw errors[0]
    return groups.map(({ groupId }) => groupId)
  }

  /** Errors: INVALID_GROUP_ID; INVALID_REQUEST below the feature level; those of the coordinator. */
  async change(groupId: string, change: SettingsChange): Promise<void> {
    await this.#options.coordinators.ask(groupId, CHANGE_GROUP_SETTINGS, { groupId, ...change })
  }
}
