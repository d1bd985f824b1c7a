/** The built image and the chart on real control planes of Kubernetes, with a stand-in for the kubelet. */
import { execFile } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { VERSION } from '@stratalog/proto'
import { TemporaryDirectory, temporaryDirectory } from '@stratalog/test-support'
import { runTool, toolSkipReason } from '../chart.ts'
import { sandboxSkipReason } from '../sandbox.ts'
import { installKubernetes } from './control-plane.ts'
import { buildImage, hasImage, type Image, mountImage } from './images.ts'
import type { Setup } from './operations-main.ts'

const CHECKOUT = fileURLToPath(new URL('../../../../..', import.meta.url))
const MAIN = fileURLToPath(new URL('operations-main.ts', import.meta.url))
const PREVIOUS = { image: 'stratalog:0.6.0', commit: '4f35acd01' }
const skip = sandboxSkipReason() ?? toolSkipReason('helm', 'openssl', 'buildah', 'debootstrap', 'micromamba')

const previous = new TemporaryDirectory()
const images: Record<string, Image & Disposable> = {}

before(() => {
  if (skip) return
  runTool('sh', ['-c', 'git -C "$0" archive $1 | tar -x -C "$2"', CHECKOUT, PREVIOUS.commit, previous.path])
  if (!hasImage(PREVIOUS.image)) buildImage(previous.path, PREVIOUS.image)
  buildImage(CHECKOUT, `stratalog:${VERSION}`)
  for (const name of [PREVIOUS.image, `stratalog:${VERSION}`]) images[name] = mountImage(name)
})

after(() => {
  for (const each of [previous, ...Object.values(images)]) each[Symbol.dispose]()
})

for (const version of ['1.33.4', '1.34.3']) {
  test(`on Kubernetes ${version}, routine operations lose no record and no majority`, { skip }, async (t) => {
    const previousChart = join(previous.path, 'deploy/kubernetes/chart')
    const setup: Setup = { directory: temporaryDirectory(t), images, previousChart }
    const env = { ...process.env, PATH: installKubernetes(version) + delimiter + process.env['PATH'] }
    const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child']
    const node = [process.execPath, '--conditions=typescript-source', MAIN, JSON.stringify(setup)]
    const { stdout } = await promisify(execFile)('unshare', [...namespaces, ...node], { env })
    for (const line of stdout.trim().split('\n')) t.diagnostic(line)
  })
}
