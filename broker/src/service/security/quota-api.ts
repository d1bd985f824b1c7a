/**
 * Lists and alters quotas: per-broker limits on the rates at which users and client ids may write, read and make
 * administrative changes. An *entity* is what a quota applies to: a user, a client id, both, or an address.
 */

import type { StratalogError } from '@stratalog/proto'
import { type Quota, type QuotaEntity, quotaKey, type SecurityRecord } from '../../metadata/security-image.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { checkQuota } from '../../security/quota-check.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { checkName } from './checked-name.ts'
import type { ChangeOptions, SecurityChanges } from './security-changes.ts'

export type { QuotaEntity } from '../../metadata/security-image.ts'

/** All quotas of one entity. */
export interface EntityQuotas {
  readonly entity: QuotaEntity
  readonly quotas: readonly Pick<Quota, 'key' | 'value'>[]
}

/** Changes to one entity's quotas. A null `value` removes the quota, which is not an error if it does not exist. */
export interface QuotaChange {
  readonly entity: QuotaEntity
  readonly quotas: readonly { readonly key: string; readonly value: number | null }[]
}

/** `any` matches every name and the default entity. A null name matches only the default entity. */
type NameFilter = { readonly name: string | null } | 'any'

export interface QuotaFilter {
  readonly names: { readonly [Kind in keyof QuotaEntity]?: NameFilter }
  /** Whether to exclude entities that have components other than those in the filter. */
  readonly isStrict: boolean
}

const ENTITY_KINDS = ['user', 'clientId', 'address'] as const

export class QuotaApi {
  readonly #changes: SecurityChanges

  constructor(changes: SecurityChanges) {
    this.#changes = changes
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  async list(context: RequestContext, filter: QuotaFilter): Promise<readonly EntityQuotas[]> {
    const { quotas } = await this.#changes.read(context, 'describe-configs')
    const entities = new Map<string, { entity: QuotaEntity; quotas: Pick<Quota, 'key' | 'value'>[] }>()
    for (const { entity, key, value } of quotas.values()) {
      if (!matchesFilter(filter, entity)) continue
      entities.getOrInsert(entityKey(entity), { entity, quotas: [] }).quotas.push({ key, value })
    }
    return [...entities].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each)
  }

  /**
   * Applies one quota change for each item of a request.
   * @param toChange converts a request item to a change.
   * @returns the error for each item, or null.
   */
  async change<Item>(
    context: RequestContext,
    items: readonly Item[],
    toChange: (item: Item) => QuotaChange,
    options: ChangeOptions = {},
  ): Promise<(StratalogError | null)[]> {
    const seen = new Set<string>()
    const recordsOf = (item: Item): SecurityRecord[] => {
      const { entity, quotas } = toChange(item)
      for (const kind of ENTITY_KINDS) if (typeof entity[kind] === 'string') checkName('entity', entity[kind])
      const id = entityKey(entity)
      if (seen.has(id)) throw invalidField('entity', 'the request names the same quota entity twice')
      seen.add(id)
      const keys = quotas.map(({ key }) => key)
      if (new Set(keys).size < keys.length) throw invalidField('key', 'the request names a quota twice')
      return quotas.map(({ key, value }) => {
        if (value === null) return { type: 'quota-removed', entity, key }
        orThrow(checkQuota({ entity, key, value }))
        return { type: 'quota-set', entity, key, value }
      })
    }
    return await this.#changes.changeEach(context, 'alter-configs', items, recordsOf, options)
  }
}

function matchesFilter({ names, isStrict }: QuotaFilter, entity: QuotaEntity): boolean {
  return ENTITY_KINDS.every((kind) => {
    const wanted = names[kind]
    const name = entity[kind]
    if (wanted === undefined) return name === undefined || !isStrict
    return name !== undefined && (wanted === 'any' || wanted.name === name)
  })
}

function entityKey(entity: QuotaEntity): string {
  return quotaKey({ entity, key: '' })
}
