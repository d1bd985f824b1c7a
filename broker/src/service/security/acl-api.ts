/**
 * Creates, lists and deletes ACLs. `AccessControl` enforces them, if the broker setting `authorization` is `on`.
 */
import { randomBytes } from 'node:crypto'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Acl } from '../../metadata/security-image.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { type AclFilter, matchesFilter } from './acl-filter.ts'
import { checkAcl, type NewAcl, warningOf } from './new-acl.ts'
import type { ChangeOptions, SecurityChanges } from './security-changes.ts'

const ACL_ID_BYTES = 16

/** The result of a deletion lists an ACL for each filter that matches it. */
const REPEATED_MATCHES_MAX = 100_000

export class AclApi {
  readonly #changes: SecurityChanges
  readonly #broker: Pick<ServiceContext, 'logger' | 'authorization'>

  constructor(changes: SecurityChanges, broker: Pick<ServiceContext, 'logger' | 'authorization'>) {
    this.#changes = changes
    this.#broker = broker
  }

  /** Lists the matching ACLs, sorted by resource, then principal. Errors: CLUSTER_AUTHORIZATION_FAILED. */
  async list(context: RequestContext, filter: AclFilter): Promise<readonly Acl[]> {
    const { acls } = await this.#changes.read(context, 'describe')
    return matchingAcls(acls, filter)
  }

  /**
   * Creates ACLs. Creating an existing ACL is not an error.
   *
   * @param read converts a request item to an ACL; throws if the item is invalid.
   * @param warn receives a warning for each allow ACL that has no effect.
   * @param allowUnenforced accepts a deny ACL that has no effect, as while authorization is off.
   * @returns the error for each item, or null.
   */
  async create<Item>(
    context: RequestContext,
    items: readonly Item[],
    read: (item: Item) => NewAcl,
    {
      warn = (text) => this.#broker.logger.warn({}, text),
      allowUnenforced = false,
      ...options
    }: ChangeOptions & { warn?: (text: string) => void; allowUnenforced?: boolean } = {},
  ): Promise<(StratalogError | null)[]> {
    return await this.#changes.changeEach(
      context,
      'alter',
      items,
      (item) => {
        const acl = read(item)
        checkAcl(acl)
        if (acl.permission === 'deny' && this.#broker.authorization.mode === 'off' && !allowUnenforced)
          throw new StratalogError('SECURITY_DISABLED', 'a deny ACL would have no effect, because authorization is off')
        const warning = warningOf(acl)
        if (warning !== null && acl.permission === 'deny' && !allowUnenforced) throw invalidField('operation', warning)
        if (warning !== null) warn(warning)
        return [{ type: 'acl-added', id: randomBytes(ACL_ID_BYTES).toString('hex'), ...acl }]
      },
      options,
    )
  }

  /**
   * Atomically deletes the ACLs that match the filters.
   *
   * @param read converts a request item to a filter; throws if the item is invalid.
   * @returns for each filter, the deleted ACLs, or an error if the filter is invalid.
   */
  async delete<Item>(
    context: RequestContext,
    items: readonly Item[],
    read: (item: Item) => AclFilter,
    options: Omit<ChangeOptions, 'isAllOrNothing'> = {},
  ): Promise<(readonly Acl[] | StratalogError)[]> {
    const { acls } = await this.#changes.read(context, 'alter')
    if (this.#changes.wasApplied(options)) return items.map(() => [])
    let matchCount = 0
    const found = items.map((item) => {
      if (matchCount > acls.size + REPEATED_MATCHES_MAX) {
        throw invalidField(
          'filters',
          `the filters overlap in more than ${REPEATED_MATCHES_MAX} ACLs, which is the limit`,
        )
      }
      try {
        const matches = matchingAcls(acls, read(item))
        matchCount += matches.length
        return matches
      } catch (error) {
        if (!isStratalogError(error)) throw error
        return error
      }
    })
    const ids = new Set(found.flatMap((each) => (isStratalogError(each) ? [] : each.map(({ id }) => id))))
    const records = Array.from(ids, (id) => ({ type: 'acl-removed', id }) as const)
    await this.#changes.change(context, records, options)
    return found
  }
}

function matchingAcls(acls: ReadonlyMap<string, Acl>, filter: AclFilter): readonly Acl[] {
  const key = ({ resourceType, pattern, name, principal, operation }: Acl): string =>
    JSON.stringify([resourceType, pattern, name, principal, operation])
  const wanted = [...acls.values()].filter((acl) => matchesFilter(filter, acl)).map((acl) => ({ acl, key: key(acl) }))
  return wanted.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ acl }) => acl)
}
