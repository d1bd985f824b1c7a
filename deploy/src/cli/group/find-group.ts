/** Suggests a similar name for a group that does not exist. */
import { type AdminClient, isStratalogError, StratalogError } from '@stratalog/client'
import { nearestName } from '@stratalog/proto'

/** Awaits a request; if the group does not exist, the error suggests a group with a similar name. */
export function withGroupSuggestion<Result>(
  admin: AdminClient,
  groupId: string,
  request: Promise<Result>,
): Promise<Result> {
  return request.catch(async (error: unknown) => {
    throw isStratalogError(error, 'GROUP_ID_NOT_FOUND') ? await noSuchGroup(admin, groupId, error) : error
  })
}

/** Creates a `GROUP_ID_NOT_FOUND` error that suggests a group with a similar name. */
export async function noSuchGroup(admin: AdminClient, groupId: string, cause?: unknown): Promise<StratalogError> {
  const { groups } = await admin.listGroups({ retryTimeoutMs: 0 }).catch(() => ({ groups: [] }))
  const groupIds = groups.map((group) => group.groupId)
  const nearest = nearestName(groupId, groupIds)
  const suggestion = nearest === null ? '' : `; did you mean ${nearest}?`
  return new StratalogError('GROUP_ID_NOT_FOUND', `there is no group ${groupId}${suggestion}`, {
    cause,
    ...(nearest === null ? {} : { metadata: { nearest } }),
  })
}
