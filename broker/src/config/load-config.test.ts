import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { renderConfigPage } from './config-page.ts'
import {
  allSettings,
  ConfigError,
  type ConfigInputs,
  environmentName,
  loadConfig,
  renderEffectiveConfig,
} from './load-config.ts'

function withFile(text: string | Buffer, use: (path: string) => void): void {
  const directory = mkdtempSync(join(tmpdir(), 'stratalog-config-'))
  try {
    const path = join(directory, 'broker.toml')
    writeFileSync(path, text)
    use(path)
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function problemsOf(inputs: ConfigInputs): readonly string[] {
  try {
    loadConfig(inputs)
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    assert.equal(error.code, 'CONFIG_INVALID')
    return error.problems.map((problem) => problem.message)
  }
  return []
}

test('precedence is flags, environment, file, defaults', () => {
  withFile('[broker]\nid = 3\nrack = "a"\n[log]\nlevel = "debug"\n', (file) => {
    const config = loadConfig({
      file,
      env: { STRATALOG_BROKER__ID: '5', STRATALOG_LOG__LEVEL: 'warn', PATH: '/bin', STRATALOG_BOOTSTRAP: 'x:1' },
      flags: { 'broker.id': 7, listen: undefined },
    })
    assert.equal(config.settings['broker.id'], 7)
    assert.equal(config.settings['log.level'], 'warn')
    assert.equal(config.settings['broker.rack'], 'a')
    assert.equal(config.settings['open.files.max'], 100_000)
    const sources = new Map(config.effective.map((row) => [row.name, row.source]))
    assert.equal(sources.get('broker.id'), 'flag')
    assert.equal(sources.get('log.level'), 'environment variable STRATALOG_LOG__LEVEL')
    assert.equal(sources.get('broker.rack'), `file ${file}`)
    assert.equal(sources.get('open.files.max'), 'default')
    assert.match(renderEffectiveConfig(config), /^log\.level = "warn" {2}# environment variable STRATALOG_LOG__LEVEL$/m)
  })
})

test('a file is parsed the same regardless of how an editor encoded it', () => {
  const text = '\ufeff[broker]\r\nid = 3\r\nrack = "Zürich"\r\n'
  for (const encoding of ['utf8', 'utf16le'] as const) {
    withFile(Buffer.from(text, encoding), (file) => {
      const { settings } = loadConfig({ file, env: {} })
      assert.deepEqual([settings['broker.id'], settings['broker.rack']], [3, 'Zürich'])
    })
  }
  withFile(Buffer.from(text.slice(1), 'latin1'), (file) => {
    const [problem = ''] = problemsOf({ file, env: {} })
    assert.match(problem, /^configuration file .* cannot be read: it is not utf-8 text: save it as UTF-8$/)
  })
})

test('a file can set both tls and settings that begin with tls.', () => {
  const files = ['tls.cert.file = "c"\ntls.key.file = "k"\n', '[tls]\ncert.file = "c"\nkey = { file = "k" }\n']
  for (const rest of files) {
    withFile(`tls = "optional"\n${rest}`, (file) => {
      const { settings } = loadConfig({ file, env: {} })
      // Relative paths are resolved against the file's directory.
      const [cert, key] = ['c', 'k'].map((name) => join(dirname(file), name))
      assert.deepEqual([settings.tls, settings['tls.cert.file'], settings['tls.key.file']], ['optional', cert, key])
    })
  }
})

test('TLS settings must be consistent', () => {
  const flags = { tls: 'required', 'tls.cert.file': 'c', 'tls.client.certificates': 'requested' }
  assert.deepEqual(problemsOf({ flags }), [
    'tls.key.file is not set, and tls = required needs it',
    'tls.ca.file is not set, and tls.client.certificates = requested needs it',
  ])
  assert.match(
    problemsOf({ flags: { 'ssl.principal.mapping.rules': 'RULE:x' } }).join(),
    /"RULE:x" is not a valid rule/,
  )
})

test('topic defaults contain only the values that were set, as text', () => {
  withFile('[topic.defaults]\nretention.ms = 60000\npartition.count = 6\n', (file) => {
    const config = loadConfig({ file, env: { STRATALOG_TOPIC__DEFAULTS__FLUSH__POLICY: 'replicated' } })
    assert.deepEqual([...config.topicDefaults].sort(), [
      ['flush.policy', 'replicated'],
      ['retention.ms', '60000'],
    ])
    assert.equal(config.settings['topic.defaults.partition.count'], 6)
  })
})

test('the error for an unknown name has its source and a suggestion', () => {
  assert.deepEqual(problemsOf({ env: { STRATALOG_BROKER__IDD: '1' } }), [
    'unknown setting STRATALOG_BROKER__IDD (from environment variable STRATALOG_BROKER__IDD); did you mean STRATALOG_BROKER__ID?',
  ])
  assert.deepEqual(problemsOf({ flags: { 'log.levle': 'info' } }), [
    'unknown setting log.levle (from flag); did you mean log.level?',
  ])
  withFile('colour = "green"\n', (file) => {
    assert.deepEqual(problemsOf({ file }), [`unknown setting colour (from file ${file})`])
  })
})

test('all invalid values are reported together, with key, value, source and allowed values', () => {
  const problems = problemsOf({
    env: { STRATALOG_BROKER__ID: 'one', STRATALOG_LISTEN: 'nowhere' },
    flags: {
      'log.level': 'loud',
      'open.files.max': 1,
      'reflection.enabled': 'yes',
      'topic.defaults.retention.ms': '-2',
    },
  })
  assert.equal(problems.length, 6)
  assert.ok(
    problems.includes(
      'broker.id = "one" (from environment variable STRATALOG_BROKER__ID) is not allowed: it must be 0 to 65535',
    ),
  )
  assert.ok(problems.some((text) => text.startsWith('listen = "nowhere"') && text.includes('HOST:PORT')))
  assert.ok(problems.some((text) => text.startsWith('log.level = "loud"') && text.includes('one of trace, debug')))
  assert.ok(problems.some((text) => text.startsWith('open.files.max = 1') && text.includes('16 to 1000000')))
  assert.ok(problems.some((text) => text.startsWith('reflection.enabled = "yes"') && text.includes('true or false')))
  assert.ok(problems.some((text) => text.startsWith('topic.defaults.retention.ms = "-2"')))
})

test('a file that is missing or is not TOML is an error that names it', () => {
  assert.match(problemsOf({ file: '/nowhere/broker.toml' })[0] ?? '', /file \/nowhere\/broker\.toml cannot be read/)
  withFile('= 1', (file) => assert.match(problemsOf({ file })[0] ?? '', /is not valid TOML/))
})

test('every setting has a valid default and a unique environment variable', () => {
  const variables = new Set<string>()
  for (const [name, setting] of allSettings()) {
    assert.ok(setting.schema.try(setting.default).ok, name)
    variables.add(environmentName(name))
  }
  assert.equal(variables.size, allSettings().size)
})

test('docs/config.md is current', () => {
  const path = new URL('../../../docs/config.md', import.meta.url)
  const page = renderConfigPage()
  if (process.env['UPDATE'] === '1') writeFileSync(path, page)
  assert.equal(readFileSync(path, 'utf8'), page, 'run this test with UPDATE=1')
})

test('Kubernetes service variables are not treated as settings', () => {
  const env = {
    STRATALOG_SERVICE_HOST: '10.0.0.1',
    STRATALOG_SERVICE_PORT_CLIENT: '9400',
    STRATALOG_PORT: 'tcp://10.0.0.1:9400',
    STRATALOG_BROKERS_PORT_9400_TCP_ADDR: '10.0.0.1',
    STRATALOG_LOG__LEVEL: 'warn',
  }
  assert.equal(loadConfig({ env }).settings['log.level'], 'warn')
  assert.throws(() => loadConfig({ env: { STRATALOG_PORTS: '1' } }), /unknown setting STRATALOG_PORTS/)
})

test('a removed name is rejected like any unknown one, from every source', () => {
  withFile('rights = "on"', (file) => assert.throws(() => loadConfig({ file }), /unknown setting rights \(from file /))
  assert.throws(() => loadConfig({ flags: { rights: 'on' } }), /unknown setting rights \(from flag/)
  assert.throws(() => loadConfig({ env: { STRATALOG_RIGHTS: 'on' } }), /unknown setting STRATALOG_RIGHTS/)
  const env = { STRATALOG_LIMITS__PRODUCE__UNANSWERED__BYTES: '70000' }
  assert.throws(() => loadConfig({ env }), /unknown setting STRATALOG_LIMITS__PRODUCE__UNANSWERED__BYTES/)
})
