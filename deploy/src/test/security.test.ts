import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseEnv } from 'node:util'
import { loadConfig } from '@stratalog/broker'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

async function security(...args: string[]) {
  const { status, stdout, stderr } = await runCommand(['security', ...args])
  return { status, text: `${stdout}${stderr}` }
}

function settingsOf(file: string): ReadonlyMap<string, unknown> {
  return new Map(loadConfig({ file }).effective.map(({ name, value }) => [name, value]))
}

test('init writes all files that brokers and the administrator need, and refuses to overwrite them', async () => {
  using directory = new TemporaryDirectory()
  const dir = directory.join('made')
  const read = (path: string) => readFileSync(`${dir}/${path}`, 'utf8')
  const brokers = ['1=a.example', '2=b.example:9092,10.0.0.2', '3=127.0.0.1:9410'].flatMap((each) => ['--broker', each])
  const made = await security('init', '--dir', dir, '--cluster-id', 'Orders', ...brokers)
  assert.equal(made.status, 0, made.text)
  assert.match(made.text, /broker-3/)

  for (const entry of readdirSync(dir, { recursive: true, withFileTypes: true })) {
    const mode = statSync(`${entry.parentPath}/${entry.name}`).mode & 0o777
    assert.equal(mode, entry.isDirectory() ? 0o700 : entry.name.endsWith('.pem') ? 0o644 : 0o600, entry.name)
  }
  const settings = settingsOf(`${dir}/broker-2/broker.toml`)
  assert.equal(settings.get('advertised'), 'b.example:9092')
  assert.equal(settings.get('listen'), '0.0.0.0:9092')
  assert.equal(settings.get('controllers'), '1@a.example:9500,2@b.example:9192,3@127.0.0.1:9510')
  assert.equal(settings.get('tls.cert.file'), `${dir}/broker-2/broker.pem`)
  assert.equal(settingsOf(`${dir}/broker-3/broker.toml`).get('listen'), '127.0.0.1:9410')

  const certificate = new X509Certificate(read('broker-2/broker.pem'))
  assert.ok(certificate.checkHost('b.example') && certificate.checkIP('10.0.0.2'))
  assert.ok(certificate.checkHost('broker-2.Orders.stratalog'))
  const profile = parseEnv(read('admin/client.env'))
  assert.equal(profile['STRATALOG_BOOTSTRAP'], 'a.example:9400,b.example:9092,127.0.0.1:9410')
  assert.equal(`${profile['STRATALOG_TLS_CA']}\n`, read('ca.pem'))
  assert.equal(profile['STRATALOG_PASSWORD'], read('broker-1/admin.password'))
  assert.match(read('admin/client.properties'), /^ssl\.truststore\.certificates=-----BEGIN CERTIFICATE-----\\n/m)
  assert.ok(!made.text.includes(read('broker-1/admin.password')))

  assert.equal(read('.gitignore'), '*\n')

  const again = await security('init', '--dir', dir, '--broker', '1=a.example')
  assert.equal(again.status, 4, again.text)
  assert.match(again.text, /OUTPUT_EXISTS.*\nhint: .*security issue/)
})

test('issue adds brokers and clients, and renews certificates', async () => {
  using directory = new TemporaryDirectory()
  const dir = directory.join('made')
  const read = (path: string) => readFileSync(`${dir}/${path}`, 'utf8')
  await security('init', '--dir', dir, '--broker', '1=a.example')
  const before = new X509Certificate(read('broker-1/broker.pem'))

  const added = await security('issue', '--dir', dir, '--broker', '4=d.example', '--client', 'shop', '--days', '7')
  assert.equal(added.status, 0, added.text)
  const settings = settingsOf(`${dir}/broker-4/broker.toml`)
  assert.equal(settings.get('join'), 'a.example:9500')
  assert.equal(settings.get('controllers'), '')
  const client = new X509Certificate(read('shop/client.pem'))
  assert.equal(client.subject, 'CN=shop')
  assert.ok(client.validToDate.getTime() < Date.now() + 8 * 86_400_000)
  assert.match(read('shop/client.properties'), /^security\.protocol=SSL\n(.*\n)*ssl\.keystore\.key=/m)
  assert.match(read('shop/client.env'), /a\.example:9400,d\.example:9400/)

  const settingsBefore = read('broker-1/broker.toml')
  assert.equal((await security('issue', '--dir', dir, '--renew')).status, 0)
  const after = new X509Certificate(read('broker-1/broker.pem'))
  assert.notEqual(after.serialNumber, before.serialNumber)
  assert.equal(after.subjectAltName, before.subjectAltName)
  assert.equal(read('broker-1/broker.toml'), settingsBefore)
})

test('renewal covers the administrator and all clients, and keeps the password and a bundle of CAs', async () => {
  using directory = new TemporaryDirectory()
  const dir = directory.join('made')
  const read = (path: string) => readFileSync(`${dir}/${path}`, 'utf8')
  await security('init', '--dir', dir, '--broker', '1=a.example', '--days', '1')
  await security('issue', '--dir', dir, '--client', 'shop', '--days', '1')
  const bundle = read('ca.pem').repeat(2)
  writeFileSync(`${dir}/broker-1/ca.pem`, bundle)
  const profile = read('admin/client.env')

  const { status, text } = await security('issue', '--dir', dir, '--renew', '--days', '30')
  assert.equal(status, 0, text)
  for (const path of ['broker-1/broker.pem', 'admin/client.pem', 'shop/client.pem']) {
    assert.ok(new X509Certificate(read(path)).validToDate.getTime() > Date.now() + 29 * 86_400_000, path)
  }
  assert.equal(read('admin/client.env'), profile)
  assert.equal(`${parseEnv(read('shop/client.env'))['STRATALOG_TLS_CERT']}\n`, read('shop/client.pem'))
  assert.equal(read('broker-1/ca.pem'), bundle)
})

test('a new address reaches every settings file and profile, and manual edits are kept or reported', async () => {
  using directory = new TemporaryDirectory()
  const dir = directory.join('made')
  const read = (path: string) => readFileSync(`${dir}/${path}`, 'utf8')
  const edit = (path: string, from: string, to: string) => writeFileSync(`${dir}/${path}`, read(path).replace(from, to))
  await security('init', '--dir', dir, ...['1=a', '2=b', '3=c'].flatMap((each) => ['--broker', each]))
  await security('issue', '--dir', dir, '--broker', '4=d')
  edit('broker-2/broker.toml', 'broker.id', 'broker.rack = "east"\nbroker.id')
  edit('broker-3/broker.toml', '1@a:9500', '1@10.0.0.1:9500')

  const { status, text } = await security('issue', '--dir', dir, '--broker', '2=new:9092')
  assert.equal(status, 0, text)
  const moved = settingsOf(`${dir}/broker-2/broker.toml`)
  assert.deepEqual(
    ['advertised', 'peer.advertised', 'listen', 'peer.listen', 'broker.rack'].map((name) => moved.get(name)),
    ['new:9092', 'new:9192', '0.0.0.0:9092', '0.0.0.0:9192', 'east'],
  )
  assert.equal(settingsOf(`${dir}/broker-1/broker.toml`).get('controllers'), '1@a:9500,2@new:9192,3@c:9500')
  assert.equal(settingsOf(`${dir}/broker-4/broker.toml`).get('join'), 'a:9500,new:9192,c:9500')
  assert.match(read('broker-3/broker.toml'), /1@10\.0\.0\.1:9500,2@b:9500/)
  assert.match(text, /SETTINGS_NOT_UPDATED: .*broker-3\/broker\.toml.*\nhint: .*2@new:9192/)
  for (const file of ['client.env', 'client.properties'])
    assert.match(read(`admin/${file}`), /a:9400,new:9092,c:9400,d:9400/)

  // As release 0.2.0 left it: the certificate is new, the advertised address is not.
  edit('broker-2/broker.toml', '"new:9092"', '"b:9400"')
  await security('issue', '--dir', dir, '--broker', '2=new:9092')
  assert.equal(settingsOf(`${dir}/broker-2/broker.toml`).get('advertised'), 'new:9092')
})

test('invalid certificate subjects are rejected before anything is written', async () => {
  using directory = new TemporaryDirectory()
  const dir = directory.join('made')
  const wrong: [string[], RegExp][] = [
    [['init'], /required option '--broker/],
    [['init', '--broker', 'a.example'], /invalid value "a\.example" for --broker/],
    [['init', '--broker', '1=a', '--broker', '1=b'], /listed twice/],
    [['init', '--broker', '1=a', '--broker', '2=a'], /two brokers have the address a:9400/],
    [['init', '--broker', '1=a_b,x y'], /"x y" is not a valid host name/],
    [['init', '--broker', '1=a', '--cluster-id', 'x/y'], /invalid cluster id/],
    [['issue'], /nothing to issue/],
    [['issue', '--client', '../x'], /invalid value .* for --client/],
    [['issue', '--client', 'broker-1'], /invalid value .* for --client/],
  ]
  for (const [args, complaint] of wrong) {
    const { status, text } = await security(...args, ...(args.length > 1 ? ['--dir', dir] : []))
    assert.equal(status, 2, text)
    assert.match(text, complaint)
  }
  assert.equal(readdirSync(directory.join('.')).length, 0)
  const lost = await security('issue', '--client', 'x', '--dir', dir)
  assert.equal(lost.status, 3)
  assert.match(lost.text, /security init/)
})
