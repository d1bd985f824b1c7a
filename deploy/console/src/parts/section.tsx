/**
 * A page section with its own data source. It shows the broker's error if there is no data, and reserves its space
 * while loading.
 */
import type { ApiError } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Source } from '../api/source.ts'
import { counted } from '../format/numbers.ts'
import { SectionHead, StatusMessage } from './basics.tsx'

/** Delay before the loading indicator appears, which avoids flicker. */
const LOADING_DELAY_MS = 300

interface SectionProps<Data> {
  readonly title?: string
  readonly source: Source<Data>
  /** Number of placeholder rows while loading. */
  readonly rows?: number
  readonly children: (data: Data) => ComponentChildren
}

export function Section<Data>({ title, source, rows = 3, children }: SectionProps<Data>) {
  const data = source.data.value
  const error = source.error.value
  return (
    <>
      {title && <SectionHead title={title} />}
      {error !== null && <ErrorMessage error={error} />}
      {data === null ? error === null && <Placeholder rows={rows} /> : children(data)}
    </>
  )
}

/** The sentences of a hint that describe the error's fields. */
const FOR_PROGRAMS = /The (message|response|metadata) (names|gives|has|says)[^.]*\.?\s*/g

export function ErrorMessage({ error }: { readonly error: ApiError }) {
  return (
    <StatusMessage tone="bad" label="Error">
      {toSentence(error.message)} <span class="dim">{toSentence(error.hint.replace(FOR_PROGRAMS, ''))}</span>
    </StatusMessage>
  )
}

/** Shows the errors that left a list incomplete. All but the first are collapsed, as they usually share a cause. */
export function ErrorList({ errors }: { readonly errors: readonly ApiError[] }) {
  const [first, ...others] = errors
  if (first === undefined) return null
  return (
    <>
      <ErrorMessage error={first} />
      {others.length > 0 && (
        <details>
          <summary>{counted(others.length, 'more error')}</summary>
          {others.map((error) => (
            <ErrorMessage key={error.message} error={error} />
          ))}
        </details>
      )}
    </>
  )
}

/** Turns a broker message into a sentence. Broker messages start in lower case and have no full stop. */
export function toSentence(text: string): string {
  if (text === '') return ''
  const end = /[.!?]$/.test(text) ? '' : '.'
  return /^[a-z]+(?:\s|$)/.test(text) ? `${text[0]!.toUpperCase()}${text.slice(1)}${end}` : `${text}${end}`
}

export function Placeholder({ rows }: { readonly rows: number }) {
  const [isShown, setIsShown] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setIsShown(true), LOADING_DELAY_MS)
    return () => clearTimeout(timer)
  }, [])
  return (
    <div class={isShown ? 'placeholder' : 'placeholder early'} aria-busy="true">
      {Array.from({ length: rows }, (_, row) => (
        <div key={row} />
      ))}
      <span class="sr">{isShown ? 'Loading' : ''}</span>
    </div>
  )
}
