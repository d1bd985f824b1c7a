/**
 * Builds the web console into a directory that brokers serve. The directory contains `index.html` and `assets/`, which
 * holds the scripts and styles under hashed names, each with a gzipped copy. Without a directory argument, the script
 * builds `dist/` if the sources have changed.
 *
 * This file is plain JavaScript because it runs during installation, on the user's own version of Node.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const consoleDirectory = dirname(fileURLToPath(import.meta.url))
const sourceDirectory = join(consoleDirectory, 'src')
const protoDirectory = join(consoleDirectory, '..', '..', 'proto')
const protoAliases = Object.fromEntries(
  Object.entries(JSON.parse(readFileSync(join(protoDirectory, 'package.json'), 'utf8')).exports)
    .filter(([, target]) => typeof target === 'object')
    .map(([entry, target]) => [`@stratalog/proto${entry.slice(1)}`, join(protoDirectory, target['typescript-source'])]),
)

/**
 * Makes each lazily loaded script depend on the entry point. All initial code then goes into one chunk, which compresses
 * better than a shared chunk and an entry point that imports from it.
 */
const singleInitialChunk = {
  name: 'single-initial-chunk',
  setup({ onLoad }) {
    onLoad({ filter: /lazy-\w+\.ts$/ }, ({ path }) => ({
      contents: `import '../main.tsx'\n${readFileSync(path, 'utf8')}`,
      loader: 'ts',
    }))
  },
}

async function buildConsole(out) {
  const assets = join(out, 'assets')
  const { outputFiles, metafile } = await build({
    entryPoints: [join(sourceDirectory, 'main.tsx'), join(sourceDirectory, 'styles', 'console.css')],
    entryNames: '[name]-[hash]',
    outdir: assets,
    write: false,
    bundle: true,
    splitting: true,
    metafile: true,
    plugins: [singleInitialChunk],
    // Resolve these imports by path, because packages are neither linked nor built when the console is built during an
    // installation.
    alias: protoAliases,
    minify: true,
    charset: 'utf8',
    format: 'esm',
    target: 'es2022',
    jsx: 'transform',
    jsxFactory: 'h',
    jsxFragment: 'Fragment',
    inject: [join(sourceDirectory, 'jsx.ts')],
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
  const page = readFileSync(join(sourceDirectory, 'index.html'), 'utf8')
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
  const files = [sourceDirectory, join(protoDirectory, 'src')].flatMap((directory) =>
    readdirSync(directory, { recursive: true }).map((name) => join(directory, name)),
  )
  for (const path of [join(consoleDirectory, 'build.mjs'), join(consoleDirectory, 'package.json'), ...files.sort()]) {
    if (statSync(path).isFile()) hash.update(`${path}\n`).update(readFileSync(path))
  }
  return hash.digest('hex')
}

const [outputDirectory] = process.argv.slice(2)
if (outputDirectory === undefined) {
  const out = join(consoleDirectory, 'dist')
  const sourceHashPath = join(out, '.built-from')
  const sourceHash = hashSources()
  if (!existsSync(sourceHashPath) || readFileSync(sourceHashPath, 'utf8') !== sourceHash) {
    await buildConsole(out)
    writeFileSync(sourceHashPath, sourceHash)
  }
} else {
  await buildConsole(resolve(outputDirectory))
}
