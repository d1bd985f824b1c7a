/** A CA file that has the CA which issues the certificates, and not the root above it. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { credentials } from '@grpc/grpc-js'
import { MetadataService } from '@stratalog/proto'
import { missingTool } from '@stratalog/test-support'
import { CertificateDirectory, newClientCertificate, newServerCertificate } from '../../testing/certificates.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

const skip = spawnSync('openssl', ['version']).status !== 0 && missingTool('openssl')

test('a broker accepts the certificates of that CA, and not those of its root', { skip }, async (t) => {
  using directory = new CertificateDirectory()
  const createCa = (name: string, ...signer: string[]) => {
    const command = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`
    execFileSync('openssl', [...command.split(' '), ...signer], { cwd: directory.path, stdio: 'pipe' })
    const read = (suffix: string): string => readFileSync(`${directory.path}/${name}.${suffix}`, 'utf8')
    return { certificate: read('crt'), key: read('key') }
  }
  const [root, issuing] = [createCa('root'), createCa('issuing', '-CA', 'root.crt', '-CAkey', 'root.key')]
  const { certificate: cert, key } = newServerCertificate(issuing)
  directory.write({ cert, key, ca: issuing.certificate })
  const broker = await startTestBroker({
    settings: { tls: 'required', 'tls.client.certificates': 'required', ...directory.settings },
  })
  t.after(() => broker.close())
  const callWith = async (authority: typeof root): Promise<void> => {
    const own = newClientCertificate(authority, 'ann')
    const pems = [root.certificate + issuing.certificate, own.key, own.certificate].map((text) => Buffer.from(text))
    using client = new WireClient(
      broker.bootstrap,
      { 'grpc.ssl_target_name_override': 'localhost' },
      credentials.createSsl(...pems),
    )
    await client.call(MetadataService.describeCluster, {})
  }
  await callWith(issuing)
  await assert.rejects(callWith(root))
})
