/** Bundles this checkout's built CLI into a directory, in the same form as in the published package. */
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle } from './bundle.mjs'

const [outdir] = process.argv.slice(2)
const main = join(dirname(dirname(fileURLToPath(import.meta.url))), 'dist', 'main.js')
await bundle({ entryPoints: { main }, outdir })
