/**
 * The common path for reading and changing users, ACLs and quotas, for all protocols.
 *
 * Each call authorizes the caller, catches up with the metadata committed before the call, and then applies the change.
 * Every change is written to the audit log.
 */

import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { Acl, Operation, SecurityImage, SecurityRecord } from '../../metadata/security-image.ts'
import { type Change, identityOf } from '../../security/audit-log.ts'
import { errorCodeOf } from '../../security/audited-methods.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { userOf } from '../user-of.ts'

export interface ChangeOptions {
  /** Validate and respond without applying the change. */
  readonly validateOnly?: boolean
  /** If true, one invalid change fails all changes with its error. */
  readonly isAllOrNothing?: boolean
  /** An id that the client supplied, so that its retries take effect once. */
  readonly commandId?: string
}

/** Maximum changes per request. They form one batch of the metadata log, which every broker applies in one step. */
const RECORDS_MAX = 10_000

export class SecurityChanges {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /**
   * Returns the users, ACLs and quotas, including every change that was committed before the call.
   * Errors: CLUSTER_AUTHORIZATION_FAILED.
   * @param permission the required permission on the cluster.
   */
  async read(context: RequestContext, permission: Operation): Promise<SecurityImage> {
    const { access, lookup, controller } = this.#broker
    access.assertOnCluster(context, permission)
    await lookup.catchUp()
    return controller().image.security
  }

  /**
   * Atomically applies the valid changes.
   *
   * Errors: CLUSTER_AUTHORIZATION_FAILED; INVALID_REQUEST if there are too many changes.
   * @param recordsOf converts a change to metadata records; throws if the change is invalid.
   * @returns the error for each change, or null.
   */
  async changeEach<Change>(
    context: RequestContext,
    permission: Operation,
    changes: readonly Change[],
    recordsOf: (change: Change, image: SecurityImage) => readonly SecurityRecord[],
    { isAllOrNothing = false, ...options }: ChangeOptions = {},
  ): Promise<(StratalogError | null)[]> {
    const image = await this.read(context, permission)
    const records: SecurityRecord[] = []
    const errors = changes.map((change) => {
      try {
        records.push(...recordsOf(change, image))
        return null
      } catch (error) {
        if (!isStratalogError(error) || isAllOrNothing) throw error
        return error
      }
    })
    await this.change(context, records, options)
    return errors
  }

  /** Commits the records and audits them. The caller must already be authorized. Errors: as for {@link changeEach}. */
  async change(
    context: RequestContext,
    records: readonly SecurityRecord[],
    options: ChangeOptions = {},
  ): Promise<void> {
    const { validateOnly = false, commandId } = options
    if (records.length === 0 || this.wasApplied(options)) return
    if (records.length > RECORDS_MAX) {
      const text = `the request changes ${records.length} users, ACLs and quotas; the limit is ${RECORDS_MAX} at a time`
      throw invalidField('', text)
    }
    const { controller, audit } = this.#broker
    const before = controller().image.security
    const write = (errorCode: string | null): void => {
      for (const record of records) audit.change(context, { ...detailsOf(record, before), validateOnly }, errorCode)
    }
    try {
      await controller().changeAs(userOf(context), () => controller().changeSecurity(records, validateOnly, commandId))
    } catch (error) {
      write(errorCodeOf(error))
      throw error
    }
    write(null)
  }

  /** Whether the request is a retry of a change that was committed before the last {@link read}. */
  wasApplied({ commandId = '' }: ChangeOptions): boolean {
    return this.#broker.controller().image.commands.has(commandId)
  }

  /** Records in the audit log that the password verifiers were exported. */
  auditExport(context: RequestContext): void {
    this.#broker.audit.write({
      event: 'exported',
      ...identityOf(context),
      details: { what: 'passwords of all users' },
    })
  }
}

/**
 * Audit log details, without secrets.
 * @param before the image before the change.
 */
function detailsOf(record: SecurityRecord, before: SecurityImage): Change {
  const change = record.type
  switch (record.type) {
    case 'credential-set':
    case 'credential-removed':
      return { change, user: record.user, mechanism: record.mechanism }
    case 'acl-added':
      return { change, acl: aclText(record) }
    case 'acl-removed':
      return { change, acl: aclText(before.acls.get(record.id)) }
    case 'quota-set':
      return { change, entity: JSON.stringify(record.entity), key: record.key, value: record.value }
    case 'quota-removed':
      return { change, entity: JSON.stringify(record.entity), key: record.key }
    case 'secret-made':
      return { change }
  }
}

function aclText(acl: Acl | undefined): string {
  if (acl === undefined) return 'removed by another request'
  const { permission, principal, host, operation, resourceType, pattern, name } = acl
  return `${permission} ${principal} at ${host}: ${operation} on ${pattern} ${resourceType} ${name}`
}
