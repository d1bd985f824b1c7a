/** What users of kcat, rpk and Kafka's tools type, and what it is here. aliases.ts applies these tables. */

/** By a command's path: its replacement. `*` stands for any parent, and applies if that has the first that exists. */
export const COMMAND_ALIASES: Readonly<Record<string, string>> = {
  topics: 'topic',
  groups: 'group',
  'consumer-group': 'group',
  'consumer-groups': 'group',
  queues: 'queue',
  tables: 'table',
  schemas: 'schema',
  registry: 'schema',
  users: 'user',
  acls: 'acl',
  partitions: 'partition',
  brokers: 'broker list',
  list: 'topic list',
  ls: 'topic list',
  create: 'topic create',
  describe: 'topic describe',
  'console-producer': 'produce',
  send: 'produce',
  publish: 'produce',
  write: 'produce',
  'console-consumer': 'consume',
  read: 'consume',
  cat: 'consume',
  tail: 'consume',
  export: 'replay',
  dump: 'replay',
  query: 'sql',
  status: 'cluster health',
  health: 'cluster health',
  info: 'cluster info',
  metadata: 'cluster info',
  lag: 'group lag',
  version: '--version',
  'topic produce': 'produce',
  'topic consume': 'consume',
  'topic alter-config': 'topic alter',
  'topic config': 'topic describe',
  'group reset': 'group seek',
  'group reset-offsets': 'group seek',
  'group offsets': 'group describe',
  'cluster status': 'cluster health',
  'cluster metadata': 'cluster info',
  'queue add': 'queue put',
  'queue push': 'queue put',
  'queue send': 'queue put',
  '* ls': 'list',
  '* new': 'create|add',
  '* add': 'create',
  '* create': 'add|register',
  '* show': 'describe|info|stats|get',
  '* get': 'describe',
  '* info': 'describe|stats',
  '* describe': 'info|stats|status|get',
}

/** Verbs that may precede their command, as in `create topic`. */
export const VERBS: readonly string[] = ['list', 'ls', 'create', 'describe', 'show', 'get', 'alter', 'delete']

const CONFIG =
  'run `stratalog topic describe TOPIC`, `stratalog topic alter TOPIC --config NAME=VALUE` or `stratalog broker config`'
const OFFSETS = 'run `stratalog topic describe TOPIC`, or `stratalog group describe GROUP`'
const TRIM = 'run `stratalog topic delete-records TOPIC --partition P --before OFFSET`'
const REASSIGN = 'run `stratalog partition move`, or `stratalog cluster balance`'
const START = 'run `stratalog dev` for a local cluster, or `stratalog broker --data DIR` for one broker'

/** By a command's path: the advice, where no command does just the same. */
export const REDIRECTIONS: Readonly<Record<string, string>> = {
  start: START,
  run: START,
  serve: START,
  server: START,
  up: START,
  'broker start': START,
  'cluster start': START,
  stop: 'press Ctrl-C in the terminal of the broker, or send it SIGTERM',
  import: 'run `stratalog produce TOPIC --format csv --file FILE`; other formats are lines, jsonl and json-array',
  load: 'run `stratalog produce TOPIC --format csv --file FILE`; other formats are lines, jsonl and json-array',
  search: 'run `stratalog replay TOPIC --where FIELD=VALUE`',
  grep: 'run `stratalog replay TOPIC --where FIELD=VALUE`',
  count: "run `stratalog topic describe TOPIC`, or `stratalog sql 'select count(*) from TOPIC'`",
  offsets: OFFSETS,
  'get-offsets': OFFSETS,
  'log-dirs': 'run `stratalog broker list` for disks, or `stratalog topic list` for sizes',
  config: CONFIG,
  configs: CONFIG,
  'delete-records': TRIM,
  'topic trim': TRIM,
  'topic trim-prefix': TRIM,
  'reassign-partitions': REASSIGN,
  'leader-election': REASSIGN,
  'broker-api-versions': 'run `stratalog cluster info`',
  'metadata-quorum': 'run `stratalog cluster info`',
  'server-start': START,
  container: START,
  console: 'open the address of any broker in a browser, such as http://127.0.0.1:9400',
  ui: 'open the address of any broker in a browser, such as http://127.0.0.1:9400',
  'queue create': 'run `stratalog queue put NAME JOB`, which creates the queue',
  'group create': 'run `stratalog consume TOPIC --group NAME`, which creates the group',
}

/** The options with which kcat selects a command. */
export const MODES: Readonly<Record<string, string>> = {
  '-C': 'consume',
  '-G': 'consume --group',
  '-P': 'produce',
  '-L': 'topic list',
  '-Q': 'offsets',
}

const KEYED = 'run `stratalog produce TOPIC --key-separator :` for lines such as key:value'
const PRINTED = "run `stratalog consume TOPIC --format '%k %v\\n'`, or use `--format json` for all fields"
const GROW = 'run `stratalog topic add-partitions TOPIC --partitions TOTAL`, with the new total'

/** By a command and an unknown option: the advice, where no option does just the same. */
export const OPTION_REDIRECTIONS: Readonly<Record<string, string>> = {
  'produce --property': KEYED,
  'produce --reader-property': KEYED,
  'consume --property': PRINTED,
  'consume --formatter-property': PRINTED,
  'consume -K': PRINTED,
  'consume --timeout-ms': 'run `stratalog consume TOPIC` without it: the command ends at the last record',
  'consume --isolation-level': 'run `stratalog consume TOPIC` for committed records, and add --uncommitted for all',
  'topic add-partitions --num': GROW,
  'topic add-partitions -n': GROW,
  'topic alter --partitions': GROW,
  'topic describe -p': 'run `stratalog topic describe TOPIC`, which shows partitions and settings',
  'topic describe -c': 'run `stratalog topic describe TOPIC`, which shows partitions and settings',
  'topic describe --under-replicated-partitions': 'run `stratalog partition list --problems`',
  'group describe --all-groups': 'run `stratalog group lag`',
  'group describe --members': 'run `stratalog group describe GROUP`, which shows the members',
  'group seek --shift-by': 'run `stratalog group seek GROUP --to +N`, or `--to -N`',
}

/**
 * By an unknown option: its replacement, which is the first alternative that the command has. `<>` passes the value as
 * the command's first argument, and an empty text is for what the command does anyway.
 */
export const OPTION_ALIASES: Readonly<Record<string, string>> = {
  '-b': '--bootstrap',
  '--bootstrap-server': '--bootstrap',
  '--bootstrap-servers': '--bootstrap',
  '--brokers': '--bootstrap',
  '--broker-list': '--bootstrap',
  '-t': '--topic|<>',
  '--topic': '<>',
  '--name': '<>',
  '-g': '--group|<>',
  '-G': '--group',
  '--group': '<>',
  '-n': '--count',
  '--num': '--count',
  '--limit': '--count',
  '--max-messages': '--count',
  '-c': '--count|--config',
  '--add-config': '--config',
  '--delete-config': '--unset',
  '--delete': '--unset',
  '--topics': '--topic',
  '--last': '--tail',
  '-p': '--partition|--partitions',
  '-r': '--replication-factor',
  '--replicas': '--replication-factor',
  '-o': '--out|--from|--output',
  '--output': '--output',
  '--offset': '--from',
  '--since': '--from',
  '--from-beginning': '--from earliest',
  '--to-earliest': '--to earliest',
  '--to-latest': '--to latest',
  '--to-offset': '--to',
  '--to-datetime': '--to',
  '-f': '--file|--follow',
  '-l': '--file',
  '-k': '--key',
  '-K': '--key-separator',
  '-H': '--header',
  '-z': '--compression',
  '-q': '--quiet',
  '-y': '--yes',
  '-J': '--output json',
  '--json': '--output json',
  '-e': '',
  '--execute': '',
  '--all-topics': '',
}

/** Commands that are never suggested for a mistyped one. */
export const DESTRUCTIVE: RegExp = /^(delete|purge|remove|decommission|revoke|abort|recover|promote|rejoin|unbind)/
