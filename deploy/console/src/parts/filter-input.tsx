/** The input that filters a list. The `/` key focuses it, and its text is stored in the URL. */
import { singleKeyShortcuts } from '../frame/preferences.ts'
import { replaceQuery, route } from '../frame/router.ts'
import { QuietButton, SearchInput } from './controls.tsx'

export function filterText(): string {
  return route.value.query.get('q') ?? ''
}

/** Returns a predicate that checks whether a text contains all words of the filter, ignoring case. */
export function matcher(filter: string): (text: string) => boolean {
  const words = filter.toLowerCase().split(/\s+/)
  return (text) => {
    const lower = text.toLowerCase()
    return words.every((word) => lower.includes(word))
  }
}

export function FilterInput({ label, placeholder }: { readonly label: string; readonly placeholder: string }) {
  return (
    <div class="tools">
      <SearchInput
        aria-label={label}
        placeholder={placeholder}
        value={filterText()}
        onInput={(q) => replaceQuery({ q })}
      />
      {singleKeyShortcuts.value === 'on' && <kbd>/</kbd>}
    </div>
  )
}

/** Replaces a list of which the filter matches nothing. */
export function NoMatch({ item }: { readonly item: string }) {
  return (
    <p class="empty">
      No {item} matches. <QuietButton text="Clear the filter" onClick={() => replaceQuery({ q: '' })} />
    </p>
  )
}
