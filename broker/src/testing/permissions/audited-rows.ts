/** Checks that the administrative requests of a permission table write to the audit log. */
import { mock } from 'node:test'
import { AuditLog } from '../../security/audit-log.ts'
import type { PermissionRow } from './permission-rows.ts'

const CHANGING_PERMISSION = /^(create|delete|alter|alter-configs) /
/** Changes that need only Read or Write. */
const OTHER_CHANGE = /alter|reset|removeJob|redrive|^OffsetCommit|POST \/subjects/i
/** Requests that need a permission to change, but change nothing that lasts, or find nothing to change. */
const NO_CHANGE =
  /PlanRecovery|CheckBucket|ExportUsers|HoldStandbys|AlterReplicaLogDirs|UpdateFeatures|ElectLeaders all/i

/**
 * Sends each administrative request as a user with all permissions. Returns those that record no change, even a failed or
 * validated one, for that user.
 * @param prepare runs before each request.
 */
export async function unauditedRequests<Target>(
  rows: readonly (PermissionRow<Target> & { readonly operationId?: string })[],
  target: Target,
  prepare: () => Promise<void>,
): Promise<string[]> {
  const { mock: changes } = mock.method(AuditLog.prototype, 'change')
  const unaudited: string[] = []
  try {
    for (const { request, operationId = request, remark, needs, send } of rows) {
      const name = `${operationId} ${remark}`
      const mayChange = needs.some(({ anyOf }) => anyOf.some((permission) => CHANGING_PERMISSION.test(permission)))
      if (!(mayChange || OTHER_CHANGE.test(name)) || NO_CHANGE.test(name)) continue
      await prepare()
      changes.resetCalls()
      await send(target)
      if (!changes.calls.some(({ arguments: [caller] }) => caller.principal.name === 'alice')) unaudited.push(name)
    }
  } finally {
    changes.restore()
  }
  return unaudited
}
