/**
 * Bundles our modules into a few files, because loading hundreds of modules dominates a process's startup time.
 *
 * Third-party packages stay external, with their licences and versions. `import.meta` keeps referring to each module's
 * original location, so that it still finds adjacent files.
 */
import { readFile } from 'node:fs/promises'
import { relative, sep } from 'node:path'
import { build } from 'esbuild'

/** Matches import specifiers that are paths, or that name a package of this workspace. */
export const WORKSPACE_SPECIFIER = /^(\.|\/|@stratalog\/|raft-ts|stratalog(\/|$))/
/**
 * The first statement of each file of the package. Node 22 and earlier cannot parse the package, so no check can run
 * there. Their SyntaxError names this identifier.
 */
export const OLD_NODE_BANNER = '{ using Stratalog_needs_Node_26_or_later = null }'

/**
 * @param entryPoints maps each output name in `outdir` to the path of its source module.
 * @param conditions the export conditions with which packages are resolved.
 */
export async function bundle({ entryPoints, outdir, conditions = [] }) {
  await build({
    entryPoints,
    outdir,
    conditions,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    logLevel: 'error',
    plugins: [resolvePlugin(/./, resolveExternal), originalImportMeta(outdir)],
  })
}

/** Returns an esbuild plugin that resolves the imports whose specifiers match `filter`. */
export function resolvePlugin(filter, resolve) {
  return { name: 'resolve-imports', setup: (build) => build.onResolve({ filter }, resolve) }
}

/** Returns an esbuild plugin that rewrites the modules that match `filter` and use `import.meta`. */
export function importMetaPlugin(filter, rewrite) {
  const load = async ({ path }) => {
    const text = await readFile(path, 'utf8')
    if (!text.includes('import.meta')) return null
    return { contents: rewrite(text, path), loader: path.endsWith('.ts') ? 'ts' : 'js' }
  }
  return { name: 'import-meta', setup: (build) => build.onLoad({ filter }, load) }
}

function resolveExternal({ path, kind }) {
  return kind === 'entry-point' || WORKSPACE_SPECIFIER.test(path) ? null : { path, external: true }
}

/** An esbuild plugin that makes `import.meta` refer to each module's original location. */
export function originalImportMeta(outdir) {
  return importMetaPlugin(/\.[jt]s$/, (text, path) => withOriginalImportMeta(text, path, outdir))
}

/**
 * Rewrites a module's uses of `import.meta` to refer to its original location. All files of a bundle are in `outdir`,
 * so the relative path to that location is known.
 */
function withOriginalImportMeta(text, path, outdir) {
  const relativeUrl = encodeURI(relative(outdir, path).split(sep).join('/'))
  const lines = [
    "import { createRequire as $createRequire } from 'node:module'",
    "import { dirname as $dirname } from 'node:path'",
    "import { fileURLToPath as $toPath, pathToFileURL as $toUrl } from 'node:url'",
    `const $url = new URL(${JSON.stringify(relativeUrl)}, import.meta.url).href`,
    "const $resolve = (name) => name.startsWith('.') ? new URL(name, $url).href : $toUrl($createRequire($url).resolve(name)).href",
  ]
  const rewritten = text
    .replaceAll('import.meta.url', '$url')
    .replaceAll('import.meta.filename', '$toPath($url)')
    .replaceAll('import.meta.dirname', '$dirname($toPath($url))')
    .replaceAll('import.meta.resolve', '$resolve')
  return `${lines.join(';')};${rewritten}`
}
