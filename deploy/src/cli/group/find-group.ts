/** Suggests a similar name for a group that does not exist. */
import { type AdminClient, isStratalogError, StratalogError } from '@stratalog/client'
import { nearestName } from '@stratalog/proto'

/** Runs `action`; if the group does not exist, the error suggests a group with a similar name. */
export async function withGroupSuggestion<Result>(
  admin: AdminClient,
  groupId: string,
  action: () => Promise<Result>,
): Promise<Result> {
  try {
    return await action()
  } catch (error) {
    if (!isStratalogError(error, 'GROUP_ID_NOT_FOUND')) throw error
    throw await noSuchGroup(admin, groupId, error)
  }
}

/** Creates a `GROUP_ID_NOT_FOUND` error that suggests a group with a similar name. */
export async function noSuchGroup(admin: AdminClient, groupId: string, cause?: unknown): Promise<StratalogError> {
  const groups = await admin.listGroups({ retryTimeoutMs: 0 }).then(
    (list) => list.groups,
    () => [],
  )
  const nearest = nearestName(
    groupId,
    groups.map((group) => group.groupId),
  )
  const suggestion = nearest === null ? '' : `; did you mean ${nearest}?`
  return new StratalogError('GROUP_ID_NOT_FOUND', `there is no group ${groupId}${suggestion}`, {
    cause,
    ...(nearest === null ? {} : { metadata: { nearest } }),
  })
}
