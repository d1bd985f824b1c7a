/**
 * Builds the console into a directory that brokers serve: `index.html`, and under `assets/` scripts and styles with
 * hashed names, each also compressed. Without a directory argument it builds `dist/` if the sources have changed. Plain
 * JavaScript, because the installing user's Node runs it.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const here = dirname(fileURLToPath(import.meta.url))
const source = join(here, 'src')
const terminalTextPath = join(here, '..', '..', 'proto', 'src', 'terminal-text.ts')

async function buildConsole(out) {
  const assets = join(out, 'assets')
  const { outputFiles, metafile } = await build({
    entryPoints: [join(source, 'main.tsx'), join(source, 'styles', 'console.css')],
    entryNames: '[name]-[hash]',
    outdir: assets,
    write: false,
    bundle: true,
    splitting: true,
    metafile: true,
    // Resolve this import by path, because packages are neither linked nor built when the console is built during an
    // installation.
    alias: { '@stratalog/proto/terminal-text': terminalTextPath },
    minify: true,
    charset: 'utf8',
    format: 'esm',
    target: 'es2022',
    jsx: 'transform',
    jsxFactory: 'h',
    jsxFragment: 'Fragment',
    inject: [join(source, 'jsx.ts')],
    tsconfigRaw: {},
    logLevel: 'warning',
  })
  mkdirSync(assets, { recursive: true })
  const names = new Set()
  for (const { path, contents } of outputFiles) {
    writeFileSync(path, contents)
    writeFileSync(`${path}.gz`, gzipSync(contents, { level: 9 }))
    names.add(basename(path)).add(`${basename(path)}.gz`)
  }
  const outputOf = (entry) => Object.entries(metafile.outputs).find(([, each]) => each.entryPoint?.endsWith(entry))
  const [script, { imports }] = outputOf('main.tsx')
  const [styles] = outputOf('console.css')
  const preloads = imports
    .filter(({ kind }) => kind === 'import-statement')
    .map(({ path }) => `<link rel="modulepreload" href="{{root}}assets/${basename(path)}">`)
  const page = readFileSync(join(source, 'index.html'), 'utf8')
  writeFileSync(
    join(out, 'index.html'),
    page
      .replace('{{script}}', basename(script))
      .replace('{{styles}}', basename(styles))
      .replace('{{preloads}}', preloads.join('\n')),
  )
  for (const name of readdirSync(assets)) if (!names.has(name)) rmSync(join(assets, name))
}

function hashSources() {
  const hash = createHash('sha256')
  const files = readdirSync(source, { recursive: true }).map((name) => join(source, name))
  for (const path of [join(here, 'build.mjs'), join(here, 'package.json'), terminalTextPath, ...files.sort()]) {
    if (statSync(path).isFile()) hash.update(`${path}\n`).update(readFileSync(path))
  }
  return hash.digest('hex')
}

const [outputDirectory] = process.argv.slice(2)
if (outputDirectory === undefined) {
  const out = join(here, 'dist')
  const stamp = join(out, '.built-from')
  const sourceHash = hashSources()
  if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== sourceHash) {
    await buildConsole(out)
    writeFileSync(stamp, sourceHash)
  }
} else {
  await buildConsole(resolve(outputDirectory))
}
