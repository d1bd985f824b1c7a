/** The user name to which a caller's changes are attributed. */
import { ANONYMOUS, type RequestContext } from './request-context.ts'

/** Null for an unauthenticated caller. */
export function userOf({ principal }: Pick<RequestContext, 'principal'>): string | null {
  return principal.name === ANONYMOUS.name ? null : principal.name
}
