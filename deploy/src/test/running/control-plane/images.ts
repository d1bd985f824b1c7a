/** Builds container images from the Dockerfile with buildah, which needs neither an engine nor a registry of images. */
import { cpSync, existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { runTool } from '../chart.ts'

/** Keeps the base image, build layers and the programs of Kubernetes between runs. */
export const CACHE: string = join(
  process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'),
  'stratalog-tests',
  'kubernetes',
)
const BASE_NAME = `node-base:${process.versions.node}`
const BASE = `localhost/${BASE_NAME}`

export interface Image {
  /** The directory of its files. */
  readonly root: string
  readonly config: {
    readonly Env: string[]
    readonly Entrypoint: string[]
    readonly Cmd: string[]
    readonly WorkingDir: string
  }
}

function buildah(...args: string[]): string {
  return runTool('buildah', ['--root', join(CACHE, 'storage'), '--runroot', join(CACHE, 'run'), ...args]).trim()
}

export function hasImage(name: string): boolean {
  return buildah('images', '--noheading', '--format', '{{.Name}}:{{.Tag}}').split('\n').includes(`localhost/${name}`)
}

/** Stands in for `node:26-bookworm-slim`: a minimal Debian with this Node and npm. */
function buildBase(): void {
  const root = join(CACHE, 'base')
  rmSync(root, { recursive: true, force: true })
  runTool('debootstrap', ['--variant=minbase', '--include=libatomic1', 'bookworm', root])
  for (const path of ['dev', 'var/cache/apt/archives', 'usr/share/doc', 'usr/share/locale'])
    rmSync(join(root, path), { recursive: true })
  mkdirSync(join(root, 'var/cache/apt/archives/partial'), { recursive: true })
  cpSync(process.execPath, join(root, 'usr/local/bin/node'))
  const npm = realpathSync(runTool('sh', ['-c', 'command -v npm']).trim())
  cpSync(dirname(dirname(npm)), join(root, 'usr/local/lib/node_modules/npm'), {
    recursive: true,
    verbatimSymlinks: true,
  })
  for (const tool of ['npm', 'npx'])
    symlinkSync(`../lib/node_modules/npm/bin/${tool}-cli.js`, join(root, 'usr/local/bin', tool))
  const variables = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin']
  const certificates = process.env['NODE_EXTRA_CA_CERTS']
  if (certificates && existsSync(certificates)) {
    cpSync(certificates, join(root, 'etc/extra-ca.pem'), { dereference: true })
    variables.push('NODE_EXTRA_CA_CERTS=/etc/extra-ca.pem')
  }
  const container = buildah('from', 'scratch')
  buildah('add', '--quiet', container, root, '/')
  buildah('config', ...variables.flatMap((variable) => ['--env', variable]), container)
  buildah('commit', '--quiet', '--rm', '--format', 'docker', container, BASE)
  rmSync(root, { recursive: true })
}

export function buildImage(source: string, name: string): void {
  mkdirSync(CACHE, { recursive: true })
  if (!hasImage(BASE_NAME)) buildBase()
  const file = join(source, 'deploy/container/Dockerfile')
  const options = [
    '--quiet',
    '--isolation',
    'chroot',
    '--format',
    'docker',
    '--pull-never',
    '--build-arg',
    `BASE=${BASE}`,
  ]
  buildah('build', ...options, '--file', file, '--ignorefile', `${file}.dockerignore`, '--tag', name, source)
  buildah('rmi', '--prune')
}

/** Mounts an image until it is disposed of. */
export function mountImage(name: string): Image & Disposable {
  const container = buildah('from', '--pull-never', `localhost/${name}`)
  const { config } = JSON.parse(buildah('inspect', '--type', 'image', name)).Docker
  return { root: buildah('mount', container), config, [Symbol.dispose]: () => void buildah('rm', container) }
}
