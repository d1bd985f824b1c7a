/** Saves the delayed jobs and schedules that a coordinator exports, as JSON lines. Only one part is in memory at a time. */
import { stratalog } from '@stratalog/proto'
import type { BackupJob, DelayedJobsFile, StoredFile } from './saved-state.ts'

export type JobPageMessage = stratalog.v1.ExportDelayedJobsResponse.$Properties

/** A part ends with the first page that reaches this size. */
const PART_BYTES = 4 * 1024 * 1024

/**
 * Returns null if the queue has no jobs to save. Errors: those of the two functions.
 * @param pageAfter exports the jobs after an id; the first ones for an empty id.
 */
export async function saveJobs(
  pageAfter: (afterId: string) => Promise<JobPageMessage>,
  writeFile: (body: Buffer) => Promise<StoredFile>,
): Promise<DelayedJobsFile | null> {
  const counts = { delayedJobCount: 0, scheduleCount: 0 }
  const parts: StoredFile[] = []
  let buffers: Buffer[] = []
  let bytes = 0
  let afterId = ''
  do {
    const page = stratalog.v1.ExportDelayedJobsResponse.create(await pageAfter(afterId))
    const jobs = page.jobs.map(toBackupJob)
    for (const { isPut, everyMs, cron } of jobs) {
      // `isPut` marks a job that is already enqueued. Only its id remains, for deduplication.
      if (!isPut) counts[everyMs > 0 || cron !== '' ? 'scheduleCount' : 'delayedJobCount']++
    }
    buffers.push(Buffer.from(jobs.map((job) => `${JSON.stringify(job)}\n`).join('')))
    bytes += buffers.at(-1)!.length
    afterId = page.nextAfterId
    if (bytes >= PART_BYTES || (bytes > 0 && afterId === '')) {
      parts.push(await writeFile(Buffer.concat(buffers)))
      buffers = []
      bytes = 0
    }
  } while (afterId !== '')
  const [first, ...moreParts] = parts
  if (first === undefined) return null
  return { ...first, ...(moreParts.length > 0 && { moreParts }), ...counts }
}

function toBackupJob(message: stratalog.v1.StoredDelayedJob): BackupJob {
  const toBase64 = (bytes: Uint8Array | null): string | null => (bytes ? Buffer.from(bytes).toString('base64') : null)
  const { id, dueMs, sequence, everyMs, cron, timeZone, priority, keepsId, isPut, owner, key, value, headers } = message
  return {
    id,
    dueMs,
    ...(sequence > 0 && { sequence }),
    everyMs,
    cron,
    timeZone,
    priority,
    keepsId,
    isPut,
    ...(owner && { owner }),
    key: toBase64(key),
    value: toBase64(value),
    headers: headers.map((header) => ({ key: header.key, value: toBase64(header.value) })),
  }
}
