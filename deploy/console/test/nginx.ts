/** A real nginx with the configuration of docs/console.md, in which only addresses and file names are replaced. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '@stratalog/broker/testing'

const CONSOLE_DOC_PATH = join(import.meta.dirname, '..', '..', '..', 'docs', 'console.md')
const TEMPORARY_PATHS = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']

export function hasNginx(): boolean {
  return spawnSync('nginx', ['-v']).status === 0
}

/** @param brokers `HOST:PORT` of three brokers. */
export async function startNginx(port: number, brokers: readonly string[]): Promise<AsyncDisposable> {
  const files = new CertificateDirectory()
  const { certificate: cert, key } = newServerCertificate(newCertificateAuthority())
  files.write({ cert, key })
  const [, documentedConfig = ''] = /^```nginx\n(.*?)^```/ms.exec(readFileSync(CONSOLE_DOC_PATH, 'utf8')) ?? []
  const configuration = [
    'daemon off; master_process off; pid nginx.pid; events {}',
    'http { access_log off;',
    ...TEMPORARY_PATHS.map((name) => `${name}_temp_path ${name};`),
    documentedConfig
      .replace(/10\.0\.0\.(\d):9400/g, (_, id: string) => brokers[Number(id) - 1]!)
      .replace('listen 443', `listen 127.0.0.1:${port}`)
      .replaceAll('/etc/nginx/tls', files.path),
    '}',
  ]
  writeFileSync(join(files.path, 'nginx.conf'), configuration.join('\n'))
  const child = spawn('nginx', ['-p', files.path, '-c', 'nginx.conf', '-e', 'stderr'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const exited = once(child, 'exit')
  await waitUntilListening(child, port)
  return {
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await exited
      files[Symbol.dispose]()
    },
  }
}

async function waitUntilListening(child: ChildProcess, port: number): Promise<void> {
  while (child.exitCode === null) {
    const socket = connect(port, '127.0.0.1')
    try {
      await once(socket, 'connect')
      return
    } catch {
      await setTimeout(20)
    } finally {
      socket.destroy()
    }
  }
  throw new Error(`nginx exited with status ${child.exitCode}`)
}
