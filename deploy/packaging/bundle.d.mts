/** Types of bundle.mjs. */
import type { Plugin } from 'esbuild'

export interface BundleOptions {
  readonly entryPoints: Readonly<Record<string, string>>
  readonly outdir: string
  readonly conditions?: readonly string[]
}
export function bundle(options: BundleOptions): Promise<void>
export function originalImportMeta(outdir: string): Plugin
export const WORKSPACE_SPECIFIER: RegExp
