/** Loads the scripts of rarely used pages when one of their pages is first shown. */
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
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

/** Returns a component that loads a script, and passes its exports to its child function. */
function lazyScript<Pages>(importScript: () => Promise<Pages>) {
  const pages = signal<Pages | 'loading' | 'failed'>('loading')
  const load = async (): Promise<void> => {
    pages.value = await importScript().catch(() => 'failed' as const)
  }
  return ({ children }: { readonly children: (pages: Pages) => ComponentChildren }) => {
    useEffect(() => void load(), [])
    const loaded = pages.value
    if (loaded === 'loading') return <Placeholder rows={8} />
    if (loaded !== 'failed') return <>{children(loaded)}</>
    return (
      <StatusMessage tone="bad" label="Error">
        This page could not be loaded: the broker is unreachable, or it was upgraded.{' '}
        <QuietButton text="Reload" onClick={() => location.reload()} />
      </StatusMessage>
    )
  }
}
