/** Makes the methods of a service write their changes to the audit log, whichever protocol calls them. */
import { isStratalogError } from '@stratalog/proto'
import type { AuditedCaller, AuditLog, Change } from './audit-log.ts'

/** By method, a function that describes a call from its arguments after the caller. Null means that it is no change. */
export type ChangeDescriptions<Service> = {
  readonly [Name in keyof Service]?: Service[Name] extends (caller: never, ...args: infer Args) => Promise<unknown>
    ? (...args: Args) => Change | null
    : never
}

type Method = (caller: AuditedCaller, ...args: unknown[]) => Promise<unknown>

/**
 * Wraps the methods in place. A call is logged when it ends. It counts as failed too if its result is `false`, or a
 * list in which every entry has an error.
 */
export function auditMethods<Service extends object>(
  audit: Pick<AuditLog, 'change'>,
  service: Service,
  descriptions: NoInfer<ChangeDescriptions<Service>>,
): void {
  const methods = service as Record<string, Method>
  for (const [name, describe] of Object.entries(
    descriptions as Record<string, (...args: unknown[]) => Change | null>,
  )) {
    const method = methods[name]!.bind(service)
    const audited = async (caller: AuditedCaller, change: Change, pending: Promise<unknown>): Promise<unknown> => {
      let result: unknown
      try {
        result = await pending
      } catch (error) {
        const code = errorCodeOf(error)
        // A denial has its own event.
        if (!code.endsWith('_AUTHORIZATION_FAILED')) audit.change(caller, change, code)
        throw error
      }
      audit.change(caller, change, result === false ? 'NO_EFFECT' : commonErrorCode(result))
      return result
    }
    methods[name] = (caller, ...args) => {
      const change = describe(...args)
      const pending = method(caller, ...args)
      return change === null ? pending : audited(caller, change, pending)
    }
  }
}

export function errorCodeOf(error: unknown): string {
  return isStratalogError(error) ? error.code : 'INTERNAL'
}

function commonErrorCode(result: unknown): string | null {
  if (!Array.isArray(result) || result.length === 0) return null
  const errors: unknown[] = result.map((each) => (isStratalogError(each) ? each : each?.error))
  const [first] = errors
  return errors.every((error) => isStratalogError(error)) && isStratalogError(first) ? first.code : null
}
