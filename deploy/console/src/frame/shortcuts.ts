/** Keyboard shortcuts. Everything that they do can also be done with Tab and Enter. */
import { isDialogOpen } from './dialog.tsx'
import { openShortcutList } from './key-list.tsx'
import { PAGES } from './pages.ts'
import { openPalette } from './palette.tsx'
import { singleKeyShortcuts } from './preferences.ts'
import { navigate, pageUrl, route } from './router.ts'

/** Whether the last key was `g`, in which case the next key selects a page. */
let awaitsPageKey = false

export function listenToKeys(): void {
  document.addEventListener('keydown', (event) => {
    const target = event.target as Element
    const isTyping = target.closest('input, select, textarea') !== null
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k') {
      event.preventDefault()
      openPalette()
    } else if (event.key === 'Escape' && isTyping && !isDialogOpen()) {
      ;(target as HTMLElement).blur()
    } else if (!isTyping && !isDialogOpen() && !event.ctrlKey && !event.metaKey && !event.altKey) {
      if (event.key === 'Escape' || singleKeyShortcuts.value === 'on') onKey(event)
    }
  })
}

function onKey(event: KeyboardEvent): void {
  const { key } = event
  if (awaitsPageKey) {
    awaitsPageKey = false
    const page = PAGES.find((each) => each.key === key)
    if (page !== undefined) navigate(pageUrl([page.path]))
    return
  }
  const action = ACTIONS[key]
  if (action === undefined) return
  if (key === '/') event.preventDefault()
  action()
}

const ACTIONS: Readonly<Record<string, () => void>> = {
  g: () => {
    awaitsPageKey = true
  },
  '/': () => document.getElementById('filter')?.focus(),
  '?': openShortcutList,
  l: () => document.getElementById('live')?.click(),
  j: () => moveRowFocus(1),
  k: () => moveRowFocus(-1),
  u: goToParentPage,
  Escape: closeRecord,
}

/** Navigates to the parent page: from a record to its topic, from a topic to the list. */
function goToParentPage(): void {
  const { path } = route.peek()
  if (path.length === 4) navigate(pageUrl(path.slice(0, path[2] === 'records' ? 2 : 3)))
  else navigate(pageUrl(path.length > 1 ? path.slice(0, 1) : []))
}

function closeRecord(): void {
  const { path, query } = route.peek()
  if (path[2] === 'records') navigate(pageUrl(path.slice(0, 2), Object.fromEntries(query)))
}

/** Moves the focus to the link in the next or previous row. */
function moveRowFocus(step: 1 | -1): void {
  const rows = [...document.querySelectorAll('main tbody tr, main [role=rowgroup] [role=row]')]
  const links = rows.map((row) => row.querySelector<HTMLElement>('a')).filter((link) => link !== null)
  const index = links.indexOf(document.activeElement as HTMLElement)
  const next = links[Math.max(0, Math.min(links.length - 1, index + step))]
  next?.focus({ preventScroll: true })
  next?.scrollIntoView({ block: 'nearest' })
}
