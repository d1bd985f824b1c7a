/** The current user and their permissions. */
import { type ReadonlySignal, type Signal, signal } from '@preact/signals'
import type { ApiError, Session, Topic } from '@stratalog/proto/http-api'

const current = signal<Session | null>(null)

/** The reason why the session could not be loaded, such as a proxy host name that the broker does not know. */
export const sessionError: Signal<ApiError | null> = signal(null)

export const session: ReadonlySignal<Session | null> = current

const tabs = new BroadcastChannel('session')
tabs.onmessage = () => location.reload()

/** To be called after a login or logout, so that no data of one user remains for the next. */
export function reloadAllTabs(): void {
  tabs.postMessage(null)
  location.reload()
}

export function setSession(next: Session): void {
  const user = current.peek()?.user ?? null
  if (user !== null && user !== next.user) location.reload()
  current.value = next
}

/** Called when a request fails for lack of authentication: the session has expired or never existed. */
export function requireLogin(): void {
  const previous = current.peek()
  if (previous !== null && !previous.mustLogIn) current.value = { ...previous, user: null, mustLogIn: true, rights: [] }
}

/** Whether the console shows any actions that change the cluster. The broker still authorizes each request. */
export function allowsChanges(): boolean {
  return current.value !== null && !current.value.isReadOnly
}

/** Whether lists may omit what the user is not authorized to describe, so that an empty list proves nothing. */
export function isRestricted(): boolean {
  return current.value?.isRestricted !== false
}

/** Whether group lists are unfiltered, which Describe on the cluster ensures. */
export function seesAllGroups(): boolean {
  return current.value?.rights.includes('describe-cluster') === true
}

/** Whether to offer an action that needs a permission on a topic. */
export function mayDoOnTopic(topic: Topic | null, right: NonNullable<Topic['rights']>[number]): boolean {
  return allowsChanges() && topic?.rights?.includes(right) === true
}

/** Whether to offer an action that needs a permission on the cluster. */
export function mayDo(right: Session['rights'][number]): boolean {
  return allowsChanges() && current.value!.rights.includes(right)
}

/** Whether the broker decodes records with another registry than the one that the console shows. */
export function usesExternalRegistry(): boolean {
  return current.value?.usesExternalRegistry === true
}
