/** Loads the scripts of rarely used pages when one of their pages is first shown. */
import { signal } from '@preact/signals'
import type { ComponentType } from 'preact'
import { useEffect } from 'preact/hooks'
import { StatusMessage } from '../parts/basics.tsx'
import { QuietButton } from '../parts/controls.tsx'
import { Placeholder } from '../parts/section.tsx'

export const Lazy = lazyScript(() => import('../pages/lazy-pages.ts'))
export const LazyQueues = lazyScript(() => import('../pages/lazy-queues.ts'))
export const LazySchemas = lazyScript(() => import('../pages/lazy-schemas.ts'))
export const LazyRecords = lazyScript(() => import('../pages/lazy-records.ts'))
export const LazySites = lazyScript(() => import('../pages/lazy-sites.ts'))
export const LazyTables = lazyScript(() => import('../pages/lazy-tables.ts'))
export const LazyTabs = lazyScript(() => import('../pages/lazy-tabs.ts'))

type PropsOf<Component> = Component extends (props: infer Props) => unknown ? Props : never

/** Returns a component that loads a script, and renders the export that `name` selects with its other props. */
function lazyScript<Pages>(importScript: () => Promise<Pages>) {
  const pages = signal<Pages | 'loading' | 'failed'>('loading')
  const load = async (): Promise<void> => {
    pages.value = await importScript().catch(() => 'failed' as const)
  }
  return <Name extends keyof Pages>(props: { readonly name: Name } & PropsOf<Pages[Name]>) => {
    useEffect(() => void load(), [])
    const loaded = pages.value
    if (loaded === 'loading') return <Placeholder rows={8} />
    if (loaded !== 'failed') {
      const Component = loaded[props.name] as ComponentType<object>
      return <Component {...props} />
    }
    return (
      <StatusMessage tone="bad" label="Error">
        This page could not be loaded: the broker is unreachable, or it was upgraded.{' '}
        <QuietButton text="Reload" onClick={() => location.reload()} />
      </StatusMessage>
    )
  }
}
