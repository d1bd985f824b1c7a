/** `stratalog queue`: puts, processes, inspects and administers the jobs of work queues. */
import { parseDuration } from '@stratalog/proto'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { withDecodeOptions } from '../schema/registry-options.ts'
import { durationArgument, integerArgument, listArgument } from './argument-parsers.ts'
import { withEncodeOptions } from './encode-options.ts'
import { withInputOptions } from './input-options.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const PUT_HELP = `
Input is read as by \`stratalog produce\`: each line is enqueued as one job, byte for byte, as soon as it is read. For a job with line breaks
use --format jsonl, with "value" or "valueBase64". The id of each delayed job or schedule is printed; \`queue remove\` cancels it.
`
const RUN_HELP = `
The program receives the job on standard input, and these environment variables: STRATALOG_JOB_ID (PARTITION@OFFSET),
STRATALOG_JOB_PUT_ID (the --id given to \`queue put\`), STRATALOG_JOB_KEY and STRATALOG_JOB_ATTEMPT.
Exit status 0 acknowledges the job. Otherwise it is retried with backoff, and after its last
attempt it moves to NAME.dead with the exit status and the end of the program's standard error.

A program that exceeds --job-timeout or --stop-timeout receives SIGTERM, and SIGKILL two seconds later.
`
const BIND_HELP = `
A group with bindings receives only the jobs that match at least one of them; without bindings it receives all jobs. A job matches
if its key and all given headers do. In a key pattern, words are separated by dots: * matches one word, # any number of words.

Waiting jobs that no longer match are skipped permanently. If the group has waiting jobs, such a change needs confirmation.
`
const JOB_ID_HELP = 'the id that put returned, or that a listing shows'
const PRINTING_COMMANDS = ['take', 'peek', 'jobs', 'schedules', 'get']
const COUNT_MAX = 1_000_000
const UINT32_MAX = 2 ** 32 - 1
/** 24 days, just below the longest delay that `setTimeout` supports. */
const TIMEOUT_MS_MAX = 24 * 86_400_000

// Each of these turns the name of a module's export into a command action, and loads the module only when it runs.
const put = lazyActions(() => import('../queue/put-jobs.ts'))
const run = lazyActions(() => import('../queue/run-program.ts'))
const show = lazyActions(() => import('../queue/show-jobs.ts'))
const jobs = lazyActions(() => import('../queue/job-actions.ts'))
const control = lazyActions(() => import('../queue/control-actions.ts'))

export function addQueueCommand(program: Command): void {
  const queue = subcommand(program, 'queue', 'put, process and inspect jobs, and control their queues')
  addPutCommand(queue)
  addWorkerCommands(queue)
  addInspectionCommands(queue)
  addJobChangeCommands(queue)
  addControlCommands(queue)
  for (const command of queue.commands) {
    if (PRINTING_COMMANDS.includes(command.name())) withDecodeOptions(command)
  }
}

function queueSubcommand(queue: Command, name: string, description: string): Command {
  return clusterSubcommand(queue, name, description).argument('<name>')
}

function groupSubcommand(queue: Command, name: string, description: string): Command {
  const groupText = "the group of workers (default: the queue's name); each group receives all jobs"
  return queueSubcommand(queue, name, description).option('--group <name>', groupText)
}

function addPutCommand(queue: Command): void {
  const command = queueSubcommand(queue, 'put', 'put jobs, and create the queue if it does not exist')
    .argument('[jobs...]', 'job values (default: one job per line of input)')
    .addOption(new Option('--key <key>', 'the key of every job').conflicts(['keySeparator', 'keyField']))
    .addOption(new Option('--priority <priority>', 'the priority of every job').choices(['high', 'normal', 'low']))
    .option('--delay <duration>', 'delay the jobs by this time, such as 500ms, 90s, 15m or 1d', durationArgument)
    .addOption(new Option('--cron <times>', "create a schedule, such as '0 8 * * 1-5'").conflicts('every'))
    .option('--time-zone <name>', 'for --cron, such as Europe/Berlin (default: UTC)')
    .option('--every <duration>', 'create a schedule with this interval', durationArgument)
    .option('--id <id>', 'deduplication id: skip the job if one with this id was put in the last five minutes')
    .option('--ttl <duration>', 'dead-letter a job that has waited this long', durationArgument)
    .option('--attempts <count>', 'attempts per job (default: queue.attempts)', integerArgument(1, 1000))
    .option('--backoff <duration>', 'delay of the first retry, doubled for each further one', durationArgument)
    .option('--backoff-max <duration>', 'maximum delay between retries', durationArgument)
  withInputOptions(command, 'job', '{key, value, headers}')
  withEncodeOptions(command, ['value']).addHelpText('after', PUT_HELP).action(put('putJobs'))
}

function addWorkerCommands(queue: Command): void {
  groupSubcommand(queue, 'take', 'print jobs and acknowledge them')
    .option('--count <count>', 'the maximum number of jobs', integerArgument(1, 1000), 1)
    .option('--wait <duration>', 'how long to wait for a job, such as 500ms, 90s or 15m', durationArgument, 0)
    .action(jobs('takeJobs'))
  groupSubcommand(queue, 'run', 'run a program for each job, until Ctrl-C')
    .argument('<program...>', 'the program and its arguments, after --')
    .option('--concurrency <count>', 'number of programs to run concurrently', integerArgument(1, 10_000), 1)
    .option('--exclusive', 'receive jobs only while no other exclusive worker is active')
    .option('--job-timeout <duration>', 'fail a job whose program runs longer, such as 90s', timeoutArgument(1))
    .addOption(
      new Option('--stop-timeout <duration>', 'how long running programs may take after Ctrl-C or SIGTERM')
        .argParser(timeoutArgument(0))
        .default(20_000, '20s'),
    )
    .addHelpText('after', RUN_HELP)
    .action(run('runProgram'))
}

function addInspectionCommands(queue: Command): void {
  clusterSubcommand(queue, 'list', 'list queues with the job counts of their groups').action(show('showQueues'))
  groupSubcommand(
    queue,
    'stats',
    "show a group's job counts, rate limit and bindings, and whether it is paused",
  ).action(show('showStats'))
  groupSubcommand(queue, 'peek', 'show the next jobs without taking them')
    .option('--count <count>', 'the maximum number of jobs', integerArgument(1, 1000), 10)
    .action(show('peekJobs'))
  const stateText =
    'show only this state (default: all except dead). Delayed jobs await a retry, or were put with --delay'
  groupSubcommand(queue, 'jobs', 'list unfinished jobs or dead letters')
    .addOption(new Option('--state <state>', stateText).choices(['ready', 'taken', 'delayed', 'dead']))
    .addOption(listingCountOption('jobs'))
    .action(show('showJobs'))
  queueSubcommand(queue, 'schedules', 'list schedules with their next run time and the user who owns them')
    .addOption(listingCountOption('schedules'))
    .action(show('showSchedules'))
  groupSubcommand(queue, 'get', 'show one job, schedule or dead letter')
    .argument('<id>', JOB_ID_HELP)
    .addOption(deadOption())
    .option('--value', 'print only its value, byte for byte')
    .action(show('showJob'))
}

function addJobChangeCommands(queue: Command): void {
  groupSubcommand(queue, 'remove', 'remove jobs or dead letters, or cancel delayed jobs and schedules')
    .argument('<ids...>', JOB_ID_HELP)
    .addOption(deadOption())
    .action(jobs('removeJobs'))
  groupSubcommand(queue, 'purge', 'remove all jobs that are in the queue now')
    .option('--yes', 'do not ask for confirmation')
    .action(jobs('purgeQueue'))
  queueSubcommand(queue, 'retry-dead', 'redrive dead letters to the group in which they failed')
    .alias('redrive')
    .argument('[ids...]', 'as `queue jobs --state dead` prints them (default: all)')
    .action(jobs('retryDead'))
}

function addControlCommands(queue: Command): void {
  groupSubcommand(queue, 'pause', 'stop delivering jobs to a group; jobs can still be put').action(
    control('pauseQueue'),
  )
  groupSubcommand(queue, 'resume', 'deliver jobs to a paused group again').action(control('resumeQueue'))
  groupSubcommand(queue, 'rate-limit', 'limit the deliveries to all workers of a group')
    .argument('<limit>', 'COUNT/DURATION, such as 10/s or 100/5m; `none` removes the limit', rateLimitArgument)
    .action(control('setRateLimit'))
  withBindingOptions(groupSubcommand(queue, 'bind', 'add a binding, so that a group receives only matching jobs'))
    .addHelpText('after', BIND_HELP)
    .action(control('addBinding'))
  withBindingOptions(groupSubcommand(queue, 'unbind', 'remove a binding'))
    .addOption(new Option('--all', 'remove all bindings').conflicts(['key', 'header']))
    .addHelpText('after', BIND_HELP)
    .action(control('removeBinding'))
}

function withBindingOptions(command: Command): Command {
  return command
    .option(
      '--key <pattern>',
      "a key pattern, such as 'orders.eu.*' or 'orders.#' (repeatable: one binding each)",
      listArgument,
    )
    .option('--header <key=value>', 'a required header; omit =value to match any value (repeatable)', listArgument)
    .option('--yes', 'do not ask for confirmation')
}

function listingCountOption(noun: string): Option {
  const help = `the maximum number of ${noun} (default: 100 in a table, otherwise all)`
  return new Option('--count <count>', help).argParser(integerArgument(1, COUNT_MAX))
}

function deadOption(): Option {
  return new Option('--dead', "use the queue's dead letters").conflicts('group')
}

function timeoutArgument(minMs: number): (text: string) => number {
  return (text) => {
    const durationMs = durationArgument(text)
    if (durationMs < minMs || durationMs > TIMEOUT_MS_MAX) {
      throw new InvalidArgumentError(`It must be from ${minMs}ms to 24d.`)
    }
    return durationMs
  }
}

function rateLimitArgument(text: string): { readonly max: number; readonly periodMs: number } | 'none' {
  if (text === 'none') return text
  const [, count = '0', period = ''] = /^(\d+)\/(.+)$/.exec(text) ?? []
  const max = Number(count)
  const periodMs = parseDuration(/^\d/.test(period) ? period : `1${period}`) ?? 0
  if (max < 1 || max > UINT32_MAX || periodMs < 1) {
    throw new InvalidArgumentError('It must be COUNT/DURATION, both above 0, such as 10/s or 100/5m; or none.')
  }
  return { max, periodMs }
}
