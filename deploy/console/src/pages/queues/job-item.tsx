/**
 * The layout of one job in a list: its summary and actions, the start of its value, its error, and expandable details.
 */
import type { Header, JobEntry } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { bytesText } from '../../format/numbers.ts'
import { printableLines, printableText } from '../../format/printable-text.ts'
import { Pairs } from '../../parts/basics.tsx'
import { RecordValue } from '../record-value.tsx'

export type JobContent = Pick<JobEntry, 'key' | 'keyBase64' | 'value' | 'valueBase64' | 'headers'>

export interface JobItemProps {
  readonly id: string
  readonly job: JobContent
  readonly summary: ComponentChildren
  readonly actions: ComponentChildren
  readonly error?: string | undefined
  readonly stack?: string
  /** The download URL of the value; null for a job that is not in a topic yet. */
  readonly downloadUrl: string | null
}

/** The preview is cut to this length, which is more than fits into its two lines. */
const PREVIEW_LENGTH = 600

export function JobItem({ id, job, summary: summaryItems, actions, error, stack, downloadUrl }: JobItemProps) {
  const [isOpen, setIsOpen] = useState(false)
  const key = job.key ?? (job.keyBase64 === undefined ? null : binaryText(job.keyBase64))
  return (
    <li>
      <p class="facts">
        <strong>{printableText(id)}</strong>
        <Fact label="key" text={key?.slice(0, PREVIEW_LENGTH)} />
        {summaryItems}
      </p>
      <span class="pager">{actions}</span>
      <code class={job.value ? 'payload' : 'payload dim'}>{previewOf(job)}</code>
      {error && <p class="failure">{printableText(error.split('\n', 1)[0]!)}</p>}
      <details onToggle={(event) => setIsOpen(event.currentTarget.open)}>
        <summary>Details</summary>
        {isOpen && (
          <>
            {error && !stack?.includes(error) && <TextBox title="Error" id={id} text={error} />}
            {stack && <TextBox title="Stack" id={id} text={stack} />}
            <RecordValue record={job} mismatchedPaths={[]} downloadUrl={downloadUrl} label={`Value of ${id}`} />
            <Pairs title="Headers" pairs={(job.headers ?? []).map(headerPair)} />
          </>
        )}
      </details>
    </li>
  )
}

/** A labelled text in a job's summary. Renders nothing without a text. */
export function Fact({ label, text }: { readonly label: string; readonly text: string | undefined }) {
  return text !== undefined && <span>{[`${label} `, <code>{printableText(text)}</code>]}</span>
}

function TextBox({ title, id, text }: { readonly title: string; readonly id: string; readonly text: string }) {
  return (
    <>
      <h3>{title}</h3>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable */}
      <section class="value-box" tabIndex={0} aria-label={`${title} of ${id}`}>
        <pre>{printableLines(text)}</pre>
      </section>
    </>
  )
}

function previewOf({ value, valueBase64 }: JobContent): string {
  if (valueBase64 !== undefined) return binaryText(valueBase64)
  if (typeof value !== 'string') return 'no value'
  return value === '' ? 'empty' : printableText(value.slice(0, PREVIEW_LENGTH))
}

function headerPair({ key, value, valueBase64 }: Header): readonly [ComponentChildren, ComponentChildren] {
  const text = valueBase64 === undefined ? printableText(value ?? 'no value') : binaryText(valueBase64)
  return [<code>{printableText(key)}</code>, <code>{text}</code>]
}

function binaryText(base64: string): string {
  return `${bytesText(Math.floor((base64.replace(/=+$/, '').length * 3) / 4))} of binary data`
}
