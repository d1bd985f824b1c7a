/** Copies groups, ACLs and quotas to the target. What the target already has is kept. */
import { type Acl, type Client, isStratalogError, sendRequest } from '@stratalog/client'
import { BackupService, fallbackOn, mapConcurrently } from '@stratalog/proto'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { addAcls, addQuotas } from '../backup/parts/access.ts'
import type { ImportContext } from './import-plan.ts'
import type { SourceAccess, SourceGroup } from './source-state.ts'

/** Returns the offsets that the target lacks, or has lower. A group that has moved earlier has none. */
export async function missingOffsets(
  client: Client,
  { groupId, offsets }: SourceGroup,
  signal: AbortSignal,
): Promise<SourceGroup['offsets']> {
  if (offsets.length === 0) return []
  const committed = await client.admin.fetchOffsets(groupId, [], { signal }).catch(fallbackOn('GROUP_ID_NOT_FOUND', []))
  const known = new Map(committed.map(({ topic, partition, offset }) => [`${topic}/${partition}`, offset]))
  return offsets.filter(({ topic, partition, offset }) => (known.get(`${topic}/${partition}`) ?? -1) < offset)
}

/** Returns the groups that lack an offset afterwards. Errors: cluster errors. */
export async function writeGroups({ client, kafka }: ImportContext, groups: readonly SourceGroup[]): Promise<string[]> {
  const { signal } = kafka
  const incomplete: string[] = []
  await mapConcurrently(groups, REQUESTS_IN_FLIGHT_MAX, async (group) => {
    const { groupId, groupType, protocolType } = group
    const offsets = await missingOffsets(client, group, signal)
    if (offsets.length === 0) return
    for (const { error } of await client.groups.commitOffsets(groupId, offsets, null, { signal }))
      if (error !== null) throw error
    const protocol = {
      isClassic: groupType !== 'consumer',
      protocolType: groupType === 'streams' ? 'consumer' : protocolType,
    }
    if (protocolType !== '')
      await sendRequest(client, BackupService.importGroupState, { groupId, protocol }, { signal })
    if ((await missingOffsets(client, group, signal)).length > 0) incomplete.push(groupId)
  })
  return incomplete
}

/** Keeps the ACLs of these topics and groups, and the other ACLs and the quotas that apply to their users. */
export function accessOfService(
  access: SourceAccess,
  topics: readonly string[],
  groups: readonly string[],
): SourceAccess {
  const covers = ({ resourceType, pattern, name }: Acl): boolean =>
    (resourceType === 'topic' ? topics : resourceType === 'group' ? groups : []).some((each) =>
      pattern === 'prefixed' ? each.startsWith(name) : name === '*' || name === each,
    )
  const principals = new Set(['User:*', ...access.acls.filter(covers).map(({ principal }) => principal)])
  const isShared = ({ resourceType, principal }: Acl): boolean => resourceType !== 'topic' && principals.has(principal)
  return {
    ...access,
    acls: access.acls.filter((acl) => covers(acl) || isShared(acl)),
    quotas: access.quotas.filter(
      ({ entity }) => typeof entity.user !== 'string' || principals.has(`User:${entity.user}`),
    ),
    users: access.users.filter((user) => principals.has(`User:${user}`)),
  }
}

/** Returns a sentence for each ACL or quota that the target rejects, such as one of a vendor's extension. */
export async function writeAccess({ client, kafka }: ImportContext, { acls, quotas }: SourceAccess): Promise<string[]> {
  const rejected: string[] = []
  const write = async <Item>(items: readonly Item[], add: (items: readonly Item[]) => Promise<void>): Promise<void> => {
    try {
      if (items.length > 0) await add(items)
    } catch (error) {
      if (!isStratalogError(error) || !error.code.startsWith('INVALID_')) throw error
      if (items.length === 1) rejected.push(`replace ${JSON.stringify(items[0])}, which was rejected: ${error.message}`)
      else
        for (const half of [items.slice(0, items.length >> 1), items.slice(items.length >> 1)]) await write(half, add)
    }
  }
  await write(quotas, (each) => addQuotas(client, each, kafka.signal))
  // They come last, because they may deny the import's own user.
  await write(acls, (each) => addAcls(client, each, kafka.signal))
  return rejected
}
