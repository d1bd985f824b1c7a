/** Copies the objects and pages that a fork borrows into its own directory, oldest first; see format/origin.ts. */
import type { StratalogError } from '@stratalog/proto'
import { type PageLoader, walkObjects } from '../format/history-walk.ts'
import type { Borrowing, Entry } from '../format/manifest.ts'
import { sha256Of } from '../format/manifest-codec.ts'
import { isBorrowedKey } from '../format/origin.ts'
import { retryIfCorrupt } from '../format/verified-reads.ts'
import type { ObjectStore } from '../store/object-store.ts'
import { isLostObject, objectCorrupt } from '../store/store-errors.ts'
import type { HistoryDraft } from './history-draft.ts'
import { OBJECTS_PER_ROUND_MAX, storeObject, type UploadContext } from './upload-objects.ts'

export interface CopyContext extends UploadContext {
  /** A view of the fork's directory that also finds borrowed keys. */
  readonly source: ObjectStore
  /** The origin's directory, for errors. */
  readonly originUrl: string
  readonly loadPage: PageLoader
}

export interface CopyResult {
  /** What the history still borrows; undefined if nothing. */
  readonly origin: Borrowing | undefined
  /** Set if the copy has stopped at a missing or corrupt key. The round continues, so that new records are uploaded. */
  readonly copyError?: StratalogError
}

/** Copies one round's share. Errors: the store's, except for missing and corrupt keys. */
export async function copyBorrowed(
  context: CopyContext,
  history: HistoryDraft,
  borrowing: Borrowing,
): Promise<CopyResult> {
  const copyPage: PageLoader = async (page) => {
    if (isBorrowedKey(page.key, borrowing)) await copyKey(context, page)
    return await context.loadPage(page)
  }
  let { startOffset } = borrowing
  let copiedCount = 0
  try {
    for await (const object of walkObjects(history, copyPage, {
      fromOffset: startOffset,
      endOffset: borrowing.endOffset,
    })) {
      startOffset = object.startOffset
      if (copiedCount++ === OBJECTS_PER_ROUND_MAX) return { origin: { ...borrowing, startOffset } }
      const lease = await context.budget.reserve(Math.min(object.bytes, context.limits.objectBytesMax))
      await copyKey(context, object).finally(() => lease.shrinkTo(0))
    }
  } catch (error) {
    if (!isLostObject(error)) throw error
    return { origin: { ...borrowing, startOffset }, copyError: error }
  }
  return { origin: undefined }
}

async function copyKey(context: CopyContext, { key, sha256 }: Entry): Promise<void> {
  const { source, originUrl, signal } = context
  const body = await retryIfCorrupt(async () => {
    const bytes = await source.get(key, { signal })
    if (sha256Of(bytes) === sha256) return bytes
    throw objectCorrupt(`${originUrl}/${key}`, 'the SHA-256 of the borrowed object does not match')
  })
  await storeObject(context, key, body)
}
