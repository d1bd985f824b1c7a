/**
 * Prevents a dead letter from being redriven (put back into its queue) if its group no longer consumes the queue. A
 * redriven job is addressed only to the group in which it failed. All other groups would skip it, and it would be
 * deleted unprocessed.
 */
import * as v from '@badrap/valita'
import { JOB_HEADERS, StratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { JobContent } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'

interface AddressedLetter {
  readonly id: string
  readonly job: Pick<JobContent, 'headers'>
}

const HAS_QUEUE_GROUP: PeerRequestType<{ readonly groupId: string; readonly topicId: string }, boolean> = {
  kind: 'has-queue-group',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ groupId: v.string(), topicId: v.string() })),
  response: jsonBody(v.boolean()),
}

export function serveGroupChecks(
  requests: Pick<PeerRequests, 'serve'>,
  coordinator: Pick<GroupCoordinator, 'read'>,
): void {
  requests.serve(HAS_QUEUE_GROUP, ({ groupId, topicId }) =>
    coordinator.read(groupId, (shard) => shard.hasStartedOn(groupId, topicId)),
  )
}

/**
 * Returns the dead letters in order, and stops before the first letter whose group no longer exists. Throws
 * GROUP_ID_NOT_FOUND if that is the first letter in the list.
 */
export async function takeWhileGroupExists<Letter extends AddressedLetter>(
  coordinators: Pick<CoordinatorRequests, 'send'>,
  { name, topicId }: TopicImage,
  letters: readonly Letter[],
): Promise<readonly Letter[]> {
  // The default group, which is named after the queue, always counts as existing. Jobs are kept for that group even
  // before it has started.
  const existing = new Set([name])
  for (const [index, { id, job }] of letters.entries()) {
    const groupId = job.headers.findLast(({ key }) => key === JOB_HEADERS.onlyGroup)?.value?.toString() || name
    if (existing.has(groupId)) continue
    const exists = await coordinators.send(groupId, HAS_QUEUE_GROUP, { groupId, topicId })
    if (exists) existing.add(groupId)
    else if (index > 0) return letters.slice(0, index)
    else {
      const text = `the dead letter ${id} cannot be redriven: its group ${groupId} no longer works on ${name}`
      const hint = 'Start a worker of that group, or remove the dead letter.'
      throw new StratalogError('GROUP_ID_NOT_FOUND', text, { topic: name, hint })
    }
  }
  return letters
}
