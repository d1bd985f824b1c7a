/** Determines whether lists may omit resources for a caller, without revealing whether such resources exist. */
import { hostOf } from '../../config/host-port.ts'
import { type AccessControl, CLUSTER } from '../../security/access-control.ts'
import { principalText } from '../../security/principal.ts'
import type { RequestContext } from '../request-context.ts'

/** Whether ACLs are enforced and the caller is not a super user. */
export function isRestrictedByAcls(access: AccessControl, context: RequestContext): boolean {
  if (!access.isEnforced) return false
  // An explanation requires this permission, which every super user has.
  if (!access.allows(context, 'describe', 'cluster', CLUSTER)) return true
  const caller = { principal: principalText(context.principal), address: hostOf(context.connection.clientAddress) }
  return access.explain(context, caller, { operation: 'describe', type: 'cluster', name: CLUSTER }).by !== 'super user'
}
