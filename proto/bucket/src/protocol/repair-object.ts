/**
 * Uploads a missing or corrupt object again, from the log of any replica. Replicas have the same committed batches, so
 * the object gets its former key and bytes, and no manifest changes.
 */
import type { ObjectEntry } from '../format/manifest.ts'
import type { LeaderLog } from './leader-log.ts'
import { buildObject, storeObject, type UploadContext } from './upload-objects.ts'

export interface RepairContext extends Omit<UploadContext, 'log'> {
  readonly log: Pick<LeaderLog, 'localStartOffset' | 'decidedEnd' | 'read'>
}

export type LostObject = Pick<ObjectEntry, 'key' | 'startOffset' | 'endOffset' | 'sha256'>

/** Returns false if this log does not have exactly the object's batches. Errors: the store's and the log's. */
export async function repairObject(context: RepairContext, lost: LostObject): Promise<boolean> {
  const { log, budget, limits } = context
  if (lost.startOffset < log.localStartOffset || lost.endOffset > log.decidedEnd) return false
  const lease = await budget.reserve(limits.objectBytesMax)
  try {
    const { built } = await buildObject(context, lost.startOffset, lost.endOffset)
    if (built?.sha256 !== lost.sha256) return false
    await storeObject(context, lost.key, built.body)
    return true
  } finally {
    lease.shrinkTo(0)
  }
}
