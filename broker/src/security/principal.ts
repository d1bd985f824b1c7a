/** Who a client is, once it has proved it. */
import { IN_PROCESS_USER } from '../runtime/in-process-client.ts'

export interface Principal {
  readonly kind: 'User'
  readonly name: string
  /** Set if it authenticated with a password. The cluster stores no user for a token or a certificate. */
  readonly isStoredUser?: true
}

/** Every client that did not have to prove who it is. */
export const ANONYMOUS: Principal = { kind: 'User', name: 'ANONYMOUS' }

/** The program that this broker is part of. It may do everything, and needs no login. */
export const OWN_PROGRAM: Principal = { kind: 'User', name: IN_PROCESS_USER }

/** As ACLs name it: `User:NAME`. */
export function principalText({ kind, name }: Principal): string {
  return `${kind}:${name}`
}
