/**
 * Authorizes registry requests with the topic ACLs. The subjects `T-key` and `T-value` count as the topic `T`, and any
 * other subject as a topic of its own name. Producers and consumers therefore need no further ACLs.
 */

import { StratalogError } from '@stratalog/proto'
import { topicOfSubject } from '@stratalog/registry'
import { isUsedBySubject, type RegistryState, type VersionName } from '@stratalog/registry/state'
import type { Operation } from '../../metadata/security-image.ts'
import type { AccessCaller, AccessControl } from '../../security/access-control.ts'

export class SubjectAuthorizer {
  readonly #access: AccessControl

  constructor(access: AccessControl) {
    this.#access = access
  }

  /** A null subject stands for the whole registry, which counts as the cluster. */
  assert(caller: AccessCaller, operation: Operation, subject: string | null): void {
    if (subject === null) this.#access.assertOnCluster(caller, operation)
    else this.#access.assert(caller, operation, 'topic', topicOfSubject(subject))
  }

  /** For filtering lists; a denial is not audited. */
  mayDescribe(caller: AccessCaller, subject: string): boolean {
    return this.#access.allows(caller, 'describe', 'topic', topicOfSubject(subject))
  }

  /** A version is readable with Describe on its subject, or on a subject that references it. */
  assertVersionReadable(caller: AccessCaller, state: RegistryState, name: VersionName): void {
    const version = state.version(name)
    if (version === undefined || !this.#isReadable(caller, state, [version]))
      this.assert(caller, 'describe', name.subject)
  }

  /** A schema is readable if one of the versions that have it is. */
  maySeeSchema(caller: AccessCaller, state: RegistryState, id: number): boolean {
    return !this.#access.isEnforced || this.#isReadable(caller, state, state.versionsWithId(id))
  }

  assertSchemaReadable(caller: AccessCaller, state: RegistryState, id: number): void {
    if (this.maySeeSchema(caller, state, id)) return
    const [version] = state.versionsWithId(id)
    // The denial is audited with a subject, but the response must not reveal that subject's name.
    if (version !== undefined)
      this.#access.authorizationError(caller, 'describe', 'topic', topicOfSubject(version.subject))
    throw new StratalogError(
      'TOPIC_AUTHORIZATION_FAILED',
      `not authorized to describe any subject that has schema ${id}`,
      {
        hint: 'Grant Describe on the topic for which the schema was registered; for a dead letter or a copy, that is the original topic.',
      },
    )
  }

  #isReadable(caller: AccessCaller, state: RegistryState, versions: readonly VersionName[]): boolean {
    return this.#access.isEnforced && isUsedBySubject(state, versions, (subject) => this.mayDescribe(caller, subject))
  }
}
