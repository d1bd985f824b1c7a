/** The size of records and jobs as byte-rate quotas count it. */

export interface RecordContent {
  readonly key?: Uint8Array | null
  readonly value?: Uint8Array | null
  readonly headers?: readonly { readonly key?: string | null; readonly value?: Uint8Array | null }[] | null
}

/** The minimum size of a record and of a header in a batch, so that empty ones still count against quotas. */
const RECORD_OVERHEAD_BYTES = 7
const HEADER_OVERHEAD_BYTES = 2

export function recordBytes({ key, value, headers }: RecordContent): number {
  let bytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) {
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key ?? '') + (header.value?.length ?? 0)
  }
  return bytes
}

export function totalRecordBytes(records: readonly RecordContent[]): number {
  let bytes = 0
  for (const record of records) bytes += recordBytes(record)
  return bytes
}
