/** Typical invocations of Kafka's command line tools, which run in sequence on the same topics and groups. */

export interface ToolStep {
  /** The script's name and what it does. */
  readonly name: string
  readonly mainClass: string
  /** @param directory the directory that contains {@link TOOL_FILES} */
  readonly args: (brokers: string, directory: string) => readonly string[]
  readonly input?: string
  /** Patterns and replacements for output that differs between runs. They apply in addition to {@link MASKS}. */
  readonly masks?: readonly (readonly [RegExp, string])[]
  /** Sorts the output lines before comparing, for lists in arbitrary order. */
  readonly isSorted?: boolean
  /** The tool prints its last lines at process exit, so it needs its own process. */
  readonly needsOwnProcess?: boolean
  /** The reason why the output differs on Stratalog, if that is expected. */
  readonly difference?: string
}

const TOOLS_PACKAGE = 'org.apache.kafka.tools'
const TOPIC = 'tools'
const GROUP = 'tool-readers'

/** Patterns and replacements for output that differs between any two clusters. */
export const MASKS: readonly (readonly [RegExp, string])[] = [
  [/^\S+T\S+Z main ERROR .*$/gm, ''],
  [/TopicId: \S+/g, 'TopicId: ID'],
  [/(Leader|Replicas|Isr): [\d,]+/g, '$1: N'],
  [/127\.0\.0\.1:\d+/g, 'ADDRESS'],
  [/[\w.-]+-[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, 'MEMBER'],
  [/"timestamp":\d+/g, '"timestamp":N'],
  [/[ \t]+/g, ' '],
]
/** Masks for measured rates and times. */
const MEASUREMENT_MASKS: NonNullable<ToolStep['masks']> = [
  [/\d+[.,]\d+/g, 'N'],
  [/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d+/g, 'TIME'],
  [/\b\d+ ms/g, 'N ms'],
  [/(?<=, )-?\d+(?=,|$)/gm, 'N'],
]

function topics(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return { name: `kafka-topics: ${action}`, mainClass: `${TOOLS_PACKAGE}.TopicCommand`, args: argsFor, ...overrides }
}

function groups(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return {
    name: `kafka-consumer-groups: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.consumer.group.ConsumerGroupCommand`,
    args: argsFor,
    ...overrides,
  }
}

function configs(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const argsFor = (brokers: string) => [
    '--bootstrap-server',
    brokers,
    '--entity-type',
    'topics',
    '--entity-name',
    TOPIC,
    ...args,
  ]
  return { name: `kafka-configs: ${action}`, mainClass: `${TOOLS_PACKAGE}.ConfigCommand`, args: argsFor, ...overrides }
}

function brokerConfigs(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const entity = ['--entity-type', 'brokers', '--entity-default']
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...entity, ...args]
  return {
    name: `kafka-configs of brokers: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.ConfigCommand`,
    args: argsFor,
    ...overrides,
  }
}

function users(action: string, args: readonly string[]): ToolStep {
  const entity = ['--entity-type', 'users', '--entity-name', 'alice']
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...entity, ...args]
  return {
    name: `kafka-configs of users: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.ConfigCommand`,
    args: argsFor,
    isSorted: true,
  }
}

function acls(action: string, args: readonly string[]): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return { name: `kafka-acls: ${action}`, mainClass: `${TOOLS_PACKAGE}.AclCommand`, args: argsFor, isSorted: true }
}

function tool(name: string, mainClass: string, args: ToolStep['args'], overrides: Partial<ToolStep> = {}): ToolStep {
  return { name, mainClass: `${TOOLS_PACKAGE}.${mainClass}`, args, ...overrides }
}

const PARSE_KEY_ARGS = ['--reader-property', 'parse.key=true', '--reader-property', 'key.separator=:']
const PRINT_KEY_AND_OFFSET_ARGS = [
  '--formatter-property',
  'print.key=true',
  '--formatter-property',
  'print.offset=true',
]
const NEW_PROTOCOL = ['--command-property', 'group.protocol=consumer']
const LOG_DIR_MASKS: NonNullable<ToolStep['masks']> = [
  [/"(logDir|broker)":("[^"]*"|\d+)/g, '"$1":N'],
  [/"size":\d+/g, '"size":N'],
]

/** Files that tools read, by name. */
export const TOOL_FILES: Readonly<Record<string, object>> = {
  'records.json': { version: 1, partitions: [{ topic: 'verified', partition: 0, offset: 2 }] },
  'elections.json': { partitions: [{ topic: 'verified', partition: 0 }] },
}
const READ_ACCESS = ['--topic', TOPIC, '--group', '*']
const CONSUME_ARGS = ['--topic', TOPIC, '--from-beginning', '--timeout-ms', '90000']

export const TOOL_STEPS: readonly ToolStep[] = [
  topics('create', [
    '--create',
    '--topic',
    TOPIC,
    '--partitions',
    '2',
    '--replication-factor',
    '1',
    '--config',
    'retention.ms=86400000',
  ]),
  topics('create again', ['--create', '--topic', TOPIC], { difference: 'texts of errors are our own' }),
  topics('describe', ['--describe', '--topic', TOPIC]),
  topics('more partitions', ['--alter', '--topic', TOPIC, '--partitions', '3']),
  topics('list', ['--list', '--exclude-internal'], { isSorted: true }),
  tool(
    'kafka-console-producer',
    'ConsoleProducer',
    (brokers) => ['--bootstrap-server', brokers, '--topic', TOPIC, ...PARSE_KEY_ARGS],
    {
      input: 'a:one\nb:two\nc:three\n',
    },
  ),
  tool(
    'kafka-console-consumer',
    'consumer.ConsoleConsumer',
    (brokers) => [
      '--bootstrap-server',
      brokers,
      '--group',
      GROUP,
      '--max-messages',
      '3',
      ...PRINT_KEY_AND_OFFSET_ARGS,
      ...CONSUME_ARGS,
    ],
    { isSorted: true },
  ),
  tool(
    'kafka-console-consumer with group.protocol=consumer',
    'consumer.ConsoleConsumer',
    (brokers) => [
      '--bootstrap-server',
      brokers,
      '--group',
      'new-readers',
      '--max-messages',
      '3',
      ...NEW_PROTOCOL,
      ...CONSUME_ARGS,
    ],
    { isSorted: true },
  ),
  tool(
    'kafka-producer-perf-test',
    'ProducerPerformance',
    (brokers) => [
      ...['--topic', TOPIC, '--num-records', '3000', '--record-size', '100', '--throughput', '-1'],
      ...['--producer-props', `bootstrap.servers=${brokers}`],
    ],
    { masks: MEASUREMENT_MASKS },
  ),
  tool(
    'kafka-consumer-perf-test',
    'ConsumerPerformance',
    (brokers) => [
      ...[
        '--bootstrap-server',
        brokers,
        '--topic',
        TOPIC,
        '--group',
        'fast-readers',
        '--messages',
        '3003',
        '--timeout',
        '20000',
      ],
    ],
    { masks: MEASUREMENT_MASKS },
  ),
  tool(
    'kafka-verifiable-producer',
    'VerifiableProducer',
    (brokers) => [...['--bootstrap-server', brokers, '--topic', 'verified', '--max-messages', '5', '--acks', '-1']],
    { masks: MEASUREMENT_MASKS, isSorted: true, needsOwnProcess: true },
  ),
  tool('kafka-verifiable-consumer', 'VerifiableConsumer', (brokers) => [
    ...[
      '--bootstrap-server',
      brokers,
      '--topic',
      'verified',
      '--group-id',
      'verifiers',
      '--max-messages',
      '5',
      '--reset-policy',
      'earliest',
    ],
  ]),
  tool('kafka-get-offsets', 'GetOffsetShell', (brokers) => ['--bootstrap-server', brokers, '--topic', 'verified']),
  groups('list', ['--list'], { isSorted: true }),
  groups('list with states', ['--list', '--state'], { isSorted: true }),
  groups('describe', ['--describe', '--group', 'verifiers']),
  groups('describe the state', ['--describe', '--group', 'verifiers', '--state'], {
    masks: [[/\(\d+\)/g, '(COORDINATOR)']],
  }),
  groups('describe the members', ['--describe', '--group', 'verifiers', '--members']),
  groups('reset', ['--reset-offsets', '--group', 'verifiers', '--topic', 'verified', '--to-earliest', '--execute']),
  groups('delete offsets', ['--delete-offsets', '--group', 'verifiers', '--topic', 'verified']),
  groups('delete', ['--delete', '--group', 'verifiers']),
  configs('add', ['--alter', '--add-config', 'max.message.bytes=200000']),
  configs('describe', ['--describe'], { difference: "brokers' settings have names and values of their own" }),
  configs('remove', ['--alter', '--delete-config', 'max.message.bytes']),
  brokerConfigs('set for all brokers', ['--alter', '--add-config', 'log.retention.ms=7200000']),
  brokerConfigs('describe what was set', ['--describe'], {
    difference: 'the setting is also listed under its own name',
  }),
  brokerConfigs('remove', ['--alter', '--delete-config', 'log.retention.ms']),
  tool('kafka-delete-records', 'DeleteRecordsCommand', (brokers, directory) => [
    ...['--bootstrap-server', brokers, '--offset-json-file', `${directory}/records.json`],
  ]),
  tool(
    'kafka-log-dirs',
    'LogDirsCommand',
    (brokers) => ['--bootstrap-server', brokers, '--describe', '--broker-list', '1', '--topic-list', 'verified'],
    {
      masks: LOG_DIR_MASKS,
    },
  ),
  tool('kafka-leader-election', 'LeaderElectionCommand', (brokers, directory) => [
    ...[
      '--bootstrap-server',
      brokers,
      '--election-type',
      'preferred',
      '--path-to-json-file',
      `${directory}/elections.json`,
    ],
  ]),
  acls('allow a producer', ['--add', '--allow-principal', 'User:alice', '--producer', '--topic', TOPIC]),
  acls('allow a consumer', [...['--add', '--allow-principal', 'User:bob', '--consumer'], ...READ_ACCESS]),
  acls('deny by a prefix', [
    ...['--add', '--deny-principal', 'User:*', '--deny-host', '10.0.0.1', '--operation', 'Delete'],
    ...['--topic', 'to', '--resource-pattern-type', 'prefixed'],
  ]),
  acls('list the ACLs that match a topic', ['--list', '--topic', TOPIC, '--resource-pattern-type', 'match']),
  acls('remove', ['--remove', '--force', '--allow-principal', 'User:alice', '--producer', '--topic', TOPIC]),
  acls('list those of a user', ['--list', '--principal', 'User:bob']),
  acls('list all', ['--list']),
  users('set a password', ['--alter', '--add-config', 'SCRAM-SHA-256=[iterations=8192,password=a-secret]']),
  users('set a quota', ['--alter', '--add-config', 'producer_byte_rate=1024']),
  users('describe', ['--describe']),
  users('remove the quota', ['--alter', '--delete-config', 'producer_byte_rate']),
  users('remove the password', ['--alter', '--delete-config', 'SCRAM-SHA-256']),
  users('describe without users', ['--describe']),
  topics('delete', ['--delete', '--topic', TOPIC]),
]
