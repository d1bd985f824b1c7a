/** The input that filters a list. The `/` key focuses it, and its text is stored in the URL. */
import { singleKeyShortcuts } from '../frame/preferences.ts'
import { replaceQuery, route } from '../frame/router.ts'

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
      <input
        id="filter"
        type="search"
        aria-label={label}
        placeholder={placeholder}
        spellcheck={false}
        autocomplete="off"
        value={filterText()}
        onInput={(event) => replaceQuery({ q: event.currentTarget.value })}
      />
      {singleKeyShortcuts.value === 'on' && <kbd>/</kbd>}
    </div>
  )
}
