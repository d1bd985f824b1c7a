/** Loads the script for rarely used pages when one of them is first shown. */
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { StatusMessage } from '../parts/basics.tsx'
import { Placeholder } from '../parts/section.tsx'

type LazyPages = typeof import('../pages/lazy-pages.ts')

const pages = signal<LazyPages | 'loading' | 'failed'>('loading')

async function load(): Promise<void> {
  pages.value = await import('../pages/lazy-pages.ts').catch(() => 'failed' as const)
}

export function Lazy({ children }: { readonly children: (pages: LazyPages) => ComponentChildren }) {
  useEffect(() => void load(), [])
  const loaded = pages.value
  if (loaded === 'loading') return <Placeholder rows={8} />
  if (loaded !== 'failed') return <>{children(loaded)}</>
  return (
    <StatusMessage tone="bad" label="Error">
      This page could not be loaded: the broker is unreachable, or it was upgraded.{' '}
      <button type="button" class="quiet" onClick={() => location.reload()}>
        Reload
      </button>
    </StatusMessage>
  )
}
