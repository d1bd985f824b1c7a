/** Basic components shared by all pages. */
import { formatDuration } from '@stratalog/proto/duration'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { currentTime, now, outage } from '../api/connection.ts'
import { bytes, bytesPerSecond, perSecond, type Quantity, UNKNOWN } from '../format/numbers.ts'
import { bothZonesText, longTime, shortTime } from '../format/times.ts'
import { zone } from '../frame/preferences.ts'
import { Button, type ChoiceProps, namedChoices, QuietButton } from './controls.tsx'

/** The severity of a status icon. `bad` is urgent and drawn as a filled square, `warn` as an outlined square. */
export type Tone = 'bad' | 'warn'

interface MarkProps {
  /** Without a tone, there is no mark. */
  readonly tone?: Tone | null | undefined
  readonly label?: string | undefined
}

export function SeverityMark({ tone, label }: MarkProps) {
  return (
    tone && <span class={`mark ${tone}`} role="img" aria-label={label ?? (tone === 'bad' ? 'Urgent' : 'Warning')} />
  )
}

/** A highlighted status message in a dialog or section, with an optional severity mark. */
export function StatusMessage({ tone, label, children }: MarkProps & { readonly children: ComponentChildren }) {
  return (
    <p class={`verdict ${tone ?? ''}`}>
      <SeverityMark tone={tone} label={label} />
      {children}
    </p>
  )
}

/**
 * A number and its unit. Set `mixed` in a table column whose rows have different units. All units then get the same
 * width, so that the numbers align.
 */
export function Amount({
  quantity: { text, unit },
  mixed = false,
}: {
  readonly quantity: Quantity
  readonly mixed?: boolean
}) {
  return (
    <span class="amount">
      {text}
      <span class={mixed ? 'unit mixed' : 'unit'}>{unit}</span>
    </span>
  )
}

type OptionalNumber = number | null | undefined

export function Bytes({ value }: { readonly value: OptionalNumber }) {
  return typeof value === 'number' ? <Amount quantity={bytes(value)} mixed /> : UNKNOWN
}

export function BytesPerSecond({ value }: { readonly value: OptionalNumber }) {
  return typeof value === 'number' ? <Amount quantity={bytesPerSecond(value)} mixed /> : UNKNOWN
}

export function PerSecond({ value }: { readonly value: OptionalNumber }) {
  if (value === 0) return <span class="dim">idle</span>
  return typeof value === 'number' ? <Amount quantity={perSecond(value)} /> : UNKNOWN
}

export function Duration({ ms }: { readonly ms: OptionalNumber }) {
  if (typeof ms !== 'number') return UNKNOWN
  return ms < 500 ? <span class="dim">0 s</span> : formatDuration(ms)
}

/** The time since an event. It updates automatically, except during an outage, when the page shows a past state. */
export function Age({ atMs }: { readonly atMs: OptionalNumber }) {
  if (typeof atMs !== 'number') return UNKNOWN
  const ageMs = (outage.value?.sinceMs ?? now()) - atMs
  return formatDuration(Math.max(0, Math.floor(ageMs / 1000) * 1000))
}

/** A time in the time zone that the user selected. Its tooltip shows UTC, local time and the time relative to now. */
export function Time({ atMs, exact = false }: { readonly atMs: OptionalNumber; readonly exact?: boolean }) {
  if (typeof atMs !== 'number') return UNKNOWN
  const text = exact ? longTime(atMs, currentTime(), zone.value) : shortTime(atMs, currentTime(), zone.value)
  return (
    <time dateTime={new Date(atMs).toISOString()} title={timeTitle(atMs)}>
      {text}
    </time>
  )
}

/** Continues a sentence with ` since TIME`, if the time is known. */
export function Since({ atMs }: { readonly atMs: number | null }) {
  return atMs !== null && [' since ', <Time atMs={atMs} />]
}

function timeTitle(atMs: number): string {
  const agoMs = currentTime() - atMs
  const distance = agoMs < 0 ? `in ${formatDuration(-agoMs)}` : `${formatDuration(agoMs)} ago`
  return `${bothZonesText(atMs)}\n${distance}`
}

export function CopyButton({ text, children = 'Copy' }: { readonly text: string; readonly children?: string }) {
  const [label, setLabel] = useState(children)
  const copy = async (): Promise<void> => {
    // The clipboard API is available only over HTTPS and on localhost.
    const isCopied = await navigator.clipboard?.writeText(text).then(
      () => true,
      () => false,
    )
    setLabel(isCopied ? 'Copied' : 'Not allowed')
    setTimeout(() => setLabel(children), 1500)
  }
  return <QuietButton text={label} onClick={copy} />
}

/** A shell command with a button that copies it. */
export function Command({ text }: { readonly text: string }) {
  return (
    <div class="command">
      <code>
        {text.split(' ').map((word, index) => (
          // One span per word prevents a line break between the hyphens and the name of an option.
          <span key={index}>{`${word} `}</span>
        ))}
      </code>
      <CopyButton text={text} />
    </div>
  )
}

export function SectionHead({ title, children }: { readonly title: string; readonly children?: ComponentChildren }) {
  return (
    <div class="section-head">
      <h2>{title}</h2>
      {children}
    </div>
  )
}

/** The heading of a page, which receives the focus after navigation. */
export function PageHead({
  title,
  breadcrumb,
  children,
}: {
  readonly title: string
  readonly breadcrumb?: ComponentChildren
  readonly children?: ComponentChildren
}) {
  return (
    <div class="head">
      {breadcrumb && <p class="crumb">{breadcrumb}</p>}
      <h1 tabIndex={-1}>{title}</h1>
      {children}
    </div>
  )
}

/** A group of toggle buttons, of which one is selected. */
export function Choice<Value extends string>(props: ChoiceProps<Value> & { readonly label: string }) {
  const { label, choices, value, onChoose } = props
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for forms
    <span class="choice" role="group" aria-label={label}>
      {namedChoices(choices).map(([each, name]) => (
        <Button key={each} text={name} aria-pressed={each === value} onClick={() => onChoose(each)} />
      ))}
    </span>
  )
}

type Pair = readonly [name: ComponentChildren, text: ComponentChildren]

/** A list of name and value pairs, from which `false` entries are omitted. Renders nothing if it is empty. */
export function Pairs({ title, pairs: all }: { readonly title?: string; readonly pairs: readonly (Pair | false)[] }) {
  const pairs = all.filter((pair) => pair !== false)
  if (pairs.length === 0) return null
  return (
    <>
      {title && <h3>{title}</h3>}
      <dl class="pairs">
        {pairs.map(([name, text], index) => (
          <div key={index}>
            <dt>{name}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
    </>
  )
}

export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  return texts.map((text) => (
    <p key={text} class="note">
      <SeverityMark tone="warn" />
      {text}
    </p>
  ))
}

/** Puts a separator between the parts of a list within a sentence. */
export function joined(parts: readonly ComponentChildren[], separator = ', ') {
  return parts.map((part, index) => <span key={index}>{[index > 0 && separator, part]}</span>)
}

type Tab = readonly [name: ComponentChildren, url: string, isCurrent: boolean]

/** The links of a `nav`, of which the current one is marked. */
export function tabLinks(tabs: readonly Tab[]) {
  return tabs.map(([name, url, isCurrent]) => (
    <a key={url} href={url} aria-current={isCurrent ? 'page' : undefined}>
      {name}
    </a>
  ))
}
