/** Paths of segment files. */
import { join } from 'node:path'
import { type SegmentFileKind, segmentFileName } from '@stratalog/proto/segment-files'

/** Marks a partition directory whose deletion has begun. Such directories are deleted at startup. */
export const DELETED_DIRECTORY_SUFFIX = '.deleted'

export function segmentFilePath(directory: string, offset: number, kind: SegmentFileKind): string {
  return join(directory, segmentFileName(offset, kind))
}
