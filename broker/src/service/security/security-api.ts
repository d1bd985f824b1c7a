/**
 * The admin API for users, ACLs and quotas. Creating them does not by itself enable authentication or authorization.
 */

import type { ServiceContext } from '../service-context.ts'
import { AclApi } from './acl-api.ts'
import { QuotaApi } from './quota-api.ts'
import { SecurityChanges } from './security-changes.ts'
import { UserApi } from './user-api.ts'

export class SecurityApi {
  readonly acls: AclApi
  readonly users: UserApi
  readonly quotas: QuotaApi

  constructor(options: ServiceContext) {
    const changes = new SecurityChanges(options)
    this.acls = new AclApi(changes, options)
    this.users = new UserApi(changes, options.access)
    this.quotas = new QuotaApi(changes)
  }
}
