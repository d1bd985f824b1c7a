/** Authentication fixtures for tests, with users in memory instead of a cluster. */
import type { Credential, ScramMechanism, SecurityImage } from '../metadata/security-image.ts'
import { credentialKey, EMPTY_SECURITY } from '../metadata/security-image.ts'
import { type Clock, SYSTEM_CLOCK } from '../runtime/clock.ts'
import type { AuditEvent } from '../security/audit-log.ts'
import { newCredential } from '../security/user-passwords.ts'
import { AuthenticationApi, type AuthenticationRules } from '../service/security/authentication-api.ts'

/** Rules that disable authentication. */
export const AUTH_OFF_RULES: AuthenticationRules = {
  auth: 'off',
  mechanisms: ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'OAUTHBEARER', 'PLAIN'],
  sessionMsMax: 0,
  failureDelayMs: 0,
  tokens: null,
}

/** Returns an authentication service that does not require clients to authenticate. */
export function disabledAuthentication(): AuthenticationApi {
  return new TestAuthentication().api
}

/** A broker's authentication service, with its audit log captured. */
export class TestAuthentication {
  readonly api: AuthenticationApi
  readonly auditEvents: AuditEvent[] = []
  #security: SecurityImage = { ...EMPTY_SECURITY, secret: 'ab'.repeat(32) }

  constructor(rules: Partial<AuthenticationRules> = {}, clock: Clock = SYSTEM_CLOCK) {
    this.api = new AuthenticationApi({
      rules: { ...AUTH_OFF_RULES, ...rules },
      image: () => ({ security: this.#security }),
      audit: { write: (event) => this.auditEvents.push(event) },
      clock,
      logger: { warn: () => undefined },
    })
  }

  async setPassword(user: string, password: string, mechanism: ScramMechanism = 'SCRAM-SHA-256'): Promise<void> {
    const credential = await newCredential(user, mechanism, password)
    this.#change((credentials) => credentials.set(credentialKey(credential), credential))
  }

  removeUser(user: string, mechanism: ScramMechanism = 'SCRAM-SHA-256'): void {
    this.#change((credentials) => credentials.delete(credentialKey({ user, mechanism })))
  }

  #change(change: (credentials: Map<string, Credential>) => void): void {
    const credentials = new Map(this.#security.credentials)
    change(credentials)
    this.#security = { ...this.#security, credentials }
    this.api.reauthorizer.onMetadataChanged()
  }
}
