/**
 * The console's client-side router. The page, its filters and its sort order are kept in the URL, so links and the
 * browser's back button work as usual.
 */
import { type ReadonlySignal, signal } from '@preact/signals'
import { ROOT } from '../api/root.ts'
import { buildPageUrl, parseRoute, type Query, type Route } from './route.ts'

const current = signal(parseRoute(new URL(location.href), ROOT))

export const route: ReadonlySignal<Route> = current

export function pageUrl(path: readonly (string | number)[], query: Query = {}): string {
  return buildPageUrl(ROOT, path, query)
}

// Each `to…` function returns the URL of a page.
export const topicPageUrl = (topic: string, ...more: (string | number)[]): string => pageUrl(['topics', topic, ...more])
export const groupPageUrl = (group: string): string => pageUrl(['groups', group])
/** The URL of a queue's page. `group` is omitted from it if it is the default group, which has the queue's name. */
export const queuePageUrl = (queue: string, group = queue, tab = '', query: Query = {}): string =>
  pageUrl(tab === '' ? ['queues', queue] : ['queues', queue, tab], { group: group === queue ? null : group, ...query })
export const tablePageUrl = (topic: string): string => pageUrl(['tables', topic])
export const brokerPageUrl = (brokerId: number): string => pageUrl(['brokers', brokerId])
export const recordPageUrl = (topic: string, partition: number, offset: number): string =>
  pageUrl(['topics', topic, 'records', `${partition}@${offset}`])

/** Adds the current query, so that a search survives the move to a record of its list and back. */
export function withCurrentQuery(url: string, changes: Query = {}): string {
  const { search } = new URL(pageUrl([], { ...Object.fromEntries(current.value.query), ...changes }), ROOT)
  return url + search
}

/** Navigates to a page and focuses its heading. */
export function navigate(address: string): void {
  if (address === location.pathname + location.search) return
  history.pushState(null, '', address)
  current.value = parseRoute(new URL(location.href), ROOT)
  scrollTo(0, 0)
  focusHeading()
}

/** Changes query parameters without adding a history entry, for example while the user types. */
export function replaceQuery(changes: Query): void {
  const { path, query } = current.peek()
  const next = { ...Object.fromEntries(query), ...changes }
  history.replaceState(null, '', pageUrl(path, next))
  current.value = parseRoute(new URL(location.href), ROOT)
}

/** Focuses the page's heading after two frames, when the new page has been rendered. */
function focusHeading(): void {
  requestAnimationFrame(() =>
    requestAnimationFrame(() => {
      const heading = document.querySelector<HTMLElement>('.record h2') ?? document.querySelector<HTMLElement>('h1')
      heading?.focus({ preventScroll: true })
    }),
  )
}

/** Handles internal links without a page load, unless the user opens a new tab. */
function onClick(event: MouseEvent): void {
  if (event.defaultPrevented || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)
    return
  const link = (event.target as Element).closest('a')
  if (link === null || link.hasAttribute('download') || link.target !== '') return
  const url = new URL(link.href)
  if (url.origin !== location.origin || !url.pathname.startsWith(ROOT.pathname)) return
  if (url.pathname.startsWith(`${ROOT.pathname}v1/`) || url.hash !== '') return
  event.preventDefault()
  navigate(url.pathname + url.search)
}

export function startRouter(): void {
  document.addEventListener('click', onClick)
  addEventListener('popstate', () => {
    current.value = parseRoute(new URL(location.href), ROOT)
  })
}
