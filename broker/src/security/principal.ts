/** The identity of an authenticated client. */
import { IN_PROCESS_USER } from '../runtime/in-process-client.ts'

export interface Principal {
  readonly kind: 'User'
  readonly name: string
  /** Set if the client authenticated with a password. Token and certificate users are not stored in the cluster. */
  readonly isStoredUser?: true
}

/** The principal of unauthenticated clients. */
export const ANONYMOUS: Principal = { kind: 'User', name: 'ANONYMOUS' }

/** The program that embeds this broker. It is allowed everything and needs no authentication. */
export const IN_PROCESS_PRINCIPAL: Principal = { kind: 'User', name: IN_PROCESS_USER }

/** Formats a principal in ACL notation: `User:NAME`. */
export function principalText({ kind, name }: Principal): string {
  return `${kind}:${name}`
}
