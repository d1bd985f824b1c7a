/** Per-browser preferences: theme, time zone and single-letter shortcuts. */
import { effect, type Signal, signal } from '@preact/signals'
import type { Zone } from '../format/times.ts'

export type Theme = 'auto' | 'light' | 'dark'

/** A signal that is saved in local storage. If storage is disabled, the value lasts until the page is reloaded. */
function persistedSignal<Value extends string>(name: string, choices: readonly [Value, ...Value[]]): Signal<Value> {
  const key = `stratalog.${name}`
  let storedValue: string | null = null
  try {
    storedValue = localStorage.getItem(key)
  } catch {}
  const choice = signal(choices.find((each) => each === storedValue) ?? choices[0])
  effect(() => {
    const { value } = choice
    try {
      localStorage.setItem(key, value)
    } catch {}
  })
  return choice
}

export const theme: Signal<Theme> = persistedSignal('theme', ['auto', 'light', 'dark'])
export const zone: Signal<Zone> = persistedSignal('zone', ['UTC', 'local'])
export const singleKeyShortcuts: Signal<'on' | 'off'> = persistedSignal('letter-keys', ['on', 'off'])

effect(() => {
  document.documentElement.dataset['theme'] = theme.value
})
