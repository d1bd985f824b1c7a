/** Types of bundle.mjs. */
import type { Plugin } from 'esbuild'

export interface BundleOptions {
  readonly entryPoints: Readonly<Record<string, string>>
  readonly outdir: string
  readonly conditions?: readonly string[]
}
export function bundle(options: BundleOptions): Promise<void>
export function originalImportMeta(outdir: string): Plugin
export function resetDisposalErrors(text: string): string
export const NATIVE_USING: Readonly<Record<string, boolean>>
export const WORKSPACE_SPECIFIER: RegExp
