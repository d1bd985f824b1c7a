/** A part of a page with its own source: the broker's error takes its place if there is nothing to show, and nothing jumps while it loads. */
import type { ApiError } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Source } from '../api/source.ts'
import { counted } from '../format/numbers.ts'
import { Verdict } from './basics.tsx'

/** Until then an answer is expected, and a sign of waiting would only flicker. */
const PATIENCE_MS = 300

export function Section<Data>({
  source,
  rows = 3,
  children,
}: {
  readonly source: Source<Data>
  /** So many empty rows hold the place meanwhile. */
  readonly rows?: number
  readonly children: (data: Data) => ComponentChildren
}) {
  const data = source.data.value
  const error = source.error.value
  return (
    <>
      {error !== null && <Refusal error={error} />}
      {data === null ? error === null && <Placeholder rows={rows} /> : children(data)}
    </>
  )
}

export function Refusal({ error }: { readonly error: ApiError }) {
  return (
    <Verdict tone="bad" label="Error">
      {sentence(error.message)} <span class="dim">{sentence(error.hint)}</span>
    </Verdict>
  )
}

/** What is missing in a list, and why: the first reason stands for all, as they mostly have one cause. */
export function Refusals({ errors }: { readonly errors: readonly ApiError[] }) {
  const [first, ...others] = errors
  if (first === undefined) return null
  return (
    <>
      <Refusal error={first} />
      {others.length > 0 && (
        <details>
          <summary>{counted(others.length, 'more error')}</summary>
          {others.map((error) => (
            <Refusal key={error.message} error={error} />
          ))}
        </details>
      )}
    </>
  )
}

/** The broker's texts begin in lower case and have no full stop, as in a log. */
export function sentence(text: string): string {
  if (text === '') return ''
  const end = /[.!?]$/.test(text) ? '' : '.'
  return /^[a-z]+(?:\s|$)/.test(text) ? `${text[0]!.toUpperCase()}${text.slice(1)}${end}` : `${text}${end}`
}

export function Placeholder({ rows }: { readonly rows: number }) {
  const [isShown, setIsShown] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setIsShown(true), PATIENCE_MS)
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
