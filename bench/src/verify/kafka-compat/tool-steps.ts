/** Typical invocations of Kafka's command line tools, which run in sequence on the same topics and groups. */

export interface ToolStep {
  /** The script's name and what it does. */
  readonly name: string
  readonly mainClass: string
  /** @param directory the directory that contains {@link TOOL_FILES} */
  readonly args: (brokers: string, directory: string) => readonly string[]
  /** The tool's standard input. */
  readonly input?: string
  /** Patterns and replacements for output that differs between runs. They apply in addition to {@link MASKS}. */
  readonly masks?: readonly (readonly [RegExp, string])[]
  /** Whether to sort the output lines before they are compared, because the tool prints them in arbitrary order. */
  readonly sortsOutput?: boolean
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

function topicsStep(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return { name: `kafka-topics: ${action}`, mainClass: `${TOOLS_PACKAGE}.TopicCommand`, args: argsFor, ...overrides }
}

function groupsStep(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return {
    name: `kafka-consumer-groups: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.consumer.group.ConsumerGroupCommand`,
    args: argsFor,
    ...overrides,
  }
}

function topicConfigsStep(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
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

function brokerConfigsStep(action: string, args: readonly string[], overrides: Partial<ToolStep> = {}): ToolStep {
  const entity = ['--entity-type', 'brokers', '--entity-default']
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...entity, ...args]
  return {
    name: `kafka-configs of brokers: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.ConfigCommand`,
    args: argsFor,
    ...overrides,
  }
}

function userConfigsStep(action: string, args: readonly string[]): ToolStep {
  const entity = ['--entity-type', 'users', '--entity-name', 'alice']
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...entity, ...args]
  return {
    name: `kafka-configs of users: ${action}`,
    mainClass: `${TOOLS_PACKAGE}.ConfigCommand`,
    args: argsFor,
    sortsOutput: true,
  }
}

function aclsStep(action: string, args: readonly string[]): ToolStep {
  const argsFor = (brokers: string) => ['--bootstrap-server', brokers, ...args]
  return { name: `kafka-acls: ${action}`, mainClass: `${TOOLS_PACKAGE}.AclCommand`, args: argsFor, sortsOutput: true }
}

function toolStep(
  name: string,
  mainClass: string,
  args: ToolStep['args'],
  overrides: Partial<ToolStep> = {},
): ToolStep {
  return { name, mainClass: `${TOOLS_PACKAGE}.${mainClass}`, args, ...overrides }
}

const PARSE_KEY_ARGS = ['--reader-property', 'parse.key=true', '--reader-property', 'key.separator=:']
const PRINT_KEY_AND_OFFSET_ARGS = [
  '--formatter-property',
  'print.key=true',
  '--formatter-property',
  'print.offset=true',
]
const CONSUMER_PROTOCOL_ARGS = ['--command-property', 'group.protocol=consumer']
const LOG_DIR_MASKS: NonNullable<ToolStep['masks']> = [
  [/"(logDir|broker)":("[^"]*"|\d+)/g, '"$1":N'],
  [/"size":\d+/g, '"size":N'],
]

/** Files that tools read, by name. */
export const TOOL_FILES: Readonly<Record<string, object>> = {
  'records.json': { version: 1, partitions: [{ topic: 'verified', partition: 0, offset: 2 }] },
  'elections.json': { partitions: [{ topic: 'verified', partition: 0 }] },
}
const TOPIC_AND_GROUP_ARGS = ['--topic', TOPIC, '--group', '*']
const CONSUME_ARGS = ['--topic', TOPIC, '--from-beginning', '--timeout-ms', '90000']

export const TOOL_STEPS: readonly ToolStep[] = [
  topicsStep('create', [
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
  topicsStep('create again', ['--create', '--topic', TOPIC], { difference: 'texts of errors are our own' }),
  topicsStep('describe', ['--describe', '--topic', TOPIC]),
  topicsStep('more partitions', ['--alter', '--topic', TOPIC, '--partitions', '3']),
  topicsStep('list', ['--list', '--exclude-internal'], { sortsOutput: true }),
  toolStep(
    'kafka-console-producer',
    'ConsoleProducer',
    (brokers) => ['--bootstrap-server', brokers, '--topic', TOPIC, ...PARSE_KEY_ARGS],
    {
      input: 'a:one\nb:two\nc:three\n',
    },
  ),
  toolStep(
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
    { sortsOutput: true },
  ),
  toolStep(
    'kafka-console-consumer with group.protocol=consumer',
    'consumer.ConsoleConsumer',
    (brokers) => [
      '--bootstrap-server',
      brokers,
      '--group',
      'new-readers',
      '--max-messages',
      '3',
      ...CONSUMER_PROTOCOL_ARGS,
      ...CONSUME_ARGS,
    ],
    { sortsOutput: true },
  ),
  toolStep(
    'kafka-producer-perf-test',
    'ProducerPerformance',
    (brokers) => [
      ...['--topic', TOPIC, '--num-records', '3000', '--record-size', '100', '--throughput', '-1'],
      ...['--producer-props', `bootstrap.servers=${brokers}`],
    ],
    { masks: MEASUREMENT_MASKS },
  ),
  toolStep(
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
  toolStep(
    'kafka-verifiable-producer',
    'VerifiableProducer',
    (brokers) => [...['--bootstrap-server', brokers, '--topic', 'verified', '--max-messages', '5', '--acks', '-1']],
    { masks: MEASUREMENT_MASKS, sortsOutput: true, needsOwnProcess: true },
  ),
  toolStep('kafka-verifiable-consumer', 'VerifiableConsumer', (brokers) => [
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
  toolStep('kafka-get-offsets', 'GetOffsetShell', (brokers) => ['--bootstrap-server', brokers, '--topic', 'verified']),
  groupsStep('list', ['--list'], { sortsOutput: true }),
  groupsStep('list with states', ['--list', '--state'], { sortsOutput: true }),
  groupsStep('describe', ['--describe', '--group', 'verifiers']),
  groupsStep('describe the state', ['--describe', '--group', 'verifiers', '--state'], {
    masks: [[/\(\d+\)/g, '(COORDINATOR)']],
  }),
  groupsStep('describe the members', ['--describe', '--group', 'verifiers', '--members']),
  groupsStep('reset', ['--reset-offsets', '--group', 'verifiers', '--topic', 'verified', '--to-earliest', '--execute']),
  groupsStep('delete offsets', ['--delete-offsets', '--group', 'verifiers', '--topic', 'verified']),
  groupsStep('delete', ['--delete', '--group', 'verifiers']),
  topicConfigsStep('add', ['--alter', '--add-config', 'max.message.bytes=200000']),
  topicConfigsStep('describe', ['--describe'], { difference: "brokers' settings have names and values of their own" }),
  topicConfigsStep('remove', ['--alter', '--delete-config', 'max.message.bytes']),
  brokerConfigsStep('set for all brokers', ['--alter', '--add-config', 'log.retention.ms=7200000']),
  brokerConfigsStep('describe what was set', ['--describe'], {
    difference: 'the setting is also listed under its own name',
  }),
  brokerConfigsStep('remove', ['--alter', '--delete-config', 'log.retention.ms']),
  toolStep('kafka-delete-records', 'DeleteRecordsCommand', (brokers, directory) => [
    ...['--bootstrap-server', brokers, '--offset-json-file', `${directory}/records.json`],
  ]),
  toolStep(
    'kafka-log-dirs',
    'LogDirsCommand',
    (brokers) => ['--bootstrap-server', brokers, '--describe', '--broker-list', '1', '--topic-list', 'verified'],
    {
      masks: LOG_DIR_MASKS,
    },
  ),
  toolStep('kafka-leader-election', 'LeaderElectionCommand', (brokers, directory) => [
    ...[
      '--bootstrap-server',
      brokers,
      '--election-type',
      'preferred',
      '--path-to-json-file',
      `${directory}/elections.json`,
    ],
  ]),
  aclsStep('allow a producer', ['--add', '--allow-principal', 'User:alice', '--producer', '--topic', TOPIC]),
  aclsStep('allow a consumer', [...['--add', '--allow-principal', 'User:bob', '--consumer'], ...TOPIC_AND_GROUP_ARGS]),
  aclsStep('deny by a prefix', [
    ...['--add', '--deny-principal', 'User:*', '--deny-host', '10.0.0.1', '--operation', 'Delete'],
    ...['--topic', 'to', '--resource-pattern-type', 'prefixed'],
  ]),
  aclsStep('list the ACLs that match a topic', ['--list', '--topic', TOPIC, '--resource-pattern-type', 'match']),
  aclsStep('remove', ['--remove', '--force', '--allow-principal', 'User:alice', '--producer', '--topic', TOPIC]),
  aclsStep('list those of a user', ['--list', '--principal', 'User:bob']),
  aclsStep('list all', ['--list']),
  userConfigsStep('set a password', ['--alter', '--add-config', 'SCRAM-SHA-256=[iterations=8192,password=a-secret]']),
  userConfigsStep('set a quota', ['--alter', '--add-config', 'producer_byte_rate=1024']),
  userConfigsStep('describe', ['--describe']),
  userConfigsStep('remove the quota', ['--alter', '--delete-config', 'producer_byte_rate']),
  userConfigsStep('remove the password', ['--alter', '--delete-config', 'SCRAM-SHA-256']),
  userConfigsStep('describe without users', ['--describe']),
  topicsStep('delete', ['--delete', '--topic', TOPIC]),
]
