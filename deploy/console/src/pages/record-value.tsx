/** Shows a record's value as JSON, text or bytes. Long values are loaded in full only on request. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { linesOf } from '@stratalog/proto/json-text'
import { useMemo, useState } from 'preact/hooks'
import { bytesText } from '../format/numbers.ts'
import { printableLines, printableText } from '../format/printable-text.ts'
import { Choice, CopyButton } from '../parts/basics.tsx'
import { bytesOfBase64, hexRows } from '../records/bytes.ts'
import { isObjectText } from '../records/json-text.ts'

type ViewMode = 'json' | 'text' | 'bytes'

/** The most that is rendered of a value, because more would slow the page down. The download has the whole value. */
const SHOWN_BYTES_MAX = 256 * 1024

export function RecordValue({
  record,
  mismatchedPaths,
  downloadUrl,
  label = 'Value',
}: {
  /** `valueBytes` is the full size of the value. It is set only if the value is truncated. */
  readonly record: Pick<ApiRecord, 'value' | 'valueBase64' | 'valueBytes' | 'valueSchemaId' | 'valueSchemaGuid'>
  /** The paths of the JSON fields to highlight, because their type differs from that in neighbouring records. */
  readonly mismatchedPaths: readonly string[]
  /** The download URL of the whole value; null if there is none. */
  readonly downloadUrl: string | null
  /** The accessible name of the value box. It must be unique on the page. */
  readonly label?: string
}) {
  const { value, valueBase64, valueBytes } = record
  const isJson = typeof value === 'string' && (isObjectText(value) || /^\s*\[/.test(value))
  const viewModes: (readonly [ViewMode, string])[] = [
    ...(isJson ? [['json', 'JSON'] as const] : []),
    ...(typeof value === 'string' ? [['text', 'Text'] as const] : []),
    // The stored bytes of a decoded value are in the download.
    ...((record.valueSchemaId ?? record.valueSchemaGuid) === undefined ? [['bytes', 'Bytes'] as const] : []),
  ]
  const [viewMode, setViewMode] = useState(viewModes[0]![0])
  const size =
    viewMode === 'bytes' ? new Blob([value ?? '']).size || (valueBase64?.length ?? 0) * 0.75 : (value?.length ?? 0)
  const isTruncated = valueBytes !== undefined || size > SHOWN_BYTES_MAX
  const isNull = value === null && valueBase64 === undefined
  return (
    <>
      <div class="section-head">
        <h3 class="p2">Value</h3>
        {!isNull && <Choice label="Show value as" choices={viewModes} value={viewMode} onChoose={setViewMode} />}
        <span class="grow" />
        {typeof value === 'string' && valueBytes === undefined && <CopyButton text={value} />}
        {!isNull && downloadUrl !== null && (
          <a href={downloadUrl} download>
            Download
          </a>
        )}
      </div>
      {isNull ? (
        <p class="dim">None: with compaction this deletes the key.</p>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable
        <section class="value-box" tabIndex={0} aria-label={label}>
          {viewMode === 'json' && (
            <JsonText text={(value ?? '').slice(0, SHOWN_BYTES_MAX)} mismatchedPaths={mismatchedPaths} />
          )}
          {viewMode === 'text' && <pre>{printableLines((value ?? '').slice(0, SHOWN_BYTES_MAX))}</pre>}
          {viewMode === 'bytes' && <Bytes value={value ?? ''} base64={valueBase64 ?? null} />}
        </section>
      )}
      {isTruncated && (
        <p class="dim">
          The value is truncated. Download it to see all {valueBytes === undefined ? 'of it' : bytesText(valueBytes)}.
        </p>
      )}
    </>
  )
}

function JsonText({ text, mismatchedPaths }: { readonly text: string; readonly mismatchedPaths: readonly string[] }) {
  const lines = useMemo(() => linesOf(text), [text])
  return (
    <div class="json">
      {lines.map(({ depth, path, tokens }, line) => (
        <div
          key={line}
          class={path !== null && mismatchedPaths.includes(path) ? 'odd' : ''}
          style={{ '--depth': String(depth) }}
        >
          {tokens.map(({ kind, text: token }, index) => (
            <span key={index} class={kind}>
              {printableText(token)}
            </span>
          ))}
        </div>
      ))}
    </div>
  )
}

function Bytes({ value, base64 }: { readonly value: string; readonly base64: string | null }) {
  const rows = useMemo(() => {
    const bytes = base64 === null ? new TextEncoder().encode(value) : bytesOfBase64(base64)
    return hexRows(bytes.subarray(0, SHOWN_BYTES_MAX))
  }, [value, base64])
  return <pre class="hex">{rows}</pre>
}
